//! The dashboard, and what phones and clients get.

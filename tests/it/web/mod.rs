//! The dashboard, and what phones and clients get.

mod client;
mod links;
mod zip;
mod dav;
mod phones;
mod upload;
mod network;

pub mod access;
pub mod direct;
pub mod durable;
pub mod reserve;
pub mod rights;
pub mod times;

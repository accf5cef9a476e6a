//! The child that the tests start.

fn main() -> std::io::Result<()> {
    safelight_media::serve()
}

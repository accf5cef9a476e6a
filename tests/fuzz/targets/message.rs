//! Messages between nodes. The input is read as each kind of message.
#![no_main]

use safelight_proto::message::{
    JoinReply, JoinRequest, Request, Response, ShardRequest, decode_shard_reply, encode_shard_reply,
};

macro_rules! round_trip {
    ($bytes:ident as $($kind:ty),+) => {$(
        if let Ok(message) = <$kind>::decode($bytes) {
            assert_eq!(<$kind>::decode(&message.clone().encode()).ok(), Some(message));
        }
    )+};
}

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    round_trip!(bytes as Request, Response, ShardRequest, JoinRequest, JoinReply);
    if let Ok(reply) = decode_shard_reply(bytes) {
        assert_eq!(decode_shard_reply(&encode_shard_reply(&reply)).ok(), Some(reply));
    }
});

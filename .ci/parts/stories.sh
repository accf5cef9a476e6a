# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the other ignored tests, such as darktable; buckets on SeaweedFS"

# The gate plays these against MinIO.
seaweedfs() {
  can_run SeaweedFS micromamba namespaces || return 0
  conda seaweedfs
  PATH=$PWD/target/seaweedfs/bin:$PATH SAFELIGHT_TEST_S3=weed offline cargo test --workspace --test it -- buckets:: --skip minio_
}

run() {
  step "tools" test_tools darktable-cli:darktable
  step "tests are built" build_tests
  # Each of them keeps the processor busy, so side by side they miss their deadlines.
  step "ignored tests" cargo test --workspace --test it -- --ignored --skip web:: --test-threads 1
  step "buckets on SeaweedFS" seaweedfs
}

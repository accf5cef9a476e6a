# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the simulator, with known and fresh seeds"

# Seeds that once failed, the stories, and a fixed set of seeds.
known_seeds() {
  local story
  target/release/simulations run --kept
  for story in wedding fire friend seeding uplinks thief-month tight editing bucket bucket-thief first-upload; do
    target/release/simulations run --scenario "simulations/scenarios/$story.toml" --seeds 2
  done
  target/release/simulations run --seeds 12
}

# A seed that fails prints the command that plays it again. One that never ends has failed, too.
fresh_seeds() {
  local first
  first=$(date +%s)
  echo "seeds from $first on"
  timeout 3600 target/release/simulations run --from "$first" --seeds 200 || {
    echo "A fresh seed failed. The bug may be older than this change: fix it, and add the seed to simulations/seeds.toml."
    return 1
  }
}

run() {
  step "simulator is built" build_simulator
  step "known seeds" known_seeds
  step "fresh seeds" fresh_seeds
}

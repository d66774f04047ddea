# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# The parts of tools/soak that test our TCP stack: tcp, transports and lwip.

# Two stacks over any wire, also for a day on end, and a million forged SYNs.
tcp() {
  local build=build/sanitised range=$from-$((from + seeds - 1))
  CXX=$clang step 'check setup' configure $build "${fully_sanitised[@]}" || exit 1
  step 'check build' ninja -C $build -j "$jobs" tests/tcp/tcp_sim_test \
    tests/tcp/tcp_wan_sim_test tests/tcp/tcp_test || exit 1
  for program in tcp_sim_test tcp_wan_sim_test; do
    count "$program, seeds $range" env WIREBIRD_SOAK=yes WIREBIRD_SEEDS="$range" \
      "$build/tests/tcp/$program"
  done
  count 'a million forged SYNs' env WIREBIRD_SOAK=yes $build/tests/tcp/tcp_test \
    --gtest_filter='crowd.*'
}

# stories MODULE: plays the long stories of tests/transports.
stories() {
  local range=$from-$((from + seeds - 1))
  release control/wirebird control/wirebird-control && step 'download peers' tools/setup peers ||
    exit 1
  count "$1, seeds $range" env WIREBIRD_SOAK=yes WIREBIRD_SEEDS="$range" \
    python3 -m "tests.transports.$1"
}

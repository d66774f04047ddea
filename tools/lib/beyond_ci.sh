# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# The parts of tools/soak that run CI's tests in further builds: gcc, sanitised and matrix.

# tools/check has clang compile the unit tests; GCC has other warnings, and its own optimiser.
release_units() {
  release all || exit 1
  count 'unit tests of the release build' meson test -C build/release --no-rebuild \
    --print-errorlogs --timeout-multiplier "$timeout_multiplier" --no-suite system
}

download_peers_and_clients() {
  step 'download peers' tools/setup peers &&
    step 'download node packages' npm ci --prefix tests/system/node --no-audit --no-fund
}

all_sanitizer_checks() {
  download_peers_and_clients || exit 1
  unset WIREBIRD_BINARY WIREBIRD_SANITISED
  CXX=$clang run_stage ubsan build/sanitised "${fully_sanitised[@]}"
  # CI runs most of these only in the release build, which has the strict sandbox.
  run_tests control build/sanitised --suite control --num-processes $((jobs + 1))
  exec tools/summary "$results"
}

# CI runs a selection of these: tools/lib/schedule.txt.
matrix() {
  download_peers_and_clients && build matrix build/portable -Dbuildtype=release || exit 1
  unset WIREBIRD_BINARY
  run_tests matrix build/portable --suite system --num-processes $((jobs + 1))
  tools/summary "$results"
  exit
}

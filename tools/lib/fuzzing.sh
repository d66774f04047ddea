# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# The parts of tools/soak that run the fuzzers and measure what they reach: fuzz and coverage.

# fuzz_one PROGRAM: starts from the seeds in the tree and from what earlier runs found.
fuzz_one() {
  local name=${1##*/} log corpus
  corpus=build/corpus/$name
  log=$results/$name.log
  mkdir -p "$corpus"
  local seconds
  seconds=$(awk "BEGIN {print int(${minutes:-30} * 60)}")
  "build/fuzz/$1" -max_total_time="$seconds" -print_final_stats=1 \
    -artifact_prefix="$corpus-" "$corpus" "tests/fuzz/corpus/${name%_fuzz}" >"$log" 2>&1
  local ended=$?
  printf '   %s executions, %s edges and %s features, corpus of %s\n' \
    "$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")" \
    "$(grep -o 'cov: [0-9]*' "$log" | tail -n 1 | cut -d ' ' -f 2)" \
    "$(grep -o 'ft: [0-9]*' "$log" | tail -n 1 | cut -d ' ' -f 2)" \
    "$(find "$corpus" -type f | wc -l)"
  [[ $ended -eq 0 ]] || tail -n 50 "$log"
  return $ended
}

fuzz() {
  local programs
  CXX=$clang step 'fuzz setup' configure build/fuzz "${checking[@]}" -Dfuzzers=true || exit 1
  if [[ ${#names[@]} -eq 0 ]]; then
    mapfile -t programs < <(echo tests/fuzz/workers_fuzz && tools/lib/test_programs build/fuzz fuzz)
  else
    mapfile -t programs < <(printf 'tests/fuzz/%s_fuzz\n' "${names[@]}")
  fi
  step 'fuzz build' ninja -C build/fuzz -j "$jobs" "${programs[@]}" || exit 1
  for program in "${programs[@]}"; do
    count "$program, ${minutes:-30} min" fuzz_one "$program"
  done
  [[ ${#names[@]} -eq 0 ]] || return 0
  count 'planted faults' python3 -m tests.simulator.fuzzer.planted_faults build/fuzz
  CXX=$clang step 'check setup' configure build/sanitised "${fully_sanitised[@]}" || exit 1
  count 'a writer that races the server' env WIREBIRD_SEEDS=1-20000 \
    meson test -C build/sanitised -t 20 local_racing
}

# Tests that start real servers are not measured.
coverage() {
  local build=build/coverage random=(tests/simulator/random_test tests/broker/random_dialogue_test)
  local replay=tests/simulator/fuzzer/corpus_test program
  CXX=$clang step 'coverage setup' configure $build "${checking[@]}" -Dline_coverage=true &&
    step 'coverage build' ninja -C $build -j "$jobs" "${random[@]}" $replay || exit 1
  for program in "${random[@]}"; do
    LLVM_PROFILE_FILE=$results/random-%p.profraw count "$program" timed "${program##*/}" \
      "$build/$program"
  done
  export WIREBIRD_CORPUS=${names[0]:-tests/fuzz/corpus/workers}
  LLVM_PROFILE_FILE=$results/corpus-%p.profraw count $replay timed corpus_test $build/$replay
  grep -h 'inputs keep the rule' "$results"/corpus_test*.log
  count 'coverage' tools/lib/line_coverage "$results" $build/$replay "${random[@]/#/$build/}"
}

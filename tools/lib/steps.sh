# shellcheck shell=bash disable=SC2034,SC2154  # variables are shared with the sourcing script
# For tools/check, tools/test and .ci/run: configure, build, test, and note how each step ended.
# All builds lie in build/, all results in $results, which tools/summary adds up.

# shellcheck source=tools/lib/toolchain.sh
source "$(dirname "${BASH_SOURCE[0]}")/toolchain.sh"

jobs=${WIREBIRD_JOBS:-$(nproc)}

# The tests run with Debian's Python, which tools/setup installs, and with cached bytecode. A
# Python without profile-guided optimisation, as pyenv builds it, needs 1.7 times the CPU time.
if [[ -x /usr/bin/python3 && ! $(type -P python3) -ef /usr/bin/python3 ]]; then
  mkdir -p "$toolchain/bin" && ln -sf /usr/bin/python3 "$toolchain/bin"
  hash -r
fi
unset PYTHONDONTWRITEBYTECODE

# One object for all build directories that compile a file in the same way, in every clone and in
# every locale.
CCACHE_BASEDIR=$(dirname "$PWD")
export CCACHE_BASEDIR CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=locale
# ccache would take a blank in the path for the end of the command.
[[ $PWD == *' '* ]] || export CCACHE_PREFIX=$PWD/tools/lib/precompile
printf -v measure %q "$(realpath "$(dirname "${BASH_SOURCE[0]}")")/measure"

# The compiler and the options of all builds but the release build.
clang='ccache clang++-22'
checking=(-Dbuildtype=debug -Doptimization=1 -Db_lundef=false)
fully_sanitised=("${checking[@]}" '-Db_sanitize=address,undefined')
# UBSan's checks of every pointer double the compile time of optimised code, so only the fuzzers and
# tools/soak have them.
sanitised=("${fully_sanitised[@]}"
  '-Dcpp_args=-fno-sanitize=null,alignment,object-size,pointer-overflow')
# By itself UBSan only reports, and the test passes.
export UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1

# A test's `timeout` in meson.build is the longest that it usually takes on a slow host. The limit
# only detects a hang, so it is ten times that. tools/lib/timings names tests that have outgrown it.
timeout_multiplier=10

# record NAME ok|failed|skipped: notes for tools/summary how a step ended.
record() {
  printf '%s\t%s\n' "$1" "$2" >>"$results/steps"
}

# show_progress NAME: of the output of ninja or `meson test`, shows each failed test and a line of
# progress, which is updated in place on a terminal and printed every 20 s elsewhere.
show_progress() {
  local line shown=$SECONDS progress='^ *\[?([0-9]+/[0-9]+)\]? +(.*)' erase=
  local failure=' (FAIL|TIMEOUT|ERROR) +[0-9.]+s'
  [[ ! -t 1 ]] || erase=$'\r\e[K'
  while IFS= read -r line; do
    if [[ $line =~ $failure ]]; then
      printf '%s   %s: %s\n' "$erase" "$1" "$line"
    elif [[ ! $line =~ $progress ]]; then
      continue
    elif [[ -n $erase ]]; then
      printf '%s%.79s' "$erase" "   $1: ${BASH_REMATCH[1]} ${BASH_REMATCH[2]}"
    elif ((SECONDS - shown >= 20)); then
      printf '   %s: %s\n' "$1" "${BASH_REMATCH[1]}"
      shown=$SECONDS
    fi
  done
  printf '%s' "$erase"
}

# timed NAME COMMAND...: runs the command with its output in a log, and prints how long it took.
# When it fails, the log is shown without the lines about compiled files and passed tests.
timed() {
  local name=$1 log=$results/${1// /_}.log TIMEFORMAT='%0R s (CPU: %0U s user, %0S s system)'
  local ended=0 result=ok -
  set -o pipefail
  shift
  (time "$@" 2>&1 | tee "$log" | show_progress "$name") 2>"$log.time" || ended=$? result=FAILED
  printf '== %s: %s, %s\n' "$name" "$result" "$(<"$log.time")" | tee -a "$results/times"
  rm "$log.time"
  if [[ $ended -ne 0 ]]; then
    grep -avE '^\[[0-9]+/[0-9]+\] | OK +[0-9.]+s|^\[ +(RUN|OK) +\]' "$log" | tail -n 200
    printf '== %s: the whole log is %s\n' "$name" "$log"
  fi
  return "$ended"
}

# step NAME COMMAND...: the same; a failure counts in the sum.
step() {
  if timed "$@"; then
    record "$1" ok
  else
    record "$1" failed
    return 1
  fi
}

# download NAME COMMAND...: a step whose failure counts only in CI. Elsewhere, the tests that need
# the download are skipped.
download() {
  timed "download $1" "${@:2}" || record "download $1" skipped
}

# configure DIR OPTION...: sets the build directory up, anew when its options or its compiler have
# changed.
configure() {
  local werror=false library compiler
  # Warnings are errors with the compilers that CI uses, GCC 16 and clang 22. Other versions warn of
  # other things, which must not stop a user's build.
  if [[ ${CXX-} == "$clang" ]]; then
    werror=true
    # By itself, clang takes the standard library of the distribution's GCC.
    printf -v library %q "--gcc-install-dir=$(gcc_directory)"
    local -x CXX="$clang $library"
  elif [[ $(env "${default_compiler[@]}" -dumpversion) =~ ^16(\.|$) ]]; then
    werror=true
  fi
  # With ccache, CCACHE_PREFIX adds the precompiled headers.
  if [[ -z ${CXX-} && -n ${CCACHE_PREFIX-} ]] && ! command -v ccache >/dev/null; then
    printf -v compiler %q "$(type -P c++)"
    local -x CXX="$CCACHE_PREFIX $compiler"
  fi
  set_up_build "$1" . -Dwerror=$werror "${@:2}"
}

# configure_release: sets up build/release, which tools/run and tools/test share. Meson looks for
# optional libraries, such as DPDK and GoogleTest, only while it configures.
configure_release() {
  configure build/release -Dbuildtype=release -Dwerror=false || return
  [[ ! /var/lib/dpkg/status -nt build/release/build.ninja ]] ||
    meson setup --reconfigure build/release .
}

# locked DIR COMMAND...: waits until no other command builds in this directory. tools/run goes on
# building while its server runs.
locked() (
  exec 8>"$1.ninja.lock" || exit
  flock --nonblock 8 || { echo "waiting for another build in $1" >&2 && flock 8; } || exit
  "${@:2}"
)

# build NAME DIR OPTION...: one step that configures and builds everything.
build() {
  local name=$1 dir=$2
  shift 2
  step "$name build" build_all "$dir" "$@"
}

# Since Meson 1.7, `all` leaves out the targets that only tests depend on.
build_all() {
  configure "$@" && ninja -C "$1" -j "$jobs" -k 0 all meson-test-prereq
}

# build_suite DIR SUITE OPTION...: configures, and builds only what the tests of one suite need.
build_suite() {
  configure "$1" "${@:3}" && build_listed "$1" tools/lib/test_programs "$1" "$2"
}

# build_stage DIR STAGE [PART]: builds what a stage of tools/lib/schedule.txt, or one part of the
# stage, needs.
build_stage() {
  locked "$1" build_listed "$1" tools/lib/schedule "$@" --targets
}

# build_listed DIR COMMAND...: builds the targets that the command prints.
build_listed() {
  local listed targets
  ninja -C "$1" build.ninja && listed=$("${@:2}") || return
  mapfile -t targets <<<"$listed"
  [[ -z $listed ]] || nice -n "${niceness:-0}" ninja -C "$1" -j "$jobs" -k 0 "${targets[@]}"
}

# run_tests NAME DIR ARGUMENT...: runs `meson test` and keeps its reports in $results/NAME.
run_tests() {
  local name=$1 dir=$2 ended=0
  shift 2
  local out log=$dir/meson-logs/$name-measure.json
  out=$(mkdir -p "$results/$name" && cd "$results/$name" && pwd)
  rm -f "$dir"/*.xml "$log"
  cp "$dir/meson-info/intro-tests.json" "$out/declared.json"
  GTEST_OUTPUT="xml:$out/" timed "$name" meson test -C "$dir" --no-rebuild --print-errorlogs \
    --timeout-multiplier "$timeout_multiplier" --logbase "$name" --wrapper "$measure" "$@" ||
    ended=$?
  # Tests that are declared as `protocol: 'gtest'` leave their reports in the build directory.
  find "$dir" -maxdepth 1 -name '*.xml' -exec mv {} "$out/" \;
  # Without this file, as after a selection that matches no test, tools/summary counts a failure.
  if cp "$log" "$out/testlog.json" 2>/dev/null && [[ $ended -ne 0 ]] &&
    ! grep -qE '"result": "(FAIL|TIMEOUT|ERROR)"' "$out/testlog.json"; then
    record "$name" failed # Meson itself has failed
  fi
  return $ended
}

# run_part DIR STAGE PART COUNT: runs one part of a stage, with COUNT tests at a time.
run_part() {
  local listed tests
  if ! listed=$(tools/lib/schedule "${@:1:3}"); then
    record "$2 schedule" failed
    return 1
  fi
  mapfile -t tests <<<"$listed"
  [[ -z $listed ]] || run_tests "$2-$3" "$1" --num-processes "$4" "${tests[@]}"
}

# run_stage STAGE DIR OPTION...: builds and runs the tests that tools/lib/schedule.txt gives to the
# stage. Scripts wait for most of their time, each in a network of its own, so several of them run
# while the test programs are compiled. They start after the jobs in `downloads`.
run_stage() {
  step "$1 setup" configure "${@:2}" && run_configured_stage "$1" "$2"
}

run_configured_stage() {
  local stage=$1 dir=$2 scripts ahead
  if ! step "$stage server build" build_stage "$dir" "$stage" scripts; then
    run_tests lint "$dir" --suite lint
    return 1
  fi
  [[ -z ${downloads-} ]] || wait "${downloads[@]}"
  # Without job control, a background job would pass an ignored SIGINT on to its tests.
  set -m
  run_part "$dir" "$stage" scripts $((2 * jobs)) </dev/null &
  scripts=$!
  # This build takes only the CPU time that the scripts leave, which is none on a busy machine.
  # Only root can raise a priority again, so a second build at normal priority does the rest.
  niceness=19 timed "$stage test build ahead" build_stage "$dir" "$stage" </dev/null &>/dev/null &
  ahead=$!
  set +m
  wait "$scripts"
  if jobs -pr | grep -qx "$ahead"; then kill -- "-$ahead" 2>/dev/null; fi
  step "$stage test build" build_stage "$dir" "$stage" || return
  run_part "$dir" "$stage" programs $((jobs + 1))
  run_part "$dir" "$stage" alone 1
}

# Ends the process groups of this shell's background jobs, for a trap on EXIT.
stop_jobs() {
  local job
  for job in $(jobs -pr); do kill -- "-$job" 2>/dev/null || true; done
}

# run_changed_tests NAME DIR [--all] SUITE...: runs the tests outside of these suites, but for those
# that have passed with all that they read as it is now (tools/lib/passed).
run_changed_tests() {
  local name=$1 dir=$2 ended=0 tests
  shift 2
  step "$name choice" tools/lib/passed recall "$dir" "$@" || return
  mapfile -t tests <"$results/${name}_choice.log"
  [[ ${#tests[@]} -eq 0 ]] || run_tests "$name" "$dir" "${tests[@]}" || ended=$?
  step "$name reports" tools/lib/passed keep "$dir" "$results/$name" || ended=$?
  cat "$results/${name}_reports.log"
  return $ended
}

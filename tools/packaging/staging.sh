# shellcheck shell=bash disable=SC2034  # variables are shared with the sourcing script
# For tools/package and tools/image: their common options, the build, and its installed files.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
build='' output=$repository/build/packages

fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

usage() {
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
  exit 2
}

# read_option NAME VALUE: takes --build and --output.
read_option() {
  [[ -n ${2-} ]] || usage
  case $1 in
    --build) build=$(realpath -m -- "$2") ;;
    --output) output=$(realpath -m -- "$2") ;;
    *) usage ;;
  esac
}

# build_option NAME: the value of an option of the build directory.
build_option() {
  python3 -c 'import json, sys
print(*(each["value"] for each in json.load(sys.stdin) if each["name"] == sys.argv[1]))' "$1" \
    <"$build/meson-info/intro-buildoptions.json"
}

# Without --build, this installs what is missing and makes a release build in build/package.
prepare_build() {
  if [[ -z $build ]]; then
    build=$repository/build/package
    "$repository/tools/setup" package
    [[ -f $build/build.ninja ]] || meson setup "$build" "$repository" -Dbuildtype=release \
      -Dmarch=x86-64-v2 -Ddpdk=enabled -Dtests=disabled >&2
    ninja -C "$build" installed >&2
  fi
  [[ -f $build/meson-info/intro-buildoptions.json ]] || fail "$build is not a Meson build directory"
  case $(build_option march)/$(build_option buildtype) in
    x86-64-v2/* | auto/release | auto/debugoptimized) ;;
    *) fail "$build may not run on every x86-64-v2 CPU; configure it with -Dmarch=x86-64-v2" ;;
  esac
}

# stage DIRECTORY: puts bin/, lib/ and share/ there, and sets `version` and `commit`.
stage() {
  local destination=$1.destdir line
  meson install -C "$build" --no-rebuild --quiet --destdir "$destination" >&2 ||
    fail "the build is incomplete; run: ninja -C $build installed"
  mv "$destination$(build_option prefix)" "$1"
  rm -rf "$destination"
  line=$("$1/bin/wirebird" --version)
  version=${line#*: v} commit=${line##* }
  version=${version%% *}
}

# The time of the commit, for all files, so that the same build gives the same bytes.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(
  git --git-dir="$repository/.git" log -1 --format=%ct 2>/dev/null || date +%s
)}

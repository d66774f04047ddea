# shellcheck shell=bash disable=SC2034  # variables are shared with the sourcing script
# For tools/package and tools/image: their common options, the build, and its installed files.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
# shellcheck source=tools/lib/toolchain.sh
source "$repository/tools/lib/toolchain.sh"
build='' output=$repository/build/packages
architecture=$(dpkg --print-architecture)
# A cross build sets these: the target's files, the prefix of binutils, and what runs a program.
sysroot='' tool_prefix='' emulator=()

fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

usage() {
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
  exit 2
}

# read_option NAME VALUE: takes --arch, --build and --output.
read_option() {
  [[ -n ${2-} ]] || usage
  case $1 in
    --arch) architecture=$2 ;;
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

prepare_architecture() {
  case $architecture in
    amd64) baseline=x86-64-v2 elf_machine=X86-64 ;;
    arm64) baseline=armv8-a+crc elf_machine=AArch64 ;;
    *) fail "the architecture must be amd64 or arm64, not $architecture" ;;
  esac
  [[ $architecture != "$(dpkg --print-architecture)" ]] || return 0
  [[ $architecture == arm64 ]] || fail 'only arm64 can be cross-built'
  sysroot=$("$repository/tools/arm64/sysroot")
  tool_prefix=aarch64-linux-gnu- emulator=(qemu-aarch64 -L "$sysroot")
}

# Without --build, this installs what is missing and makes a release build in build/package.
prepare_build() {
  prepare_architecture
  if [[ -z $build ]]; then
    build=$repository/build/package${sysroot:+-$architecture}
    [[ -n $sysroot ]] || "$repository/tools/setup" package
    set_up_build "$build" "$repository" -Dbuildtype=release -Dmarch="$baseline" -Ddpdk=enabled \
      -Dtests=disabled ${sysroot:+--cross-file "$sysroot/cross.ini"} >&2
    ninja -C "$build" installed >&2
  fi
  [[ -f $build/meson-info/intro-buildoptions.json ]] || fail "$build is not a Meson build directory"
  case $(build_option march)/$(build_option buildtype) in
    "$baseline"/* | auto/release | auto/debugoptimized) ;;
    *) fail "$build may not run on every $baseline CPU; configure it with -Dmarch=$baseline" ;;
  esac
}

# stage DIRECTORY: puts bin/, lib/ and share/ there, and sets `version` and `commit`.
stage() {
  local destination=$1.destdir line
  meson install -C "$build" --no-rebuild --quiet --destdir "$destination" >&2 ||
    fail "the build is incomplete; run: ninja -C $build installed"
  mv "$destination$(build_option prefix)" "$1"
  rm -rf "$destination"
  [[ $(readelf --file-header "$1/bin/wirebird") == *"$elf_machine"* ]] ||
    fail "$build is not a build for $architecture; name its architecture with --arch"
  line=$("${emulator[@]}" "$1/bin/wirebird" --version)
  version=${line#*: v} commit=${line##* }
  version=${version%% *}
}

# The time of the commit, for all files, so that the same build gives the same bytes.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(
  git --git-dir="$repository/.git" log -1 --format=%ct 2>/dev/null || date +%s
)}

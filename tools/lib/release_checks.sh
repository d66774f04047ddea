# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# The parts of tools/soak that compare with other commits or precede a release: fresh, released,
# previous, digests and perf.

last_release=15c00397

# Where a fresh system has its clone. ccache makes the paths below the parent directory relative,
# and those of system headers must stay absolute to match the entries of other clones.
fresh_clone=/src/wirebird

# lend_micromamba ROOT: with it, tools/setup in the root takes GCC and Node.js from conda-forge. The
# way there may need this machine's mirror or proxy, and the authorities that it trusts.
lend_micromamba() {
  local authorities=/usr/local/share/ca-certificates
  install -D "$(type -P micromamba)" "$1/usr/local/bin/micromamba" && mkdir -p "$1/etc/conda" &&
    micromamba config list channel_alias mirrored_channels proxy_servers >"$1/etc/conda/.condarc" &&
    { [[ ! -d $authorities ]] || cp -rL --parents "$authorities" "$1"; }
}

# fresh_root SUITE ROOT LOGIN: a minimal system with a clone of the last commit.
fresh_root() {
  local more=()
  [[ $3 == root ]] || more=(--include=sudo --include=passwd)
  [[ -z $cache ]] || more+=(--include=ccache)
  rm -rf --one-file-system "$2" && mkdir -p "${2%/*}" &&
    tools/lib/debian_root "$1" "$2" "${more[@]}" &&
    git clone --quiet --depth 1 "file://$PWD" "$2$fresh_clone" || return
  lend_micromamba "$2" || return
  # The root lacks this machine's settings for npm, such as a registry and its certificate.
  npm ci --prefix "$2$fresh_clone/tests/system/node" --no-audit --no-fund || return
  printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$HOSTNAME" >>"$2/etc/hosts"
  [[ -z $cache ]] || printf '%s\n' 'cache_dir = /var/cache/ccache' 'umask = 000' \
    "base_dir = ${fresh_clone%/*}" 'hash_dir = false' >"$2/etc/ccache.conf"
  [[ $3 == root ]] || tools/lib/in_root "$2" sh -ec "useradd -m $3; chown -R $3: $fresh_clone
    echo '$3 ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/$3"
}

# The commands run in a newcomer's order, so that no step finds the packages of a later one.
# A root is kept only if a step has failed in it. With --cache, the roots also have ccache, and
# share that directory as their compiler cache.
fresh() {
  local name root login parts part network failed_before
  type -P micromamba >/dev/null || { echo 'soak: the fresh systems need micromamba' >&2 && exit 1; }
  [[ -z $cache ]] || install -d -m 777 "$cache" || exit 1
  [[ ${#names[@]} -gt 0 ]] || names=({bookworm,trixie}-{root,user} sid-root)
  for name in "${names[@]}"; do
    [[ $name =~ ^[a-z]+-(root|user)$ ]] || usage
    root=build/fresh/$name login=${name#*-} failed_before=$failed
    parts=(first build serve setup test package)
    [[ $name != trixie-root ]] || parts+=(rings)
    [[ $name != sid-root ]] || parts=(drivers)
    step "$name bootstrap" fresh_root "${name%-*}" "$root" "$login" || exit 1
    for part in "${parts[@]}"; do
      network=()
      [[ $part != serve && $part != test ]] || network=(--offline)
      count "$name $part" timed "$name $part" tools/lib/in_root "${network[@]}" \
        ${cache:+--bind "$cache:/var/cache/ccache"} "$root" \
        runuser --login "$login" --command "$fresh_clone/tools/lib/fresh $part"
    done
    [[ $failed -gt $failed_before ]] || rm -rf --one-file-system "$root"
  done
}

# Sets `commit` and `clone` to the release that the command line names, or to the last one. The
# clone and its build are kept, so a second run only compiles today's changes.
clone_release() {
  commit=$(git rev-parse --verify "${names[0]:-$last_release}^{commit}") || exit 2
  clone=$(realpath -m "build/released/${commit:0:8}") # npm and Meson fail behind a symbolic link
  [[ -d $clone ]] || git clone --quiet --shared --no-checkout . "$clone" || exit 1
  git -C "$clone" checkout --quiet --detach "$commit" && mkdir -p "$clone/build" &&
    step 'download peers' tools/setup peers && ln -sfn "$PWD/build/peers" "$clone/build/peers" ||
    exit 1
}

# build_clone CLONE COMMAND...: builds the targets that the command prints. The release gets today's
# version number, because that difference would hide all later ones in a conversation.
build_clone() {
  local version
  version=$(grep -m 1 '^  version: ' meson.build) || return
  grep -qxF "$version" "$1/meson.build" || sed -i "0,/^  version: .*/s//$version/" "$1/meson.build"
  (cd "$1" && configure build/release -Dbuildtype=release -Dwerror=false) &&
    build_listed "$1/build/release" "${@:2}"
}

# Unit tests do not meet today's programs, so only the release's system tests are built.
released() {
  local commit clone
  clone_release
  step 'download node packages' npm ci --prefix "$clone/tests/system/node" --no-audit --no-fund &&
    step 'build of the release' build_clone "$clone" \
      tools/lib/test_programs "$clone/build/release" system && release installed || exit 1
  unset WIREBIRD_BINARY WIREBIRD_SANITISED
  exec tools/lib/released "$clone" "$clone/build/release" build/release "$results" "$from" \
    "$seeds" "${names[@]:1}"
}

previous() {
  local commit clone ordered=() programs=(control/wirebird control/wirebird-control)
  [[ ${#names[@]} -le 1 ]] || usage
  clone_release
  step 'build of the release' build_clone "$clone" printf '%s\n' "${programs[@]}" &&
    release "${programs[@]}" || exit 1
  [[ $commit != "$last_release"* ]] || ordered=(--last-release)
  exec python3 -m tests.topology.previous "$clone/build/release/control/wirebird" \
    build/release/control/wirebird "${ordered[@]}" --results "$results" \
    ${from:+--from "$from"} ${seeds:+--seeds "$seeds"} ${minutes:+--minutes "$minutes"}
}

# A change that only moves code or makes it faster must change no frame of a simulation.
digests() {
  local commit clone programs
  [[ ${#names[@]} -gt 0 ]] || usage
  clone_release
  step 'build of the commit' build_clone "$clone" \
    tools/lib/test_programs "$clone/build/release" simulator &&
    step 'release setup' configure build/release -Dbuildtype=release || exit 1
  mapfile -t programs < <(tools/lib/test_programs build/release simulator)
  release "${programs[@]}" || exit 1
  exec tools/lib/digests "$clone/build/release" build/release "${names[@]:1}"
}

# Shows that every measurement still runs. `manual` regenerates a copy of the performance page.
perf() {
  local name programs
  mapfile -t programs < <(perf/run --programs)
  tools/setup perf && step 'download peers' tools/setup peers && release "${programs[@]}" || exit 1
  step 'download node packages' npm ci --prefix tests/system/node --no-audit --no-fund || exit 1
  [[ ${#names[@]} -gt 0 ]] || mapfile -t names < <(perf/run --list)
  for name in "${names[@]}"; do
    count "perf/run $name" perf/run "$name" --brief --build build/release
  done
}

# shellcheck shell=bash
# Downloads and unpacks Debian's arm64 packages of this machine's release. It needs no privileges,
# runs no package scripts, and leaves this machine's packages and their lists alone.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
arm64=$repository/build/arm64

arm64_apt() {
  apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Debug::NoLocking=1 \
    -o "Dir::Etc::sourcelist=$arm64/apt/sources.list" -o Dir::Etc::sourceparts=/dev/null \
    -o "Dir::State=$arm64/apt" -o Dir::State::status=/dev/null -o "Dir::Cache=$arm64/apt" \
    -o "APT::Sandbox::User=$(id -un)" "$@" >&2
}

# Fetches the package lists from the Debian mirrors that this machine uses, at most once a day.
update_lists() {
  [[ -z $(find "$arm64/apt/updated" -mtime -1 2>/dev/null) ]] || return 0
  mkdir -p "$arm64/apt/lists/partial"
  local key=/usr/share/keyrings/debian-archive-keyring.gpg
  apt-get indextargets --format "deb [signed-by=$key] \$(REPO_URI) \$(RELEASE) main" \
    'Origin: Debian' | sort -u >"$arm64/apt/sources.list"
  if [[ ! -s $arm64/apt/sources.list ]]; then
    echo "${0##*/}: apt knows no Debian mirror; run apt-get update" >&2
    return 1
  fi
  arm64_apt update --error-on=any
  touch "$arm64/apt/updated"
}

# download DIRECTORY PACKAGE...: fetches these packages and all that they depend on.
download() {
  update_lists
  mkdir -p "$1/partial"
  arm64_apt -o "Dir::Cache::archives=$1" install --download-only --no-install-recommends "${@:2}"
}

# unpack ROOT DEB: extracts a package into a root with a merged /usr, and prints its paths.
unpack() {
  if [[ ! -L $1/lib ]]; then
    mkdir -p "$1"/usr/{bin,lib,sbin}
    ln -s usr/{bin,lib,sbin} "$1"
  fi
  dpkg-deb --fsys-tarfile "$2" | tar -C "$1" -xv --keep-directory-symlink |
    sed 's|^\./$|./.|; s|^\.||; s|/$||'
}

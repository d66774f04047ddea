# shellcheck shell=bash
# The storage engine, for tools/image, tools/appliance and tools/package.

# shellcheck source=tools/packaging/engine_package/update_notice.sh
source "${BASH_SOURCE[0]%/*}/engine_package/update_notice.sh"

# install_engine PROGRAM|newest PREFIX [EMULATOR...]: puts nats-server where wirebird looks for it
# first. With an emulator, the program is one for arm64.
install_engine() {
  local program=$1 version
  [[ $program != newest ]] ||
    program=$("${BASH_SOURCE[0]%/*}/../lib/peers" ${3:+--arm64} | tail -n 1)
  [[ -f $program && -x $program ]] || fail "--engine: there is no program $1"
  version=$(WIREBIRD_IS_ENGINE=1 "${@:3}" "$(realpath -- "$program")" --version) || true
  [[ $version == 'nats-server: v'* ]] ||
    fail "--engine: $program is not nats-server${3:+ for arm64}"
  print_update_condition "$version" # the engine that an image will replace is unknown
  install -D "$program" "$2/libexec/wirebird/nats-server"
  mkdir -p "$2/share/doc/nats-server"
  printf '%s\n' "$version" 'Copyright The NATS Authors, https://github.com/nats-io/nats-server' \
    'License: Apache-2.0, see /usr/share/common-licenses/Apache-2.0' \
    >"$2/share/doc/nats-server/copyright"
}

# newest_engine_package ARCHITECTURE [--refresh]: prints the path of Debian's newest package.
newest_engine_package() {
  local program peers_flags=("${@:2}")
  case $1 in
    "$(dpkg --print-architecture)") ;;
    arm64) peers_flags+=(--arm64) ;;
    *) fail "the architecture must be this machine's or arm64, not $1" ;;
  esac
  program=$("${BASH_SOURCE[0]%/*}/../lib/peers" "${peers_flags[@]}" | tail -n 1) &&
    realpath -e "${program%/*}/packages/${program##*/}.deb"
}

# write_preinst RELEASE: prints the script that runs before wirebird-engine is unpacked.
write_preinst() {
  local templates=${BASH_SOURCE[0]%/*}/engine_package
  sed -e "s/@release@/$1/" -e "/@update_notice@/{r $templates/update_notice.sh" -e 'd}' \
    "$templates/preinst"
}

# pack_engine DEBIAN_PACKAGE WORK OUTPUT: repacks the program and its licence as wirebird-engine,
# without Debian's service, and prints the path of the new package.
pack_engine() {
  local templates=${BASH_SOURCE[0]%/*}/engine_package root=$2/root version made
  local documents=$root/usr/share/doc/wirebird-engine
  version=$(dpkg-deb --field "$1" Version)
  made=$3/wirebird-engine_${version}_$(dpkg-deb --field "$1" Architecture).deb
  mkdir -p "$root/DEBIAN" "$documents" "$3"
  dpkg-deb --extract "$1" "$2/debian"
  install -D "$2"/debian/usr/*bin/nats-server "$root/usr/libexec/wirebird/nats-server"
  cp "$2"/debian/usr/share/doc/nats-server/{copyright,changelog.Debian*} "$documents"
  {
    cat "$templates/control"
    dpkg-deb --field "$1" Version Architecture Built-Using Static-Built-Using
    dpkg-deb --field "$1" Depends | sed -n 's/.*\(libc6[^,]*\).*/Depends: \1/p'
    echo "Installed-Size: $(du -sk --apparent-size "$root/usr" | cut -f 1)"
  } >"$root/DEBIAN/control"
  write_preinst "${version%%-*}" >"$root/DEBIAN/preinst"
  chmod 755 "$root/DEBIAN/preinst"
  (cd "$root" && find usr -type f | sort | xargs md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zgzip -z3 --build "$root" "$made" >/dev/null
  printf '%s\n' "$made"
}

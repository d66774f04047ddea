# shellcheck shell=bash
# For tools/image and tools/appliance: the variant with a storage engine.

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
  install -D "$program" "$2/libexec/wirebird/nats-server"
  mkdir -p "$2/share/doc/nats-server"
  printf '%s\n' "$version" 'Copyright The NATS Authors, https://github.com/nats-io/nats-server' \
    'License: Apache-2.0, see /usr/share/common-licenses/Apache-2.0' \
    >"$2/share/doc/nats-server/copyright"
}

#include "perf/load/access.hh"

#include "control/commands/connect/login.hh"
#include "control/commands/connect/options.hh"
#include "control/common/secret_file.hh"
#include "perf/load/wire/connection.hh"
#include "perf/load/wire/port_wire.hh"
#include "perf/load/wire/tls_wire.hh"
#include "protocol/server_info.hh"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

namespace wirebird::load {

namespace {

class configured_handshake final : public handshake {
 public:
  configured_handshake(commands::connect_settings settings, bool wants_tls)
      : settings_(std::move(settings)),
        wants_tls_(wants_tls || settings_.tls != control::tls_files{}) {}

  void before_info(int number, const server_address& server) const override {
    if (settings_.tls_first) the_wire().start_tls(number, server.host);
  }

  std::string after_info(int number, const server_address& server,
                         std::string_view json) const override {
    protocol::server_info info;
    if (!protocol::read_info(json, info)) throw start_error("the server's INFO is invalid");
    const commands::server_url& url = url_of(server);
    if (!settings_.tls_first && (wants_tls_ || url.demands_tls || info.tls_required)) {
      if (!info.tls_required && !info.tls_available)
        throw start_error(server.host + ":" + server.port + " does not offer TLS");
      the_wire().start_tls(number, server.host);
    }
    protocol::json_object_writer login;
    commands::add_login(login, settings_.login, url, info.nonce);
    const std::string object = std::move(login).finish();
    return object.substr(1, object.size() - 2);
  }

 private:
  /// The server of --publish-to is treated like the first one.
  [[nodiscard]] const commands::server_url& url_of(const server_address& server) const {
    for (const commands::server_url& each : settings_.servers)
      if (each.host == server.host && each.port == server.port) return each;
    return settings_.servers.front();
  }

  commands::connect_settings settings_;
  bool wants_tls_;
};

/// A selected context may name a production server, so only `--context` sends a load there.
commands::connect_settings resolve(std::vector<std::string> words) {
  if (std::ranges::count(words, "--context") + std::ranges::count(words, "--no-context") == 0)
    words.emplace_back("--no-context");
  commands::command_line line("bench MODE", "");
  commands::connect_options given;
  given.add_to(line);
  static_cast<void>(line.parse(words, 0, 0));
  return given.settings();
}

// The error does not quote the URL, which may have a password.
server_address checked_address(const commands::server_url& url) {
  std::uint16_t number = 0;
  const char* const end = url.port.data() + url.port.size();
  if (url.host.empty() || std::from_chars(url.port.data(), end, number).ptr != end || number == 0)
    throw start_error("the URL of a server needs a host, and a port between 1 and 65535");
  return {url.host, url.port};
}

tls::credentials read_tls_files(const control::tls_files& files) {
  tls::credentials texts;
  if (!files.ca_file.empty()) texts.authorities = control::read_pem(files.ca_file, "CERTIFICATE");
  if (files.cert_file.empty()) return texts;
  const std::string& key_file = files.key_file.empty() ? files.cert_file : files.key_file;
  tls::credentials::pair& own = texts.own.emplace_back();
  own.chain = control::read_pem(files.cert_file, "CERTIFICATE");
  own.key = auth::secret(control::read_pem(key_file, "PRIVATE KEY"));
  return texts;
}

}  // namespace

void open_access(options& settings) {
  commands::connect_settings resolved = resolve(settings.connect_words);
  bool verifies = !settings.tls || !resolved.tls.ca_file.empty();
  for (const commands::server_url& each : resolved.servers) {
    settings.servers.push_back(checked_address(each));
    verifies = verifies || each.demands_tls;
  }
  settings.inbox_prefix = resolved.inbox_prefix;
  use_wire(settings.nic.empty() ? open_tls_wire(read_tls_files(resolved.tls), verifies)
                                : open_port_wire(settings.nic, settings.ip));
  use_handshake(std::make_unique<configured_handshake>(std::move(resolved), settings.tls));
}

}  // namespace wirebird::load

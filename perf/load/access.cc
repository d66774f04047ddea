#include "perf/load/access.hh"

#include "control/commands/connect/options.hh"
#include "control/common/http_client.hh"
#include "perf/load/jetstream/api.hh"
#include "perf/load/wire/tls_client.hh"
#include "perf/load/wire/wire.hh"
#include "protocol/credentials/pem.hh"

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <openssl/ssl.h>

namespace wirebird::load {

namespace {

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

tls::credentials read_tls_files(const tls_files& files) {
  tls::credentials texts;
  if (!files.ca_file.empty()) texts.authorities = read_pem(files.ca_file, "CERTIFICATE");
  if (files.cert_file.empty()) return texts;
  const std::string& key_file = files.key_file.empty() ? files.cert_file : files.key_file;
  tls::credentials::pair& own = texts.own.emplace_back();
  own.chain = read_pem(files.cert_file, "CERTIFICATE");
  own.key = auth::secret(read_pem(key_file, "PRIVATE KEY"));
  return texts;
}

void use_server_tls_engine(commands::connect_settings& settings,
                           const std::shared_ptr<const tls::credentials>& files, bool verifies) {
  settings.start_tls = [files, verifies, shared = std::make_shared<tls_client::shared>()](
                           std::unique_ptr<client::channel> below, const client::server_url& to) {
    if (!shared->terms) {
      tls::settings rules;
      rules.verifies_servers = verifies;
      const auto made = tls::context::make(rules, *files);
      if (!made) throw start_error("TLS: " + made.error());
      shared->terms = *made;
    }
    return std::make_unique<tls_client>(*shared, std::move(below),
                                        to.host.substr(0, to.host.find('%')));
  };
}

/// The TLS files of the command line apply to a monitoring port only if its URL asks for HTTPS.
control::http_client monitor_client(const std::string& url, const std::vector<std::string>& words) {
  commands::connect_options given;
  const tls_files files = url.starts_with("https://") ? resolve(words).tls : tls_files{};
  return {{given.monitor_endpoint(url)}, files};
}

}  // namespace

wire::settings_source prepare_access(options& settings) {
  commands::connect_settings resolved = resolve(settings.connect_words);
  bool verifies = !settings.tls || !resolved.tls.ca_file.empty();
  for (commands::server_url& each : resolved.servers) {
    if (each.over == client::transport::shared_memory && settings.threads > 1)
      throw start_error("--threads is for sockets, not for shm://");
    settings.servers.push_back(address_of(each));
    verifies = verifies || each.demands_tls;
    each.demands_tls = each.demands_tls || settings.tls;
  }
  settings.inbox_prefix = resolved.inbox_prefix;
  // The wire ends after main(), and needs OpenSSL until then.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  const auto files = std::make_shared<const tls::credentials>(read_tls_files(resolved.tls));
  return [resolved, files, verifies] {
    commands::connect_settings own = resolved;
    use_server_tls_engine(own, files, verifies);
    return own;
  };
}

wire::settings_source open_access(options& settings) {
  wire::settings_source source = prepare_access(settings);
  the_wire().configure(
      source, settings.nic.empty() ? nullptr : client::open_own_stack({settings.nic, settings.ip}));
  return source;
}

void read_conditions(options& settings) {
  for (std::size_t i = 0; i < settings.monitors.size(); ++i) {
    try {
      control::http_client port = monitor_client(settings.monitors[i], settings.connect_words);
      const auto get = [&](const char* target) {
        const std::chrono::milliseconds limit(api_timeout_of(settings) / 1'000'000);
        return port.ask(control::http_client::verb::get, target, {}, limit);
      };
      const auto varz = get("/varz");
      if (varz.status != 200) throw start_error(commands::monitor_status(varz.status));
      const auto found = conditions_in(varz.body, get("/jsz").body);
      if (!found) throw start_error("its /varz is not that of a NATS server");
      settings.conditions.push_back(*found);
    } catch (const std::exception& error) {
      // The URL may have a login.
      refuse("--monitor", "URL " + std::to_string(i + 1), error.what());
    }
  }
}

}  // namespace wirebird::load

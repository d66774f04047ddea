#include "control/commands/bundle/configuration.hh"

#include "control/common/host_port.hh"
#include "control/config/command_line.hh"
#include "control/config/effective.hh"
#include "control/config/rows/reading.hh"
#include "protocol/credentials/password_hash.hh"
#include "protocol/credentials/secret_file.hh"

#include <array>
#include <stdexcept>
#include <string_view>

namespace wirebird::commands {

namespace {

/// Any header can carry a credential. A short value such as `1` is not searched for in the other
/// members, where it would match by chance.
void collect_header_values(const config::map& headers, redactor& secrets) {
  for (const config::entry& each : headers)
    if (const auto* const text = each.content.as<std::string>();
        text != nullptr && text->size() >= redactor::unique_size)
      secrets.add_secret(*text);
}

void collect_secrets(std::string_view key, const config::value& value, redactor& secrets) {
  if (const auto* const entries = value.as<config::map>()) {
    if (config::is_named("headers", key)) collect_header_values(*entries, secrets);
    for (const config::entry& each : *entries) collect_secrets(each.key, each.content, secrets);
  }
  if (const auto* const elements = value.as<config::array>())
    for (const config::value& each : *elements) collect_secrets(key, each, secrets);
  const auto* const text = value.as<std::string>();
  if (text == nullptr) return;
  secrets.add_logins_of_urls(*text);
  if (is_secret_name(key)) secrets.add_secret(*text);
  if (!key.ends_with("password_file") && !key.ends_with("token_file")) return;
  try {
    secrets.add_secret(read_secret(*text));
  } catch (const std::runtime_error&) {
    return;  // only the patterns protect this secret
  }
}

/// The secrets are also wanted if the file needs a variable that only the server's environment has.
void collect_secrets_of(const std::string& path, redactor& secrets) {
  config::sources lenient = config::system_sources(false);
  lenient.environment = [real = lenient.environment](const std::string& name) {
    return std::optional(real(name).value_or("\"\""));
  };
  for (const config::entry& each : config::read_configuration(path, lenient).content)
    collect_secrets(each.key, each.content, secrets);
}

}  // namespace

bundled_configuration read_for_bundle(const std::string& path, redactor& secrets) {
  collect_secrets_of(path, secrets);
  const std::array<const char*, 3> words{"wirebird", "-c", path.c_str()};
  config::command read = config::read_command_line(static_cast<int>(words.size()), words.data(),
                                                   config::system_sources(false));
  if (!read.run) return {.error = read.fault.substr(0, read.fault.find_last_not_of('\n') + 1)};
  for (auto& header : read.run->websocket.headers) header.second = redacted;
  const config::monitoring& monitor = read.run->monitor;
  bundled_configuration bundled{.effective = config::effective(*read.run),
                                .log_file = read.run->log.file};
  control::host_port where{monitor.host.empty() ? read.run->host : monitor.host,
                           monitor.http_port.value_or(0)};
  if (where.is_unspecified()) where.host = "localhost";
  if (where.port != 0) bundled.monitor_url = (monitor.tls ? "https://" : "http://") + where.text();
  if (const auto& tls = monitor.tls ? monitor.tls : read.run->tls)
    bundled.monitor_ca_file = tls->ca_file;
  for (const config::monitor_login& each : read.run->control.logins)
    if (!protocol::is_bcrypt_hash(each.secret.reveal()) &&
        !protocol::is_unverifiable_hash(each.secret.reveal()))
      bundled.monitor_login = each.user + ':' + std::string(each.secret.reveal());
  const std::string& base = monitor.base_path;
  if (const std::size_t first = base.find_first_not_of('/'); first != base.npos)
    bundled.monitor_base_path = '/' + base.substr(first, base.find_last_not_of('/') + 1 - first);
  return bundled;
}

}  // namespace wirebird::commands

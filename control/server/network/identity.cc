#include "control/server/network/identity.hh"

#include "control/config/version.hh"
#include "dataplane/base/check.hh"
#include "protocol/url.hh"

#include <charconv>
#include <string_view>

#include <sys/random.h>

namespace wirebird::agent {

protocol::server_info new_identity(const config::options& options, const jwt::server_keys& keys) {
  protocol::server_info identity;
  identity.server_id = keys.signing.public_text();
  identity.server_name = options.server_name.empty() ? identity.server_id : options.server_name;
  identity.cluster = options.cluster.name;
  identity.domain = options.jetstream.domain;
  identity.version =
      options.reported_version.empty() ? config::nats_version : options.reported_version;
  // Some clients refuse a key that nats-server lacks, so this one names our release.
  identity.go = "wirebird-" + std::string(config::wirebird_version);
  update_identity(options, identity);
  if (options.authorization.by_tokens || options.authorization.callout)
    identity.xkey = keys.curve.public_text();
  return identity;
}

void update_identity(const config::options& options, protocol::server_info& identity) {
  identity.auth_required = options.authorization.required();
  // With routes, wirebird-control decides on the name.
  if (options.is_standalone()) identity.cluster = options.cluster.name;
  identity.tags = options.server_tags;
  identity.metadata = options.server_metadata;
}

std::string advertise(const config::options& options, std::uint16_t port,
                      protocol::server_info& identity) {
  identity.host = options.host;
  identity.port = port;
  const std::string& wanted = options.client_advertise;
  const std::string fault = use_advertised(wanted, identity.host, identity.port);
  if (fault.empty()) return "";
  return "Error setting server INFO with ClientAdvertise value of " + wanted + ", err=" + fault;
}

std::string use_advertised(const std::string& wanted, std::string& host, std::uint16_t& port) {
  if (wanted.empty()) return "";
  const auto said = protocol::split_authority(wanted);
  if (!said.error.empty()) return "address " + wanted + ": " + std::string(said.error);
  host = said.host;
  const std::string digits(said.port.value_or(""));
  if (digits.empty() || digits == "-1") return "";
  const char* const end = digits.data() + digits.size();
  std::uint16_t number = 0;
  const auto [stop, error] = std::from_chars(digits.data(), end, number);
  if (error != std::errc{} || stop != end)
    return "strconv.Atoi: parsing \"" + digits + "\": invalid syntax";
  if (number != 0) port = number;
  return "";
}

siphash_key new_secret() {
  siphash_key key{};
  check(getrandom(key.data(), sizeof key, 0) == sizeof key, "no random bytes from the kernel");
  return key;
}

}  // namespace wirebird::agent

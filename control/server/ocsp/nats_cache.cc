#include "control/server/ocsp/nats_cache.hh"

#include "control/server/ocsp/messages.hh"
#include "protocol/base64.hh"
#include "protocol/json_access.hh"
#include "protocol/text_file.hh"

#include <ctime>
#include <filesystem>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>

namespace wirebird::agent::ocsp {

namespace {

constexpr std::size_t nats_cache_mebibytes_max = 256;

/// nats-server writes UTC. An unreadable time counts as the present, so the revocation prevails.
double parse_cache_time(const std::string& text) {
  std::tm parts{};
  if (strptime(text.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts) == nullptr) return wall_seconds();
  return static_cast<double>(timegm(&parts));
}

}  // namespace

result<nats_revocations> read_nats_revocations(const std::string& path) {
  nats_revocations found;
  if (std::error_code unknown; !std::filesystem::exists(path, unknown) && !unknown) return found;
  const result<std::string> file = read_text_file(path, {nats_cache_mebibytes_max, false});
  if (!file) return std::unexpected(path + ": " + file.error());
  const std::string_view text = *file;
  if (text.empty()) return found;
  boost::system::error_code error;
  const boost::json::value entries = boost::json::parse(text, error);
  if (!entries.is_object())
    return std::unexpected(path + " is not a JSON object" + (error ? ": " + error.message() : ""));
  for (const auto& each : entries.get_object()) {
    const std::string fingerprint = protocol::from_base64(each.key()).value_or("");
    const std::string name = text_at(each.value(), "/resp_status");
    if (fingerprint.size() == 32 && name == "revoked")
      found.cached_at[fingerprint] = parse_cache_time(text_at(each.value(), "/cached_at"));
    else if (name != "good" && name != "unknown")
      ++found.damaged_entries;
  }
  return found;
}

}  // namespace wirebird::agent::ocsp

#include "control/daemon/tier/peer_secrets.hh"

#include "protocol/credentials/nkey.hh"
#include "protocol/json_access.hh"
#include "protocol/route/leaf.hh"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include <boost/json/serialize.hpp>

namespace wirebird::control::tier {

std::string without_secrets(const node& of, std::string data,
                            std::span<const std::string> own_users) {
  if (of.kind == "wirebird" || !data.contains("\"connections\"")) return data;
  constexpr std::array first_redacting_release{2U, 11U, 2U};
  const bool shows_tokens = protocol::read_version(of.version) < first_redacting_release;
  const std::set<std::string_view> names(own_users.begin(), own_users.end());
  boost::json::value answer = json_or_null(data);
  boost::system::error_code missing;
  boost::json::value* const list = answer.find_pointer("/connections", missing);
  if (list == nullptr || !list->is_array()) return data;
  for (boost::json::value& each : list->get_array()) {
    if (!each.is_object()) continue;
    each.get_object().erase("jwt");
    const std::string user = text_at(each, "/authorized_user");
    if (shows_tokens && !user.empty() && !names.contains(user) &&
        !auth::read_nkey(auth::key_role::user, user))
      each.get_object()["authorized_user"] = "[REDACTED]";
  }
  return boost::json::serialize(answer);
}

}  // namespace wirebird::control::tier

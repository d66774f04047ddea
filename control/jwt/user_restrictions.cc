// The permissions and limits that user tokens and the templates of scopes share.
#include "control/jwt/decoding.hh"
#include "dataplane/base/address.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace wirebird::jwt {

namespace {

auth::permission_lists read_permission_lists(const field& from) {
  auth::permission_lists lists{from["pub"]["allow"].texts(), from["pub"]["deny"].texts(),
                               from["sub"]["allow"].texts(), from["sub"]["deny"].texts(),
                               std::nullopt};
  if (const field responses = from["resp"]; responses.is_set()) {
    auth::response_permission& response_limits = lists.responses.emplace();
    if (const std::int64_t max = responses["max"].number(); max != 0) response_limits.max = max;
    if (const std::int64_t ttl = responses["ttl"].number(); ttl != 0)
      response_limits.expires = duration(ttl);
  }
  return lists;
}

/// A list, or in older tokens one string with commas.
std::vector<std::string> read_networks(const field& from) {
  std::vector<std::string> networks;
  if (from.is_text()) {
    networks.emplace_back();
    for (const char letter : from.text()) {
      if (letter == ',')
        networks.emplace_back();
      else if (letter != ' ')
        networks.back() += letter;
    }
    std::erase(networks, "");
  } else {
    networks = from.texts();
  }
  for (const std::string& network : networks)
    require(parse_interface_address(network).has_value(), "invalid cidr in src:", network);
  return networks;
}

/// `HH:MM:SS`; the hour may have one digit.
std::int32_t read_time_of_day(const field& from) {
  const std::string given = from.text();
  const std::string text = given.size() == 7 ? "0" + given : given;
  const char* const error = "invalid time of day in times:";
  require(text.size() == 8 && text[2] == ':' && text[5] == ':', error, given);
  std::int32_t seconds = 0;
  for (std::size_t at = 0; at < text.size(); at += 3) {
    std::uint8_t part = 0;
    const char* const end = text.data() + at + 2;
    const bool is_number = std::from_chars(text.data() + at, end, part).ptr == end;
    require(is_number && part < (at == 0 ? 24 : 60), error, given);
    seconds = seconds * 60 + part;
  }
  return seconds;
}

/// Unknown names allow nothing, so a list of only those admits no connection.
std::optional<std::uint8_t> read_connection_types(const field& from) {
  static constexpr std::array<std::pair<std::string_view, auth::connection_kind>, 6> known{
      {{"STANDARD", auth::standard},
       {"WEBSOCKET", auth::websocket},
       {"LEAFNODE", auth::leafnode},
       {"LEAFNODE_WS", auth::leafnode_websocket},
       {"MQTT", auth::mqtt},
       {"MQTT_WS", auth::mqtt_websocket}}};
  const std::vector<std::string> names = from.texts();
  if (names.empty()) return std::nullopt;
  std::uint8_t kinds = 0;
  for (const std::string& name : names)
    for (const auto& [known_name, kind] : known)
      if (equals_ignoring_case(name, known_name)) kinds |= kind;
  return kinds;
}

}  // namespace

auth::user_restrictions read_user_restrictions(const field& from, std::int64_t absent_limit) {
  auth::user_restrictions restrictions;
  restrictions.may = read_permission_lists(from);
  restrictions.subscriptions = from["subs"].number(absent_limit);
  restrictions.data = from["data"].number(absent_limit);
  restrictions.payload = from["payload"].number(absent_limit);
  restrictions.sources = read_networks(from["src"]);
  for (const field& window : from["times"].elements())
    restrictions.times.push_back(
        {read_time_of_day(window["start"]), read_time_of_day(window["end"])});
  restrictions.time_zone = from["times_location"].text();
  restrictions.is_bearer = from["bearer_token"].flag();
  restrictions.requires_proxy = from["proxy_required"].flag();
  restrictions.connection_kinds = read_connection_types(from["allowed_connection_types"]);
  return restrictions;
}

void check_permissions(const auth::permission_lists& lists) {
  for (const auto* const list : {&lists.publish_allow, &lists.publish_deny})
    for (const std::string& entry : *list)
      require(has_subject_form(entry), "invalid subject in the publish permissions:", entry);
  for (const auto* const list : {&lists.subscribe_allow, &lists.subscribe_deny})
    for (const std::string_view entry : *list) {
      const std::size_t blank = entry.find(' ');
      require(has_subject_form(entry.substr(0, blank)) &&
                  (blank == std::string_view::npos || has_subject_form(entry.substr(blank + 1))),
              "invalid subject in the subscribe permissions:", entry);
    }
}

}  // namespace wirebird::jwt

#include "control/daemon/monitor/text/token_text.hh"

#include "control/common/go_text.hh"
#include "protocol/base64.hh"
#include "protocol/json_access.hh"
#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <vector>

#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

/// wirebird has verified the token. returns: null if its claims are not valid UTF-8.
boost::json::value claims_of_token(std::string_view jwt) {
  jwt.remove_prefix(jwt.find('.') + 1);
  const auto claims =
      protocol::from_base64(jwt.substr(0, jwt.find('.')), protocol::base64_alphabet::url);
  return json_or_null(claims.value_or(""));
}

}  // namespace

void add_user_token(json_text& out, std::string_view token, std::string_view name_tag) {
  std::string jwt;
  std::string issuer_key;
  std::vector<std::string> tags;
  const std::array<protocol::json_member, 3> members{
      {{"jwt", &jwt}, {"issuer_key", &issuer_key}, {"tags", &tags}}};
  if (!token.empty()) static_cast<void>(protocol::read_json_object(token, members));
  out.add_unless_empty("jwt", jwt);
  out.add_unless_empty("issuer_key", issuer_key);
  out.add("name_tag", name_tag);
  if (!tags.empty()) out.add("tags", tags);
}

void add_account_claims(json_text& out, std::string_view jwt) {
  const boost::json::value claims = claims_of_token(jwt);
  if (claims.is_null()) return;
  out.add_json("decoded_jwt", boost::json::serialize(claims));
  const boost::json::object* const revoked = json_at(claims, "/nats/revocations").if_object();
  if (revoked == nullptr || revoked->empty()) return;
  constexpr std::int64_t second_ns = 1'000'000'000;
  constexpr std::int64_t seconds_max = std::numeric_limits<std::int64_t>::max() / second_ns;
  out.begin_object("revoked_user");
  for (const auto& each : *revoked)
    if (const std::int64_t* const until = each.value().if_int64())
      out.add(each.key(), go_time(std::clamp<std::int64_t>(*until, 0, seconds_max) * second_ns));
  out.end_object();
}

void add_operators(json_text& out, std::span<const std::string> jwts) {
  if (jwts.empty()) return;
  boost::json::array claims;
  for (const std::string& each : jwts) claims.push_back(claims_of_token(each));
  out.add("trusted_operators_jwt", jwts);
  out.add_json("trusted_operators_claim", boost::json::serialize(claims));
}

}  // namespace wirebird::control

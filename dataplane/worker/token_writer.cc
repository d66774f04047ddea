#include "dataplane/worker/token_writer.hh"

#include "protocol/json_writer.hh"

#include <span>
#include <string_view>
#include <utility>

namespace wirebird::worker {

namespace {

std::string token_line_of(const broker::session_summary& client) {
  return std::to_string(client.id) + ' ' + user_token_of(client);
}

}  // namespace

std::string user_token_of(const broker::session_summary& client) {
  if (client.token == nullptr) return "";
  const auth::token_login& token = *client.token;
  const auto describe = [&](std::string_view jwt, std::span<const std::string> tags) {
    protocol::json_object_writer out;
    out.add_if_set("jwt", jwt);
    out.add_if_set("issuer_key",
                   token.signer.key.empty() ? client.account : std::string_view(token.signer.key));
    out.add_if_set("tags", tags);
    return std::move(out).finish();
  };
  constexpr std::size_t bytes_max = protocol::plane::user_token_bytes_max;
  // A bearer token is a complete login, and so may be whatever a client gives to a callout.
  const bool shows_jwt =
      !token.is_bearer && !token.is_from_callout && client.jwt.size() < bytes_max;
  std::string user_token = describe(shows_jwt ? client.jwt : "", token.tags);
  if (user_token.size() > bytes_max) user_token = describe("", token.tags);
  if (user_token.size() > bytes_max) user_token = describe("", {});
  return user_token;
}

void token_writer::add_open(const broker::session_summary& client) noexcept {
  if (client.token != nullptr) open_.append(token_line_of(client));
}

void token_writer::add_closed(const broker::session_summary& client, std::uint64_t row,
                              std::size_t kept) noexcept {
  if (client.token == nullptr) return;
  const std::string line = token_line_of(client);
  if (closed_[turn_].lines() == 0) first_row_ = row;
  if (row - first_row_ < kept && closed_[turn_].append(line)) return;
  // Unless this record is full, the rows of all lines in the other one have been replaced by now.
  first_row_ = row;
  turn_ = (turn_ + 1) % closed_.size();
  closed_[turn_].clear();
  closed_[turn_].append(line);
}

}  // namespace wirebird::worker

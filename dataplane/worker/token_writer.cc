#include "dataplane/worker/token_writer.hh"

#include "dataplane/stream/tls_facts.hh"
#include "protocol/json_writer.hh"

#include <span>
#include <string_view>
#include <utility>

namespace wirebird::worker {

std::string details_of(const broker::session_summary& client,
                       const protocol::plane::connection_row& row) {
  // Only a login entitles a client to more memory than its row.
  const bool has_names = row.has_long_name() && !client.account.empty();
  if (client.token == nullptr && !has_names) return "";
  protocol::json_object_writer out;
  if (const auth::token_login* const token = client.token) {
    // A bearer token is a complete login, and so may be whatever a client gives to a callout.
    if (!token->is_bearer && !token->is_from_callout) out.add_if_set("jwt", client.jwt);
    out.add_if_set("issuer_key", token->signer.key.empty() ? client.account
                                                           : std::string_view(token->signer.key));
    out.add_if_set("tags", std::span<const std::string>(token->tags));
  }
  if (has_names) {
    out.add_if_set("name", client.name);
    out.add_if_set("lang", client.lang);
    out.add_if_set("version", client.version);
    out.add_if_set("user", client.user);
    if (row.tls.has_certificate != 0)
      out.add_if_set("subject", std::string_view(client.tls->peer->subject));
  }
  return std::move(out).finish();
}

bool token_writer::add_open(std::uint64_t client, const std::string& details) noexcept {
  return details.empty() || open_.append(std::to_string(client) + ' ' + details);
}

void token_writer::add_closed(std::uint64_t client, const std::string& details, std::uint64_t row,
                              std::size_t kept) noexcept {
  if (details.empty()) return;
  const std::string line = std::to_string(client) + ' ' + details;
  if (closed_[turn_].lines() == 0) first_row_ = row;
  if (row - first_row_ < kept && closed_[turn_].append(line)) return;
  // Unless this record is full, the rows of all lines in the other one have been replaced by now.
  first_row_ = row;
  turn_ = (turn_ + 1) % closed_.size();
  closed_[turn_].clear();
  closed_[turn_].append(line);
}

}  // namespace wirebird::worker

#include "control/server/resolver/claims_service.hh"

#include "protocol/headers.hh"
#include "protocol/rfc3339.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr std::string_view update_subject = "$SYS.REQ.CLAIMS.UPDATE";
constexpr std::string_view delete_subject = "$SYS.REQ.CLAIMS.DELETE";
constexpr std::string_view list_subject = "$SYS.REQ.CLAIMS.LIST";
constexpr std::string_view pack_subject = "$SYS.REQ.CLAIMS.PACK";
constexpr std::string_view account_request_prefix = "$SYS.REQ.ACCOUNT.";
constexpr std::string_view account_event_prefix = "$SYS.ACCOUNT.";
constexpr std::string_view lookup_suffix = ".CLAIMS.LOOKUP";
constexpr std::string_view pack_inbox = "pack";

/// A server that has just started compares sooner than its interval says.
constexpr duration first_compare_pause = std::chrono::milliseconds(500);
/// Further peers get no answer, and ask again after their interval.
constexpr std::size_t packs_max = 16;
/// Other answers wait behind this much of a pack.
constexpr std::size_t pack_queue_bytes = 128 * 1024;
constexpr std::size_t unconfirmed_updates_max = 10'000;
constexpr duration update_confirmation_time_max = std::chrono::seconds(15);

std::string_view token_behind(std::string_view subject, std::string_view prefix) noexcept {
  subject.remove_prefix(prefix.size());
  return subject.substr(0, subject.find('.'));
}

std::string_view digest_text(const token_digest& digest) noexcept {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

std::string refusal_of_deletion(const account_resolver& by, const jwt::generic_claims& request) {
  if (by.options().kind == config::resolver_kind::full && !by.options().allows_delete)
    return "delete must be enabled in server config";
  if (request.subject != request.issuer) return "not self signed";
  if (!by.trust().refusal_of(request.issuer).empty()) return "not trusted";
  for (const std::string& each : request.accounts) {
    if (!auth::read_nkey(auth::key_role::account, each)) return "malformed request";
    if (each == by.system_account()) return "not allowed to delete system account";
  }
  return std::string(request.time_error(by.clock().wall_seconds()));
}

}  // namespace

claims_service::claims_service(account_resolver& resolver, message_sender& client,
                               const protocol::server_info& server)
    : resolver_(resolver),
      client_(client),
      server_(description_of(server)),
      inbox_("$SYS._INBOX.claims-" + server.server_id + ".") {
  for (const std::string_view prefix : {account_request_prefix, account_event_prefix})
    client_.subscribe(std::string(prefix) + "*.CLAIMS.UPDATE");
  if (!resolver.options().has_directory()) return;
  for (const std::string_view each : {update_subject, delete_subject, list_subject})
    client_.subscribe(each);
  client_.subscribe(inbox_ + "*");
  if (resolver.options().kind != config::resolver_kind::full) return;
  client_.subscribe(std::string(account_request_prefix) + "*" + std::string(lookup_suffix));
  client_.subscribe(pack_subject, "responder");
  compare_pause_ = std::min(first_compare_pause, resolver.options().interval);
  compare_at_ = resolver.clock().now() + compare_pause_;
}

void claims_service::look_up(const std::string& key) {
  const std::string subject =
      std::string(account_request_prefix) + key + std::string(lookup_suffix);
  client_.publish({.subject = subject, .reply = inbox_ + key, .headers = {}, .body = {}});
}

void claims_service::on_message(const protocol::message_view& one) {
  if (one.subject.starts_with(inbox_)) {
    const std::string key(one.subject.substr(inbox_.size()));
    if (key == pack_inbox) return on_packed(one.body);
    if (protocol::headers(one.headers).status() == "503")
      return resolver_.on_lookup(key, "", "account jwt not found, and no other resolver answers");
    if (one.body.empty()) return resolver_.on_absent(key);
    return resolver_.on_lookup(key, jwt::token_in(one.body), "the answer is empty");
  }
  if (one.subject == update_subject) return on_update(one, "");
  if (one.subject == delete_subject) return on_delete(one);
  if (one.subject == list_subject) return on_list(one.reply);
  if (one.subject == pack_subject) return on_pack_request(one);
  const bool is_request = one.subject.starts_with(account_request_prefix);
  if (!is_request && !one.subject.starts_with(account_event_prefix)) return;
  const std::string_view key =
      token_behind(one.subject, is_request ? account_request_prefix : account_event_prefix);
  if (!one.subject.ends_with(lookup_suffix)) return on_update(one, key);
  const token_directory::file found = resolver_.store().read(key);
  if (!found.error.empty()) resolver_.report(log_level::error, found.error);
  send(one.reply, found.token);
}

void claims_service::on_update(const protocol::message_view& one, std::string_view key) {
  const config::resolver_kind kind = resolver_.options().kind;
  const std::string cache = kind == config::resolver_kind::cache ? " cache" : "";
  const auto result = resolver_.offer(jwt::token_in(one.body), key, token_origin::pushed);
  std::string_view account = key.empty() ? std::string_view(result.account) : key;
  if (result.account.empty() && (key.empty() || kind == config::resolver_kind::full))
    account = "n/a";
  if (!result.error.empty())
    respond(one.reply, account, "jwt update" + cache + " resulted in error", result.error);
  else if (result.concerns_jetstream && engine_.has_engine)
    unconfirmed_.push_back({std::string(one.reply), result.account, "jwt updated" + cache,
                            resolver_.jetstream_version(),
                            resolver_.clock().now() + update_confirmation_time_max});
  else
    respond(one.reply, account,
            result.is_skipped ? "jwt update" + cache + " skipped" : "jwt updated" + cache);
}

void claims_service::confirm_updates(instant now) {
  for (; !unconfirmed_.empty(); unconfirmed_.pop_front()) {
    const unconfirmed_update& next = unconfirmed_.front();
    std::string error = engine_.error;
    if (engine_.has_engine && engine_.version < next.version) {
      if (now < next.deadline && unconfirmed_.size() <= unconfirmed_updates_max) return;
      error = "the storage engine has not confirmed them yet";
    } else if (engine_.refused.contains(next.account)) {
      error = "insufficient storage or memory resources available";
    }
    respond(next.reply, next.account,
            error.empty() ? next.message : "jwt stored, but its JetStream limits are not in effect",
            error);
  }
}

void claims_service::on_delete(const protocol::message_view& one) {
  const auto request = jwt::decode_generic(jwt::token_in(one.body));
  const std::string refusal = request ? refusal_of_deletion(resolver_, *request) : request.error();
  if (!request || !refusal.empty()) {
    const std::string by = request ? request->subject.substr(0, auth::nkey_text_size) : "";
    return respond(one.reply, "", "delete accounts request by " + by + " failed", refusal);
  }
  std::size_t failed = 0;
  std::string first_error;
  for (const std::string& each : request->accounts)
    if (std::string error = resolver_.remove(each); !error.empty() && failed++ == 0)
      first_error = std::move(error);
  std::string message =
      "deleted " + std::to_string(request->accounts.size() - failed) + " accounts";
  if (failed > 0) message += ", failed for " + std::to_string(failed);
  respond(one.reply, "", message, first_error);
}

void claims_service::on_list(std::string_view reply) {
  const token_store& store = resolver_.store();
  const auth::unix_seconds now = resolver_.clock().wall_seconds();
  protocol::json_object_writer out;
  out.begin_array("data");
  for (std::string key = store.key_after("", now); !key.empty(); key = store.key_after(key, now))
    out.element(key);
  out.end_array();
  add_server(out);
  const std::string list = std::move(out).finish();
  if (!reply.empty() &&
      !client_.publish({.subject = reply, .reply = {}, .headers = {}, .body = list}))
    respond(reply, "", "list accounts request failed", "there is no memory for the answer");
}

void claims_service::on_pack_request(const protocol::message_view& one) {
  if (one.body == digest_text(resolver_.store().digest(resolver_.clock().wall_seconds())))
    send(one.reply, "");
  else if (!one.reply.empty() && packs_.size() < packs_max &&
           std::ranges::count(packs_, one.reply, &pack::reply) == 0)
    packs_.push_back({std::string(one.reply)});
}

bool claims_service::can_send_packs() const noexcept {
  return !packs_.empty() && client_.queued_bytes() < pack_queue_bytes;
}

void claims_service::send_packs() {
  const auth::unix_seconds now = resolver_.clock().wall_seconds();
  while (can_send_packs()) {
    pack& next = packs_.front();
    next.last_key = resolver_.store().key_after(next.last_key, now);
    if (next.last_key.empty()) {
      send(next.reply, "");
      packs_.pop_front();
    } else if (const auto found = resolver_.store().read(next.last_key); !found.token.empty()) {
      send(next.reply, next.last_key + "|" + found.token);
    }
  }
}

/// Each line is `KEY|TOKEN`, and an empty message ends the comparison.
void claims_service::on_packed(std::string_view lines) {
  if (lines.empty()) {
    if (merged_ > 0)
      resolver_.report(log_level::info, "Stored " + std::to_string(std::exchange(merged_, 0)) +
                                            " account JWTs from another server");
    if (refused_ == 0) return;
    std::string summary = "Refused " + std::to_string(std::exchange(refused_, 0)) +
                          " account JWTs from another server, first " + first_refusal_;
    // The same tokens are offered again at each comparison.
    if (summary != last_summary_) resolver_.report(log_level::warning, summary);
    last_summary_ = std::move(summary);
  }
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    const std::string_view key = line.substr(0, line.find('|'));
    const std::string_view token = line.substr(std::min(line.size(), key.size() + 1));
    if (line.empty() || resolver_.store().has(key, token)) continue;
    account_resolver::offer_outcome result{.error = "not a valid account public key"};
    if (auth::read_nkey(auth::key_role::account, key))
      result = resolver_.offer(token, key, token_origin::peer);
    if (result.is_new) ++merged_;
    if (!result.error.empty() && refused_++ == 0)
      first_refusal_ = jwt::excerpt(key) + ": " + result.error;
  }
}

void claims_service::respond(std::string_view reply, std::string_view account,
                             const std::string& message, std::string_view error) {
  account = account.substr(0, auth::nkey_text_size);
  const std::string cause = error.empty() ? "" : " - " + std::string(error);
  resolver_.report(error.empty() ? log_level::debug : log_level::error,
                   message + (account.empty() ? "" : " - ") + std::string(account) + cause);
  protocol::json_object_writer out;
  add_server(out);
  out.begin_object(error.empty() ? "data" : "error");
  out.add_unless_empty("account", account);
  out.add("code", error.empty() ? 200 : 500);
  out.add(error.empty() ? "message" : "description", message + cause);
  out.end_object();
  send(reply, std::move(out).finish());
}

void claims_service::send(std::string_view subject, std::string_view body) {
  if (!subject.empty() &&
      !client_.publish({.subject = subject, .reply = {}, .headers = {}, .body = body}))
    resolver_.report(log_level::error, "The resolver cannot send an answer of " +
                                           std::to_string(body.size()) +
                                           " bytes: it is too large, or too many are queued");
}

void claims_service::add_server(protocol::json_text& out) {
  const std::string time = protocol::rfc3339_time(resolver_.clock().wall_time());
  out.add_json("server", protocol::server_object(server_, time, ++answers_));
}

void claims_service::run(instant now) {
  if (now >= compare_at_) {
    const token_digest own = resolver_.store().digest(resolver_.clock().wall_seconds());
    client_.publish({.subject = pack_subject,
                     .reply = inbox_ + std::string(pack_inbox),
                     .headers = {},
                     .body = digest_text(own)});
    compare_pause_ = std::min(2 * compare_pause_, resolver_.options().interval);
    compare_at_ = now + compare_pause_;
  }
  confirm_updates(now);
  send_packs();
}

instant claims_service::next_time() const noexcept {
  if (can_send_packs()) return {};
  return std::min(compare_at_, unconfirmed_.empty() ? never : unconfirmed_.front().deadline);
}

}  // namespace wirebird::agent

#include "control/server/login/callout_link.hh"

#include "dataplane/auth/callout_subject.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::agent {

namespace {

/// After a restart, clients often reconnect a moment before the service does.
constexpr duration callout_retry_pause = std::chrono::milliseconds(100);
constexpr duration callout_client_idle_time = std::chrono::minutes(1);

}  // namespace

callout_link::callout_link(worker::worker& first)
    : first_(first), inbox_("$SYS._INBOX." + jwt::random_user_key().substr(8, 8) + ".") {
  loop_.start_thread("callout", [this] { flush(); });
}

void callout_link::request(std::string account, std::string id, jwt::callout_message message,
                           instant deadline, handler done) {
  open_request opening{std::move(account), std::move(message), deadline, std::move(done)};
  loop_.post([this, key = std::move(id), next = std::move(opening)]() mutable {
    on_due(requests_.emplace(std::move(key), std::move(next)).first);
  });
}

void callout_link::publish(std::string account, std::string subject, std::string body) {
  loop_.post([this, in = std::move(account), to = std::move(subject), text = std::move(body)] {
    static_cast<void>(client_of(in, event_loop::now()).publish({to, {}, {}, text}));
  });
}

void callout_link::flush() {
  const instant now = event_loop::now();
  std::erase_if(clients_, [now](const auto& one) { return one.second.unused_at <= now; });
  for (auto& [account, each] : clients_) {
    each.client->flush();
    loop_.wake_at(each.unused_at);
  }
}

internal_client& callout_link::client_of(const std::string& account, instant needed_until) {
  account_client& kept = clients_[account];
  if (!kept.client) {
    kept.client.emplace(loop_, first_, account,
                        std::bind_front(&callout_link::on_message, this, account));
    kept.client->subscribe(inbox_ + "*");
  }
  kept.unused_at = std::max(kept.unused_at, needed_until + callout_client_idle_time);
  return *kept.client;
}

void callout_link::on_due(request_map::iterator entry) {
  const instant now = event_loop::now();
  open_request& open = entry->second;
  if (now >= open.deadline)
    return finish(
        entry, std::unexpected(open.was_taken ? "Auth callout response not received in time"
                                              : "No auth callout service has taken the request"));
  const std::string reply = inbox_ + entry->first;
  open.was_taken =
      client_of(open.account, open.deadline)
          .publish({auth::callout_subject, reply, open.message.headers, open.message.body});
  reschedule(entry,
             open.was_taken ? open.deadline : std::min(open.deadline, now + callout_retry_pause));
}

void callout_link::on_message(const std::string& account, const protocol::message_view& message) {
  if (!message.subject.starts_with(inbox_)) return;
  const auto entry = requests_.find(message.subject.substr(inbox_.size()));
  if (entry == requests_.end() || entry->second.account != account) return;
  if (!message.body.empty() || !message.headers.starts_with("NATS/1.0 503"))
    return finish(entry, std::string(message.body));
  open_request& open = entry->second;
  open.was_taken = false;
  // The last attempt leaves time for its 503, so that the error names the right cause.
  const instant retry = event_loop::now() + callout_retry_pause;
  reschedule(entry, retry + callout_retry_pause < open.deadline ? retry : open.deadline);
}

void callout_link::reschedule(request_map::iterator entry, instant due) {
  entry->second.timer = loop_.at(due, [this, entry] { on_due(entry); });
}

void callout_link::finish(request_map::iterator entry, jwt::result<std::string> outcome) {
  const handler done = std::move(entry->second.done);
  requests_.erase(entry);
  done(std::move(outcome));
}

}  // namespace wirebird::agent

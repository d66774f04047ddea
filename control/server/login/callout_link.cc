#include "control/server/login/callout_link.hh"

#include "dataplane/auth/callout_subject.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

/// After a restart, clients often reconnect a moment before the service does.
constexpr duration callout_retry_pause = std::chrono::milliseconds(100);
constexpr duration callout_client_idle_time = std::chrono::minutes(1);

}  // namespace

callout_link::callout_link(worker::worker& first)
    : first_(first),
      inbox_("$SYS._INBOX." + jwt::random_user_key().substr(8, 8) + "."),
      wake_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  if (!wake_) throw std::system_error(errno, std::generic_category());
  thread_ = std::thread([this] { run(); });
}

callout_link::~callout_link() {
  {
    const std::lock_guard guard(mutex_);
    is_stopping_ = true;
  }
  static_cast<void>(eventfd_write(wake_.get(), 1));
  thread_.join();
}

void callout_link::post(std::function<void(instant)> action) {
  const std::lock_guard guard(mutex_);
  if (posted_.empty()) static_cast<void>(eventfd_write(wake_.get(), 1));
  posted_.push_back(std::move(action));
}

void callout_link::request(std::string account, std::string id, jwt::callout_message message,
                           instant deadline, handler done) {
  open_request made{std::move(account), std::move(message), deadline, std::move(done)};
  post([this, key = std::move(id), next = std::move(made)](instant now) mutable {
    on_due(requests_.emplace(std::move(key), std::move(next)).first, now);
  });
}

void callout_link::publish(std::string account, std::string subject, std::string body) {
  post([this, in = std::move(account), to = std::move(subject),
        text = std::move(body)](instant now) {
    static_cast<void>(client_of(in, now).publish({to, {}, {}, text}));
  });
}

void callout_link::run() {
  while (run_posted()) {
    const instant now = worker::read_clock();
    while (!schedule_.empty() && schedule_.begin()->first <= now)
      on_due(requests_.find(schedule_.begin()->second), now);
    std::erase_if(clients_, [now](const auto& one) { return one.second.unused_at <= now; });
    for (auto& [account, each] : clients_) each.client.flush(now);
    wait();
  }
}

/// returns: false when the thread has to end.
bool callout_link::run_posted() {
  std::vector<std::function<void(instant)>> actions;
  {
    const std::lock_guard guard(mutex_);
    if (is_stopping_) return false;
    eventfd_t count = 0;
    static_cast<void>(eventfd_read(wake_.get(), &count));
    actions.swap(posted_);
  }
  const instant now = worker::read_clock();
  for (const auto& action : actions) action(now);
  return true;
}

void callout_link::wait() {
  instant next = schedule_.empty() ? never : schedule_.begin()->first;
  std::vector<pollfd> watched{{wake_.get(), POLLIN, 0}};
  for (const auto& [account, each] : clients_) {
    watched.push_back(each.client.watched());
    next = std::min({next, each.unused_at, each.client.next_time()});
  }
  const duration left =
      std::clamp(next - worker::read_clock(), duration::zero(), callout_client_idle_time);
  const auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
  if (poll(watched.data(), watched.size(), next == never ? -1 : static_cast<int>(left_ms)) <= 0)
    return;
  const instant now = worker::read_clock();
  auto event = watched.begin();
  for (auto& each : clients_)
    if ((++event)->revents != 0)
      each.second.client.receive(
          [&](const protocol::message_view& message) { on_message(each.first, message, now); });
}

internal_client& callout_link::client_of(const std::string& account, instant needed_until) {
  const auto [found, is_new] = clients_.try_emplace(account, first_, account);
  account_client& kept = found->second;
  if (is_new) kept.client.subscribe(inbox_ + "*");
  kept.unused_at = std::max(kept.unused_at, needed_until + callout_client_idle_time);
  return kept.client;
}

void callout_link::on_due(request_map::iterator entry, instant now) {
  open_request& open = entry->second;
  if (now >= open.deadline)
    return finish(entry,
                  {std::nullopt, open.was_taken ? "Auth callout response not received in time"
                                                : "No auth callout service has taken the request"});
  const std::string reply = inbox_ + entry->first;
  open.was_taken =
      client_of(open.account, open.deadline)
          .publish({auth::callout_subject, reply, open.message.headers, open.message.body});
  reschedule(entry,
             open.was_taken ? open.deadline : std::min(open.deadline, now + callout_retry_pause));
}

void callout_link::on_message(const std::string& account, const protocol::message_view& message,
                              instant now) {
  if (!message.subject.starts_with(inbox_)) return;
  const auto entry = requests_.find(message.subject.substr(inbox_.size()));
  if (entry == requests_.end() || entry->second.account != account) return;
  if (!message.body.empty() || !message.headers.starts_with("NATS/1.0 503"))
    return finish(entry, {std::string(message.body)});
  open_request& open = entry->second;
  open.was_taken = false;
  // The last attempt leaves time for its 503, so that the error names the right cause.
  const instant retry = now + callout_retry_pause;
  reschedule(entry, retry + callout_retry_pause < open.deadline ? retry : open.deadline);
}

void callout_link::reschedule(request_map::iterator entry, instant due) {
  schedule_.erase({std::exchange(entry->second.due, due), entry->first});
  schedule_.emplace(due, entry->first);
}

void callout_link::finish(request_map::iterator entry, jwt::result<std::string> outcome) {
  const handler done = std::move(entry->second.done);
  schedule_.erase({entry->second.due, entry->first});
  requests_.erase(entry);
  done(std::move(outcome));
}

}  // namespace wirebird::agent

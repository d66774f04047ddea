// The subscriptions of a session.
#include "client/dispatcher.hh"
#include "client/session.hh"

namespace wirebird::client {

void session::send_line(std::string_view line) {
  if (!is_linked()) return;
  link_->io().write(line);
  link_->io().send();
}

void session::send_subscribe(std::string_view line, subscription_kind kind) {
  flush_ping_ = 0;
  if (migration_) return migration_->subscribe(line, kind);
  send_line(line);
}

void session::send_unsubscribe(std::string_view line) {
  flush_ping_ = 0;
  if (migration_) return migration_->unsubscribe(line);
  send_line(line);
}

wirebird_status session::check_may_subscribe() const {
  if (state_ == state::closed) return WIREBIRD_CLOSED;
  if (drain_ != drain_step::none) throw failure(cause::invalid, "the client is draining");
  return WIREBIRD_OK;
}

wirebird_status session::subscribe(std::string_view subject, std::string_view queue,
                                   std::uint64_t& id, std::uint64_t limit) {
  if (const wirebird_status status = check_may_subscribe(); status != WIREBIRD_OK) return status;
  id = add_subscription(subject, queue,
                        queue.empty() ? subscription_kind::plain : subscription_kind::queue, limit);
  return WIREBIRD_OK;
}

std::uint64_t session::add_subscription(std::string_view subject, std::string_view queue,
                                        subscription_kind kind, std::uint64_t limit) {
  const std::uint64_t id = ++last_id_;
  subscription& added = subscriptions_[id];
  added.kind = kind;
  added.remaining = limit;
  protocol::append_subscribe(added.line, subject, queue, id);
  if (limit != 0) added.line += limit_line(id, limit);
  send_subscribe(added.line, kind);
  return id;
}

bool session::count_message(std::uint64_t id) {
  const auto found = subscriptions_.find(id);
  if (found == subscriptions_.end() || found->second.remaining == 0) return false;
  auto& [line, kind, remaining] = found->second;
  line.resize(--remaining == 0 ? 0 : line.find('\n') + 1);
  if (remaining != 0) line += limit_line(id, remaining);
  return remaining == 0;
}

bool session::unsubscribe(std::uint64_t id) {
  if (subscriptions_.erase(id) == 0) return false;
  latest_id_ = no_id;
  send_unsubscribe(unsubscribe_line(id));
  if (calls_) calls_->on_unsubscribe(id);
  return true;
}

}  // namespace wirebird::client

// How a resumed session gets the messages that earlier connections have not acknowledged.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/stored_deliveries.hh"

namespace wirebird::broker {

void stored_deliveries::recover(const std::vector<std::string>& consumers,
                                const continuation& listen, continuation done) {
  hold();
  recovery_ = std::make_unique<recovery>(recovery{std::move(done), consumers.size()});
  std::map<std::string, std::vector<std::uint64_t>> known;
  for (const auto& [id, each] : ledger.entries())
    known[each.consumer].push_back(each.message.sequence);
  for (const std::string& name : consumers) {
    const auto on_requested = [this, name, listen](const unacknowledged_messages& open) {
      // New messages would overtake the unacknowledged ones, so the device has to connect again.
      if (open.outage.failed() &&
          !session_.fail_unless_ended("repeat unacknowledged messages", open.outage))
        return;
      if (open.count > 0) recovery_->missing[name] = open;
      if (--recovery_->open_requests > 0) return;
      listen();
      watch_recovery();
    };
    request_redelivery(session_.store(), name, std::move(known[name]),
                       session_.while_connected(on_requested));
  }
}

void stored_deliveries::count_recovered(const std::string& consumer, std::uint64_t sequence) {
  const auto found = recovery_->missing.find(consumer);
  if (found == recovery_->missing.end()) return;
  recovery_->has_progress = true;
  if (sequence > found->second.last_sequence || --found->second.count == 0)
    recovery_->missing.erase(found);
  if (recovery_->missing.empty())
    session_.store().context().soon(session_.while_connected([this] { watch_recovery(); }));
}

/// A missing message may have been deleted or acknowledged meanwhile, so silence ends the wait.
void stored_deliveries::watch_recovery() {
  if (recovery_ == nullptr) return;
  if (!recovery_->missing.empty() && std::exchange(recovery_->has_progress, false) &&
      session_.client()->takes_messages())
    return session_.store().context().after(1s,
                                            session_.while_connected([this] { watch_recovery(); }));
  const auto rank = [this](const queued_packet& packet) {
    const mqtt::delivery_info& message = ledger.entries().at(packet.id).message;
    return std::pair(message.deliveries == 1, message.sequence);
  };
  queue_.sort([rank](const auto& left, const auto& right) { return rank(left) < rank(right); });
  session_.when_saved(std::exchange(recovery_, {})->done);
}

}  // namespace wirebird::broker

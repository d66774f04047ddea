// How a resumed session gets the messages that earlier connections have not acknowledged.
#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_client.hh"
#include "protocol/json_reader.hh"

namespace wirebird::mqtt {

/// Makes the consumers repeat those messages before they send new ones. JetStream tells only their
/// number and their range. It ignores a NAK for any other message, so each candidate gets one.
struct stored_deliveries::recovery {
  struct backlog {
    std::vector<std::uint64_t> known;  ///< the sequences that the ledger lists
    std::uint64_t count = 0;
    std::uint64_t last_sequence = 0;  ///< none of its messages has a higher one
    std::uint64_t last_delivery = 0;
    std::string filter;
  };
  /// So many sequences get a NAK for each search in the stream.
  static constexpr std::uint64_t block_size = 64;

  void on_info(const std::string& consumer, const api_response& info) {
    backlog& open = missing.at(consumer);
    const consumer_state state = read_consumer_state(info.json);
    const std::array wanted{protocol::json_member{"filter_subject", &open.filter}};
    if (state.unacknowledged == 0 ||
        !protocol::read_json_object(split_object(info.json)["config"], wanted))
      return skip(consumer, info);
    open.count = state.unacknowledged;
    open.last_sequence = state.delivered;
    open.last_delivery = number_at(info.json, "delivered", "consumer_seq");
    std::erase_if(open.known, [&state](std::uint64_t each) { return each <= state.ack_floor; });
    if (open.known.size() == open.count) return finish(consumer);
    search(consumer, state.ack_floor + 1, session.store.deadline());
  }

  void search(const std::string& consumer, std::uint64_t from, instant until) {
    const backlog& open = missing.at(consumer);
    mqtt_store& store = session.store;
    for (std::uint64_t i = 0; i < block_size && from <= open.last_sequence; ++i)
      store.send({ack_subject(consumer, from++), "-NAK"});
    if (from > open.last_sequence || store.worker.now >= until) return finish(consumer);
    const auto on_found = [this, consumer, until](const api_response& found) {
      if (found.is_outage()) return skip(consumer, found);
      if (found.failed()) return finish(consumer);
      search(consumer, found.message.sequence, until);
    };
    store.load_next(message_stream, open.filter, from, session.while_connected(on_found));
  }

  void finish(const std::string& consumer) {
    const backlog& open = missing.at(consumer);
    for (const std::uint64_t each : open.known)
      session.store.send({ack_subject(consumer, each), "-NAK"});
    const auto on_response = [this, consumer](const api_response& response) {
      // The permissions of a link may keep this subject from JetStream.
      if (response.error == api_error::no_responders) return skip(consumer, {});
      if (response.is_outage()) return skip(consumer, response);
      end_request();
    };
    session.store.acknowledge({ack_subject(consumer, open.last_sequence), "-NAK"},
                              session.while_connected(on_response));
  }

  /// The session does not wait for messages of this consumer.
  void skip(const std::string& consumer, const api_response& cause) {
    // New messages would overtake the unacknowledged ones, so the device has to connect again.
    if (cause.is_outage() && !session.fail_unless_ended("repeat unacknowledged messages", cause))
      return;
    missing.erase(consumer);
    end_request();
  }

  void end_request() {
    if (--open_requests > 0) return;
    listen();
    session.deliveries.watch_recovery();  // may destroy this object
  }

  [[nodiscard]] std::string ack_subject(const std::string& consumer, std::uint64_t sequence) const {
    std::string subject = "$JS.ACK.";
    subject.append(message_stream.name).append(".").append(consumer).append(".1.");
    subject.append(std::to_string(sequence)).append(".");
    return subject.append(std::to_string(missing.at(consumer).last_delivery)).append(".0.0");
  }

  mqtt_session& session;
  continuation listen;
  continuation done;
  std::map<std::string, backlog> missing{};  ///< by consumer
  std::size_t open_requests = 0;
  bool has_progress = true;
};

void stored_deliveries::recover(const std::vector<std::string>& consumers, continuation listen,
                                continuation done) {
  WIREBIRD_ASSERT(!consumers.empty());
  hold();
  recovery_ = std::make_shared<recovery>(recovery{session_, std::move(listen), std::move(done)});
  for (const std::string& name : consumers) {
    if (!recovery_->missing.try_emplace(name).second) continue;
    const auto on_info = [this, name](const auto& info) { recovery_->on_info(name, info); };
    ++recovery_->open_requests;
    store_.query(name, session_.while_connected(on_info));
  }
  for (const auto& [id, each] : ledger.entries())
    if (const auto open = recovery_->missing.find(each.consumer); open != recovery_->missing.end())
      open->second.known.push_back(each.message.sequence);
}

void stored_deliveries::count_recovered(const std::string& consumer, std::uint64_t sequence) {
  const auto found = recovery_->missing.find(consumer);
  if (found == recovery_->missing.end()) return;
  recovery_->has_progress = true;
  if (sequence > found->second.last_sequence || --found->second.count == 0)
    recovery_->missing.erase(found);
  if (recovery_->missing.empty()) session_.soon([this] { watch_recovery(); });
}

/// A missing message may have been deleted or acknowledged meanwhile, so silence ends the wait.
void stored_deliveries::watch_recovery() {
  if (recovery_ == nullptr) return;
  if (!recovery_->missing.empty() && std::exchange(recovery_->has_progress, false) &&
      client_->takes_messages())
    return session_.after(1s, [this] { watch_recovery(); });
  const auto rank = [this](const queued_packet& packet) {
    const delivery_info& message = ledger.entries().at(packet.id).message;
    return std::pair(message.deliveries == 1, message.sequence);
  };
  queue_.sort([rank](const auto& left, const auto& right) { return rank(left) < rank(right); });
  session_.when_saved(std::exchange(recovery_, {})->done);
}

}  // namespace wirebird::mqtt

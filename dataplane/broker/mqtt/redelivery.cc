// JetStream tells only the number and the range of a consumer's unacknowledged messages. It ignores
// a NAK for any other message, so each candidate gets one.
#include "dataplane/broker/mqtt/redelivery.hh"

#include "protocol/json_reader.hh"

namespace wirebird::broker {

namespace {

struct redelivery : std::enable_shared_from_this<redelivery> {
  /// So many sequences get a NAK for each search in the stream.
  static constexpr std::uint64_t block_size = 64;

  explicit redelivery(mqtt_store& in) noexcept : store(in) {}

  void on_info(const mqtt::api_response& info) {
    if (info.is_outage()) return done({.outage = info});
    mqtt::raw_members members = mqtt::split_object(info.json);
    open.count = mqtt::number_in(members["num_ack_pending"]);
    const std::array wanted{protocol::json_member{"filter_subject", &filter}};
    if (open.count == 0 || !protocol::read_json_object(members["config"], wanted)) return done({});
    open.last_sequence = mqtt::number_at(info.json, "delivered", "stream_seq");
    last_delivery = mqtt::number_at(info.json, "delivered", "consumer_seq");
    const std::uint64_t floor = mqtt::number_at(info.json, "ack_floor", "stream_seq");
    std::erase_if(known, [floor](std::uint64_t each) { return each <= floor; });
    if (known.size() == open.count) return finish();
    give_up_at = store.context().now + store.context().rules().api_timeout;
    search(floor + 1);
  }

  void search(std::uint64_t from) {
    for (std::uint64_t i = 0; i < block_size && from <= open.last_sequence; ++i)
      store.send({ack_subject(from++), "-NAK"});
    if (from > open.last_sequence || store.context().now >= give_up_at) return finish();
    store.load_next(mqtt::message_stream, filter, from,
                    [self = shared_from_this()](const mqtt::api_response& found) {
                      if (found.is_outage()) return self->done({.outage = found});
                      if (found.failed()) return self->finish();
                      self->search(found.message.sequence);
                    });
  }

  void finish() {
    for (const std::uint64_t each : known) store.send({ack_subject(each), "-NAK"});
    store.acknowledge({ack_subject(open.last_sequence), "-NAK"},
                      [self = shared_from_this()](const mqtt::api_response& response) {
                        // The permissions of a link may keep this subject from JetStream.
                        if (response.error == mqtt::api_error::no_responders) return self->done({});
                        self->done(response.is_outage()
                                       ? unacknowledged_messages{.outage = response}
                                       : self->open);
                      });
  }

  [[nodiscard]] std::string ack_subject(std::uint64_t sequence) const {
    std::string subject = "$JS.ACK.";
    subject.append(mqtt::message_stream.name).append(".").append(consumer).append(".1.");
    subject.append(std::to_string(sequence)).append(".").append(std::to_string(last_delivery));
    return subject.append(".0.0");
  }

  mqtt_store& store;
  std::string consumer;
  std::vector<std::uint64_t> known;
  std::function<void(const unacknowledged_messages&)> done;
  unacknowledged_messages open;
  std::string filter;
  std::uint64_t last_delivery = 0;
  instant give_up_at{};
};

}  // namespace

void request_redelivery(mqtt_store& store, const std::string& consumer,
                        std::vector<std::uint64_t> known,
                        std::function<void(const unacknowledged_messages&)> done) {
  const auto job = std::make_shared<redelivery>(store);
  job->consumer = consumer;
  job->known = std::move(known);
  job->done = std::move(done);
  store.query(consumer, [job](const mqtt::api_response& info) { job->on_info(info); });
}

}  // namespace wirebird::broker

#include "perf/load/jetstream/calls.hh"

#include "client/jetstream/replies.hh"
#include "perf/load/jetstream/errors.hh"
#include "perf/load/wire/client_set.hh"

namespace wirebird::load {

namespace {

/// The end of the last line of a header block, and the empty line.
constexpr std::string_view block_end = "\r\n\r\n";

}  // namespace

std::string fetch_body(std::size_t count) {
  return R"({"expires":)" + std::to_string(message_lifetime) + R"(,"batch":)" +
         std::to_string(count) + "}";
}

void throw_if_status(const received_message& message, std::string_view call) {
  if (message.status.empty()) return;
  const std::string text = std::string(call) + " got the status " + excerpt_of(message.status);
  if (message.status == "503") throw silent_stream(text + ", no responders");
  const std::string description = " " + excerpt_of(message.description);
  if (message.status == "429")
    throw run_fault("the server's queue for the stream is full; lower --pending or --clients: " +
                    text + description);
  if (message.description.starts_with("Exceeded MaxRequestBatch"))
    throw run_fault("the server limits a fetch; lower --batch: " + text + description);
  throw silent_stream(text + description);
}

std::uint64_t acknowledged_sequence(const received_message& response, client::outcome& result) {
  result.reset(0, {response.subject, response.reply, response.headers, response.payload});
  client::read_publish_ack(result);
  if (result.is_duplicate) throw run_fault("the stream has dropped a new message as a duplicate");
  if (result.status == WIREBIRD_OK) return result.sequence;
  // These two name the cause in the terms of the run's options.
  throw_if_status(response, "a publish");
  api_response(response.payload).throw_if_error("a publish was refused");
  throw run_fault("a wrong acknowledgement: " + excerpt_of(response.payload));
}

publish_calls::publish_calls(const options& settings, message_ledger& ledger,
                             const own_stream& stream, std::uint64_t keys)
    : ledger_(ledger),
      subjects_{stream.publish_subject(), keys},
      headers_(settings.header_block()) {
  if (!settings.jetstream.deduplicates) return;
  headers_ = header_block_of(settings.header_lines + "Nats-Msg-Id: " + stream.name() + "-\r\n");
  id_offset_ = headers_.size() - block_end.size();
}

std::optional<open_call> publish_calls::start(caller& client, std::string_view token,
                                              std::uint32_t) {
  const std::optional<std::uint64_t> id = ledger_.claim(client.number);
  if (!id) return std::nullopt;
  return publish(client, token, *id);
}

open_call publish_calls::publish(caller& client, std::string_view token, std::uint64_t id) {
  if (id_offset_ != 0) headers_.erase(id_offset_).append(std::to_string(id)).append(block_end);
  std::string& out = client.link.begin_request(subjects_.subject_of(id, buffer_), token,
                                               ledger_.payload_size(), headers_);
  ledger_.append_payload(id, out);
  out += "\r\n";
  return {call_kind::publish, id};
}

void publish_calls::check(caller&, const open_call& call, const received_message& response) {
  ledger_.acknowledge(call.id, acknowledged_sequence(response, outcome_));
}

std::optional<open_call> filling_calls::start(caller& client, std::string_view token,
                                              std::uint32_t messages) {
  if (has_overflowed_) return std::nullopt;
  if (!dropped_.empty()) {
    const std::uint64_t id = dropped_.front();
    dropped_.pop_front();
    return publish(client, token, id);
  }
  if (left_ == 0 || (ledger_.size() > 0 && now_ns() >= end_)) return std::nullopt;
  --left_;
  return publish_calls::start(client, token, messages);
}

void filling_calls::check(caller& client, const open_call& call, const received_message& response) {
  if (response.status != "429") return publish_calls::check(client, call, response);
  has_overflowed_ = true;
  ledger_.waive_order(call.id);
  dropped_.push_back(call.id);
}

std::optional<open_call> fetch_calls::start(caller& client, std::string_view token,
                                            std::uint32_t messages) {
  consumer_progress& consumer = consumer_of(client);
  const std::uint32_t count = consumer.unrequested.take(messages);
  if (count == 0) return std::nullopt;
  client.link.request(consumer.fetch_subject, token, fetch_body(count));
  return open_call{call_kind::fetch, 0, count};
}

void fetch_calls::check(caller& client, const open_call&, const received_message& message) {
  throw_if_status(message, "a fetch");
  const auto delivery = client::read_delivery(message.reply);
  if (!delivery)
    throw run_fault("a consumer's message has the reply subject \"" + excerpt_of(message.reply) +
                    '"');
  if (rules_.acknowledges) client.link.acknowledge(message.reply);
  const std::uint64_t sequence = delivery->sequence;
  const bool is_in_order = sequence > std::exchange(client.last_delivered, sequence);
  consumer_progress& consumer = consumer_of(client);
  if (is_in_order && sequence < rules_.first_sequence) return consumer.unrequested.add(1);
  const std::optional<std::uint64_t> id = consumer.check.on_message(sequence, message.payload);
  if (id && (message.subject != rules_.subjects.subject_of(*id, buffer_) ||
             !message.headers.contains(rules_.header_lines)))
    ++faults_.garbled;
  // A duplicate, which the check has counted, is out of order as well.
  if (!is_in_order && !faults_.any()) ++faults_.reordered;
}

}  // namespace wirebird::load

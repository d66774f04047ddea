#include "perf/load/jetstream/calls.hh"

#include "perf/load/jetstream/errors.hh"
#include "perf/load/wire/client_set.hh"
#include "protocol/json_reader.hh"

#include <algorithm>
#include <array>
#include <charconv>

namespace wirebird::load {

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

std::optional<open_call> publish_calls::start(caller& client, std::string_view token,
                                              std::uint32_t) {
  const std::optional<std::uint64_t> id = ledger_.claim(client.number);
  if (!id) return std::nullopt;
  std::string& out =
      client.link.begin_request(subjects_.subject_of(*id, buffer_), token, ledger_.payload_size());
  ledger_.append_payload(*id, out);
  out += "\r\n";
  return open_call{call_kind::publish, *id};
}

void publish_calls::check(caller&, const open_call& call, const received_message& response) {
  throw_if_status(response, "a publish");
  std::uint64_t sequence = 0;
  buffer_.clear();
  const std::array<protocol::json_member, 2> members{{{"stream", &buffer_}, {"seq", &sequence}}};
  // An error has the sequence number 0.
  if (protocol::read_json_object(response.payload, members) && sequence != 0 &&
      buffer_ == stream_name_)
    return ledger_.acknowledge(call.id, sequence);
  api_response(response.payload).throw_if_error("a publish was refused");
  throw run_fault("a wrong acknowledgement: " + excerpt_of(response.payload));
}

std::optional<open_call> fetch_calls::start(caller& client, std::string_view token,
                                            std::uint32_t messages) {
  consumer_progress& consumer = consumer_of(client);
  const std::uint32_t count = consumer.unrequested.take(messages);
  if (count == 0) return std::nullopt;
  client.link.request(consumer.fetch_subject, token,
                      R"({"expires":)" + std::to_string(message_lifetime) + R"(,"batch":)" +
                          std::to_string(count) + "}");
  return open_call{call_kind::fetch, 0, count};
}

void fetch_calls::check(caller& client, const open_call&, const received_message& message) {
  throw_if_status(message, "a fetch");
  const std::optional<std::uint64_t> sequence = stream_sequence_in(message.reply);
  if (!sequence)
    throw run_fault("a consumer's message has the reply subject \"" + excerpt_of(message.reply) +
                    '"');
  if (rules_.acknowledges) client.link.acknowledge(message.reply);
  const bool is_in_order = *sequence > std::exchange(client.last_delivered, *sequence);
  consumer_progress& consumer = consumer_of(client);
  if (is_in_order && *sequence < rules_.first_sequence) return consumer.unrequested.add(1);
  const std::optional<std::uint64_t> id = consumer.check.on_message(*sequence, message.payload);
  if (id && message.subject != rules_.subjects.subject_of(*id, buffer_)) ++faults_.garbled;
  // A duplicate, which the check has counted, is out of order as well.
  if (!is_in_order && !faults_.any()) ++faults_.reordered;
}

std::optional<std::uint64_t> stream_sequence_in(std::string_view reply) {
  // $JS.ACK.STREAM.CONSUMER.DELIVERIES.SEQUENCE and three more. The longer form has a domain and
  // the hash of an account in front of STREAM.
  constexpr std::ptrdiff_t dots_of_short_form = 8;
  const std::ptrdiff_t dots = std::ranges::count(reply, '.');
  if (!reply.starts_with("$JS.ACK.") || dots < dots_of_short_form) return std::nullopt;
  for (int skipped = 0; skipped < (dots == dots_of_short_form ? 5 : 7); ++skipped)
    reply.remove_prefix(reply.find('.') + 1);
  std::uint64_t sequence = 0;
  if (std::from_chars(reply.begin(), reply.end(), sequence).ec != std::errc()) return std::nullopt;
  return sequence;
}

}  // namespace wirebird::load

#include "dataplane/mqtt/mqtt_client.hh"
#include "protocol/batch_item.hh"

namespace wirebird::mqtt {

namespace {

/// The longest will, and a long user token.
constexpr std::size_t connect_bytes_max = 96 * 1024;
/// A longer CONNECT needs spare heap, so clients without a login leave half of it to the others.
constexpr std::size_t small_connect_bytes = 4096;
/// Beyond this, packets stay in the connection, which slows the device down.
constexpr std::size_t deferred_bytes_max = 32 * 1024;

}  // namespace

void packet_reader::parse(const slice& piece, std::string_view& input) {
  const std::size_t payload_max = port_.max_payload();  // only a login changes it, and that pauses
  while (!input.empty() && port_.may_read()) {
    if (client_.has_disconnected()) return input.remove_prefix(input.size());
    if (partial_.empty()) {
      if (!may_begin(input)) return;
      const fixed_header header = read_fixed_header(input, client_.level());
      if (header.size != 0 && header.packet_size() <= input.size()) {
        if (admits(header, payload_max)) take_packet(header, input);
        continue;
      }
    }
    gather(piece, input);
  }
}

inline bool packet_reader::may_begin(std::string_view input) {
  const char first = input.front();
  const packet_type type = type_of(first);
  const bool is_first = client_.awaits_connect();
  if (is_first && first == 'G') {
    client_.reject(
        "MQTT clients over websocket must connect to the Websocket port, not the MQTT port");
  } else if (is_first && type != packet_type::connect) {
    client_.reject("the first packet should be a CONNECT");
  } else if (deferred_ != nullptr &&
             (deferred_->is_last || deferred_->packets.size() >= deferred_bytes_max)) {
    port_.pause();
  } else if (!is_first && type == packet_type::connect) {
    refuse_input([this] {
      client_.reject("received a second CONNECT packet", reason_code::protocol_error);
    });
  } else {
    return type != packet_type::publish || port_.admits_message(input);
  }
  return false;
}

bool packet_reader::admits(const fixed_header& header, std::size_t payload_max) {
  std::size_t limit = filters_bytes_max;
  if (header.type == packet_type::publish) limit = payload_max + client_.subject_limit();
  if (header.type == packet_type::connect) limit = std::min(payload_max, connect_bytes_max);
  if (header.body_size > limit) {
    if (header.type == packet_type::publish) limit = payload_max;
    refuse_input([this, header, limit] { client_.reject_size(header.body_size, limit); });
    return false;
  }
  if (!must_defer(header) || header.body_size == 0) return true;
  const std::size_t bytes = deferred().packets.size() + header.packet_size();
  if (bytes < deferred_bytes_max && worker_.has_spare_heap(bytes)) return true;
  port_.pause();
  return false;
}

/// A long packet waits in the broker's buffers. Others take only as much heap as has arrived.
void packet_reader::gather(const slice& piece, std::string_view& input) {
  fixed_header header;
  if (!partial_.empty()) header = read_fixed_header(partial_, client_.level());
  for (; header.size == 0 && header.error.empty() && !input.empty(); input.remove_prefix(1))
    header = read_fixed_header(partial_ += input.front(), client_.level());
  if (!header.error.empty())
    return refuse_input([this, header] { client_.reject(header.error, header.error_code); });
  if (header.size == 0 || !admits(header, port_.max_payload())) return;
  const bool is_connect = header.type == packet_type::connect;
  if (header.body_size < protocol::batch_item::large_size || is_connect) {
    const std::string_view part = input.substr(0, header.packet_size() - partial_.size());
    if (is_connect && partial_.size() + part.size() > small_connect_bytes &&
        !worker_.has_spare_heap(part.size()))
      return port_.pause_for_memory();
    partial_.append(part);
    input.remove_prefix(part.size());
  } else {
    port_.gather(piece, input, header.body_size, partial_);
  }
  if (partial_.size() < header.packet_size()) return;
  const std::string packet = std::exchange(partial_, {});
  std::string_view whole = packet;
  take_packet(header, whole);
}

inline bool packet_reader::must_wait(const fixed_header& header) const noexcept {
  if (awaits_store_ || client_.answers.is_full()) return true;
  if (gate_ != gate::unretained_messages) return gate_ == gate::closed;
  return header.type != packet_type::publish || publish_flags::of(header.flags).retains;
}

inline bool packet_reader::must_defer(const fixed_header& header) const noexcept {
  using enum packet_type;
  return (deferred_ != nullptr || must_wait(header)) && header.type != puback &&
         header.type != pubrec && header.type != pubcomp;
}

packet_reader::deferred_input& packet_reader::deferred() {
  if (deferred_ == nullptr) deferred_ = std::make_unique<deferred_input>();
  return *deferred_;
}

void packet_reader::refuse_input(continuation refusal) {
  if (deferred_ == nullptr && gate_ == gate::open) return refusal();
  deferred().refusal = std::move(refusal);
  deferred_->is_last = true;
  port_.pause();
}

void packet_reader::take_packet(const fixed_header& header, std::string_view& input) {
  if (worker_.rules.trace) port_.trace_input(describe(input, client_.level()));
  const bool is_deferred = must_defer(header);
  if (header.type == packet_type::pingreq)
    client_.answers.on_ping_read(is_deferred);
  else
    port_.note_activity();
  if (!is_deferred) return client_.process_packet(header, input);
  deferred().packets.append(input.substr(0, header.packet_size()));
  input.remove_prefix(header.packet_size());
  deferred_->is_last = header.type == packet_type::disconnect;
}

void packet_reader::schedule_deferred(duration delay) {
  if (deferred_ == nullptr || std::exchange(deferred_->is_scheduled, true)) return;
  const auto next = [this] { process_deferred(); };
  delay == duration::zero() ? client_.session->soon(next) : client_.session->after(delay, next);
}

void packet_reader::process_deferred() {
  if (port_.is_paused()) client_.resume_reading();
  const std::string packets = std::exchange(deferred_->packets, {});
  std::string_view rest = packets;
  port_.read_kept_input([this, &rest] {
    while (!rest.empty() && port_.may_read()) {
      const fixed_header header = read_fixed_header(rest, client_.level());
      if (must_wait(header) || (header.type == packet_type::publish && !port_.admits_message({})))
        break;
      client_.process_packet(header, rest);
    }
  });
  if (!port_.is_open()) return worker_.counts.input_discarded_bytes.add(rest.size());
  deferred_->packets = rest;
  deferred_->is_scheduled = false;
  // The end of any other pause is reported only to the connection.
  if (!rest.empty() && !port_.may_read()) schedule_deferred(1ms);
  if (!rest.empty()) return;
  if (continuation refusal = std::exchange(deferred_, {})->refusal)
    refuse_input(std::move(refusal));
}

void packet_reader::set_gate(gate next) {
  gate_ = next;
  schedule_deferred();
}

continuation packet_reader::wait_for_store() {
  awaits_store_ = true;
  return client_.session->while_connected([this] {
    awaits_store_ = false;
    schedule_deferred();
  });
}

}  // namespace wirebird::mqtt

// How an MQTT client reads. A packet that depends on an unfinished earlier one is deferred, so
// acknowledgements and PINGREQs behind it do not wait for JetStream.
#include "dataplane/broker/mqtt/mqtt_client.hh"

namespace wirebird::broker {

namespace {

/// The longest will, and a long user token.
constexpr std::size_t mqtt_connect_bytes_max = 96 * 1024;
/// Beyond this, packets stay in the connection, which slows the device down.
constexpr std::size_t mqtt_deferred_bytes_max = 32 * 1024;

bool is_delivery_acknowledgement(mqtt::packet_type type) noexcept {
  using enum mqtt::packet_type;
  return type == puback || type == pubrec || type == pubcomp;
}

}  // namespace

void mqtt_client::parse(const slice& piece, std::string_view& input, instant now) {
  service_.now = last_read_ = now;
  while (!input.empty() && owner_.may_read()) {
    if (has_disconnected()) {
      input.remove_prefix(input.size());
      break;
    }
    if (reader_.is_idle()) {
      if (!may_begin(input.front())) break;
      const mqtt::fixed_header header = mqtt::read_fixed_header(input, version_);
      if (header.size != 0 && header.packet_size() <= input.size()) {
        if (admits(header)) take_packet(header, input);
        continue;
      }
    }
    gather(piece, input);
  }
  service_.state.output.end();
}

bool mqtt_client::may_begin(char first) {
  const mqtt::packet_type type = mqtt::type_of(first);
  if (phase_ == phase::expecting && first == 'G') {
    reject("MQTT clients over websocket must connect to the Websocket port, not the MQTT port");
  } else if (phase_ == phase::expecting && type != mqtt::packet_type::connect) {
    reject("the first packet should be a CONNECT");
  } else if (deferred_ != nullptr &&
             (deferred_->is_last || deferred_->packets.size() >= mqtt_deferred_bytes_max)) {
    owner_.pause(pause_reason::storage);
  } else if (phase_ != phase::expecting && type == mqtt::packet_type::connect) {
    refuse_input(
        [this] { reject("received a second CONNECT packet", mqtt::reason_code::protocol_error); });
  } else {
    return is_within_rate(type);
  }
  return false;
}

bool mqtt_client::is_within_rate(mqtt::packet_type type) {
  return type != mqtt::packet_type::publish || owner_.limiter_ == nullptr ||
         owner_.limiter_->admits_message(service_.now);
}

bool mqtt_client::admits(const mqtt::fixed_header& header) {
  const std::size_t payload_max = owner_.limits().max_payload;
  std::size_t limit = filters_bytes_max;
  if (header.type == mqtt::packet_type::publish) limit = payload_max + subject_limit();
  if (header.type == mqtt::packet_type::connect)
    limit = std::min(payload_max, mqtt_connect_bytes_max);
  if (header.body_size > limit) {
    if (header.type == mqtt::packet_type::publish) limit = payload_max;
    refuse_input([this, header, limit] { reject_size(header.body_size, limit); });
    return false;
  }
  if (!must_defer(header) || header.body_size == 0) return true;
  const std::size_t bytes = deferred().packets.size() + header.packet_size();
  if (bytes < mqtt_deferred_bytes_max && service_.state.heap.may_take(heap_bytes(), bytes))
    return true;
  owner_.pause(pause_reason::storage);
  return false;
}

void mqtt_client::gather(const slice& piece, std::string_view& input) {
  const mqtt::fixed_header header = reader_.read_header(input, version_);
  if (!header.error.empty())
    return refuse_input([this, header] { reject(header.error, header.error_code); });
  if (header.size == 0 || !admits(header)) return;
  const auto progress = reader_.read_body(owner_, header, piece, input, service_.now);
  if (progress == packet_reader::progress::no_memory) owner_.pause_for_memory(service_.now);
  if (progress != packet_reader::progress::whole) return;
  const std::string packet = reader_.take();
  std::string_view whole = packet;
  take_packet(header, whole);
}

bool mqtt_client::must_wait(const mqtt::fixed_header& header) const noexcept {
  if (awaits_store_ || steps_.size() >= steps_max) return true;
  if (gate_ != gate::unretained_messages) return gate_ == gate::closed;
  return header.type != mqtt::packet_type::publish || mqtt::publish_flags::of(header.flags).retains;
}

bool mqtt_client::must_defer(const mqtt::fixed_header& header) const noexcept {
  return (deferred_ != nullptr || must_wait(header)) && !is_delivery_acknowledgement(header.type);
}

mqtt_client::deferred_input& mqtt_client::deferred() {
  if (deferred_ == nullptr) deferred_ = std::make_unique<deferred_input>();
  return *deferred_;
}

void mqtt_client::refuse_input(continuation refusal) {
  if (deferred_ == nullptr && gate_ == gate::open) return refusal();
  deferred().refusal = std::move(refusal);
  deferred_->is_last = true;
  owner_.pause(pause_reason::storage);
}

void mqtt_client::take_packet(const mqtt::fixed_header& header, std::string_view& input) {
  if (service_.state.rules.trace) owner_.trace("<<-", mqtt::describe(input, version_));
  const bool is_ping = header.type == mqtt::packet_type::pingreq;
  if (is_ping)
    ++pings_.read;
  else
    owner_.last_input_ = service_.now;
  if (!must_defer(header)) return process_packet(header, input);
  deferred().packets.append(input.substr(0, header.packet_size()));
  input.remove_prefix(header.packet_size());
  deferred_->is_last = header.type == mqtt::packet_type::disconnect;
  if (is_ping) watch_pings();
}

void mqtt_client::schedule_deferred(duration delay) {
  if (deferred_ == nullptr || std::exchange(deferred_->is_scheduled, true)) return;
  const auto next = session_->while_connected([this] { process_deferred(); });
  if (delay == duration::zero()) return service_.soon(next);
  service_.after(delay, next);
}

void mqtt_client::process_deferred() {
  if (owner_.is_paused_for(pause_reason::storage)) resume_reading();
  const session_traffic before = owner_.traffic_;
  const std::string packets = std::exchange(deferred_->packets, {});
  std::string_view rest = packets;
  while (!rest.empty() && owner_.may_read()) {
    const mqtt::fixed_header header = mqtt::read_fixed_header(rest, version_);
    if (must_wait(header) || !is_within_rate(header.type)) break;
    process_packet(header, rest);
  }
  service_.state.output.end();
  service_.state.peers.release();
  owner_.count_input_since(before, service_.now);
  if (!owner_.is_open()) return service_.state.counts.input_discarded_bytes.add(rest.size());
  deferred_->packets = rest;
  deferred_->is_scheduled = false;
  // The end of any other pause is reported only to the connection.
  if (!rest.empty() && !owner_.may_read()) schedule_deferred(1ms);
  if (!rest.empty()) return;
  if (continuation refusal = std::exchange(deferred_, {})->refusal)
    refuse_input(std::move(refusal));
}

void mqtt_client::set_gate(gate next) {
  gate_ = next;
  schedule_deferred();
}

continuation mqtt_client::wait_for_store() {
  awaits_store_ = true;
  return session_->while_connected([this] {
    awaits_store_ = false;
    schedule_deferred();
  });
}

void mqtt_client::resume_reading() {
  last_read_ = service_.now;
  owner_.resume(pause_reason::storage, service_.now);
}

}  // namespace wirebird::broker

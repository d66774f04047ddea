#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

response_handler answer_queue::await(bool is_acknowledged) {
  if (!is_acknowledged && (steps_.empty() || steps_.back().next)) add({});
  ++steps_.back().requests;
  return client_.session->before_successor([this, is_acknowledged, session = client_.session.get(),
                                            own = &steps_.back()](const api_response& response) {
    if (session->client() == nullptr) return;
    if (response.failed() && is_acknowledged) {
      if (!session->fail_unless_ended("store a message", response)) return;
    } else if (response.failed() && !std::exchange(own->has_failed, true)) {
      client_.report("store a retained message", response);
    } else if (response.failed()) {
      worker_.counts.mqtt_storage_errors.add();
    }
    --own->requests;
    run();
  });
}

void answer_queue::run() {
  while (!steps_.empty() && steps_.front().requests == 0 && port_.is_open()) {
    const continuation next = std::move(steps_.front().next);
    steps_.pop_front();
    if (next) next();
  }
  // Resuming at half of the limit avoids a pause after each packet.
  if (steps_.size() <= steps_max / 2) client_.reader.schedule_deferred();
}

void answer_queue::run_alone(continuation next) {
  client_.reader.set_gate(gate::closed);
  add(std::move(next));
  run();
}

void answer_queue::begin_answer(gate next) {
  steps_.push_front({[this] { client_.subscriber.send_withheld(); }, 1});
  client_.reader.set_gate(next);
}

void answer_queue::end_answer() {
  steps_.front().requests = 0;
  run();
}

void answer_queue::on_ping_read(bool is_deferred) {
  ++pings_read_;
  if (is_deferred) watch_pings();
}

void answer_queue::answer_ping() {
  steps_.push_back({[this, number = ++pings_processed_] { answer_pings_up_to(number); }, 1});
  client_.session->when_saved([this, own = &steps_.back()] {
    own->requests = 0;
    run();
  });
  watch_pings();
}

void answer_queue::answer_pings_up_to(std::uint32_t number) {
  for (; static_cast<std::int32_t>(number - pings_answered_) > 0; ++pings_answered_)
    client_.send(pingresp_packet);
}

void answer_queue::watch_pings() {
  // After this time PINGRESP overtakes earlier answers, so that a client does not take slow storage
  // for a dead connection.
  constexpr duration ping_delay_max = 250ms;
  if (pings_answered_ == pings_read_ || std::exchange(watches_pings_, true)) return;
  client_.session->after(ping_delay_max, [this, number = pings_read_] {
    watches_pings_ = false;
    answer_pings_up_to(number);
    watch_pings();
  });
}

}  // namespace wirebird::mqtt

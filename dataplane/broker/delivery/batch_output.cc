#include "dataplane/broker/delivery/batch_output.hh"

namespace wirebird::broker {
namespace {

/// Compares what an open outlet or an open record depends on.
bool is_same_publisher(const publisher_ref& one, const publisher_ref& other) noexcept {
  return one.here == other.here && one.account == other.account && one.link == other.link &&
         one.remote == other.remote && one.at_peer == other.at_peer && one.worker == other.worker &&
         one.pace_flags == other.pace_flags && one.is_imported == other.is_imported &&
         one.does_not_wait == other.does_not_wait;
}

}  // namespace

[[gnu::noinline]] void batch_output::join(const publication& message, bool is_bulk, instant now) {
  open_batch& batch = batch_;
  instant received = message.received;
  if (is_open_) {
    if (batch.is_bulk == is_bulk && is_same_publisher(batch.from, message.from)) return;
    end();
  } else if (!batch.opened.empty()) {  // see end_record()
    if (is_anonymous(message.from, is_bulk) && message.from.account == batch.from.account &&
        message.from.is_busy == batch.from.is_busy)
      received = std::min(received, batch.received);
    else
      end();
  }
  is_open_ = true;
  batch.from = message.from;
  batch.received = received;
  batch.now = now;
  batch.is_bulk = is_bulk;
}

[[gnu::noinline]] void batch_output::end_requests() {
  subscriber* next = std::exchange(batch_.asked, nullptr);
  while (next != nullptr) next = next->end_requests();
}

[[gnu::noinline, gnu::flatten]] void batch_output::end() {
  open_batch& batch = batch_;
  if (batch.asked != nullptr) end_requests();
  ++number_;
  is_open_ = false;
  for (subscriber* const each : batch.opened) {
    each->close_outlet();
    each->after_messages(batch);
  }
  batch.opened.clear();
  batch.has_links = batch.from.is_busy = false;
  workers_.close_outlets();
}

}  // namespace wirebird::broker

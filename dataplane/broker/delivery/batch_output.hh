#pragma once

#include "dataplane/broker/delivery/client_delivery.hh"
#include "dataplane/broker/delivery/lane_delivery.hh"
#include "dataplane/broker/delivery/link_delivery.hh"

#include <cstdint>

namespace wirebird::broker {

/// Everything that a worker writes messages to, and the batch that it is writing.
///
/// A batch is a sequence of items of one publisher in one account, usually the whole messages of
/// one read. The outlets of clients, links and lanes stay open during the batch. Code that
/// publishes must call end() before it returns to the event loop or handles another operation.
class batch_output {
 public:
  batch_output(const delivery_collaborators& with, const link_interest& linked,
               worker_links& workers) noexcept
      : clients(with),
        links(with, linked),
        lanes(with.messages, with.counts, workers),
        batch_(with.batch),
        workers_(workers) {}

  void assert_may_publish() const noexcept { batch_.guard.assert_may_publish(); }
  /// Makes the message part of the open batch, or else begins a new one. Deliveries require this.
  void enter(publication& message, instant now) {
    assert_may_publish();
    if (message.batch == number_) [[likely]]
      return;
    join(message, false, now);
    message.batch = number_;
  }
  /// The same for a wide fan-out, whose output may wait for more before it is flushed.
  void enter_as_bulk(const publication& message, instant now) { join(message, true, now); }
  /// Closes all outlets.
  void end();
  /// Ends the batch of a lane's record, but leaves the outlets of clients open if they do not
  /// depend on its publisher. So many thin batches open a subscriber's outlet only once. end() must
  /// still follow.
  void end_record() {
    if (batch_.has_links || !is_anonymous(batch_.from, batch_.is_bulk)) return end();
    if (batch_.asked != nullptr) end_requests();
    ++number_;
    is_open_ = false;
    workers_.close_outlets();
  }
  /// Changes at the end of each batch. No connection or configuration changes within a batch.
  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }

  client_delivery clients;
  link_delivery links;
  lane_delivery lanes;

 private:
  /// Whether clients neither check the publisher for `echo` nor report their pace to it.
  [[nodiscard]] static bool is_anonymous(const publisher_ref& from, bool is_bulk) noexcept {
    return from.here == nullptr && !from.is_watched() && !is_bulk;
  }
  void join(const publication&, bool is_bulk, instant now);
  void end_requests();

  open_batch& batch_;
  worker_links& workers_;
  std::uint64_t number_ = 1;
  bool is_open_ = false;
};

}  // namespace wirebird::broker

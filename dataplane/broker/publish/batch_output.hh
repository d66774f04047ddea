#pragma once

#include "dataplane/broker/publish/client_delivery.hh"
#include "dataplane/broker/publish/lane_delivery.hh"
#include "dataplane/broker/publish/link_delivery.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// Everything that a worker writes messages to, and the batch that it is writing.
///
/// A batch is a sequence of items of one publisher in one account, usually the whole messages of
/// one read. The outlets of clients, links and lanes stay open during the batch. Code that
/// publishes must call end() before it returns to the event loop or handles another operation.
class batch_output {
 public:
  batch_output(flow_state& flow, const link_interest& linked, worker_links& workers) noexcept
      : clients(flow), links(flow, linked), lanes(flow, workers), flow_(flow), workers_(workers) {}

  /// Makes the message part of the open batch, or else begins a new one. Deliveries require this.
  void enter(publication& message, instant now) {
    if (message.batch == number_) [[likely]]
      return;
    join(message, false, now);
    message.batch = number_;
  }
  /// The same for a wide fan-out, whose output may wait for more before it is flushed.
  void enter_as_bulk(const publication& message, instant now) { join(message, true, now); }
  /// Closes all outlets.
  void end();
  /// Changes at the end of each batch. No connection or configuration changes within a batch.
  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }

  client_delivery clients;
  link_delivery links;
  lane_delivery lanes;

 private:
  void join(const publication&, bool is_bulk, instant now);

  flow_state& flow_;
  worker_links& workers_;
  std::uint64_t number_ = 1;
  bool is_open_ = false;
};

}  // namespace wirebird::broker

#pragma once

#include "dataplane/broker/connection/back_pressure/report_filter.hh"
#include "dataplane/broker/connection/back_pressure/waiting_publishers.hh"

#include <cstdint>
#include <map>

namespace wirebird::broker {

class leaf_mask;
class subscriber;

/// Reports to the publishers at the peer of one connection how this server's subscribers keep up,
/// with WAIT, GO and PACE. The connection itself never waits for a subscriber.
class inbound_pacing {
 public:
  explicit inbound_pacing(subscriber& link, leaf_mask* mask = nullptr) noexcept
      : link_(link), mask_(mask) {}

  void stop_publisher(std::uint64_t at_peer, const laggard&, instant now);
  void show_pace(std::uint64_t at_peer, std::uint64_t subscriber_id, std::uint64_t rate,
                 instant now);
  void on_closed() noexcept { waits_.clear(); }

  [[nodiscard]] std::uint64_t waits_sent() const noexcept { return waits_sent_; }

 private:
  /// Stands in line for all publishers at the peer that wait for one subscriber.
  class forwarded_wait final : public subscriber_wait {
   public:
    explicit forwarded_wait(inbound_pacing& owner) noexcept : owner_(owner) {}
    void resume(instant /*now*/) override { owner_.release(waits_for.subscriber); }

   private:
    inbound_pacing& owner_;
  };

  void release(std::uint64_t subscriber_id);
  [[nodiscard]] std::uint64_t shown_id(std::uint64_t subscriber_id) const noexcept;

  subscriber& link_;
  leaf_mask* mask_;  ///< null unless the link is a leaf connection
  report_filter reports_;
  std::map<std::uint64_t, forwarded_wait> waits_;  ///< by subscriber
  std::uint64_t waits_sent_ = 0;
};

}  // namespace wirebird::broker

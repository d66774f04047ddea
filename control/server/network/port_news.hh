#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/counter_visitor.hh"
#include "dataplane/base/time.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The counters of a port at one moment: sums over its workers, since start.
class port_reading final : public counter_visitor {
 public:
  /// Counters of frames that were lost on the way in or out.
  static constexpr std::array<const char*, 8> losses{"missed",          "no_frame",
                                                     "receive_errors",  "received_too_long",
                                                     "send_errors",     "send_invalid_length",
                                                     "steered_dropped", "received_dropped"};

  void on_counter(const char* room, const char* name, const counter&) override;

  std::array<std::uint64_t, losses.size()> lost{};
  std::uint64_t conflicts = 0;          ///< times that another host claimed our address
  mac_address claimant;                 ///< that claimed it last
  ip_address claimed;                   ///< which one
  std::uint64_t partial_checksums = 0;  ///< segments of a peer that does not compute TCP's checksum
  std::uint64_t hash_mismatches = 0;    ///< SYNs that the NIC hashed differently than we do
  std::uint64_t without_route = 0;      ///< packets that had no route to their destination
};

/// Decides which changes of a port's counters the operator should see: a new fault at once, a
/// continuing one once a minute, a wrong setting once. Main thread.
class port_news {
 public:
  static constexpr duration interval = std::chrono::minutes(1);

  /// `device`: as the log names it. `no_route_cause`: as cause_of_missing_route() returns it.
  port_news(std::string device, std::string no_route_cause)
      : device_(std::move(device)), no_route_cause_(std::move(no_route_cause)) {}

  /// returns: warnings, one line each.
  [[nodiscard]] std::vector<std::string> tell(const port_reading&, instant now);

 private:
  /// One kind of fault that may continue.
  struct topic {
    /// returns: whether the count has grown and a line about it is due.
    [[nodiscard]] bool is_due(std::uint64_t count, instant now) noexcept;
    std::uint64_t told = 0;
    instant next_at = instant::min();
  };

  [[nodiscard]] std::string text_of_losses(const port_reading&);

  std::string device_;
  std::string no_route_cause_;
  topic losses_;
  topic conflicts_;
  bool checksums_told_ = false;
  bool hashes_reported_ = false;
  bool no_route_reported_ = false;
  std::array<std::uint64_t, port_reading::losses.size()> lost_before_{};
};

}  // namespace wirebird::agent

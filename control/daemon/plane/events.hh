#pragma once

#include "protocol/plane/memory_layout.hh"
#include "protocol/plane/messages.hh"

#include <concepts>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace wirebird::control {

/// An event that wirebird reported over the link.
struct plane_event {
  protocol::plane::message_type what{};
  std::uint64_t number = 0;  ///< counts events of this control, from 1
  std::int64_t time_ns = 0;  ///< of the monotonic clock
  std::uint64_t client = 0;  ///< connection id; 0: the event is about no client
  std::uint64_t lost = 0;    ///< of a resync: how many events are known to be missing
  std::uint64_t port = 0;    ///< of the client
  std::string address{};     ///< of the client
  std::string text{};        ///< the reason, or what changed
  std::string name{};        ///< of a connection that stalls publishers
  std::uint64_t stalled_ms = 0;

  template <std::derived_from<protocol::plane::client_event> Event>
  [[nodiscard]] static plane_event of(const Event& event) {
    return about_client(Event::type, event);
  }
  [[nodiscard]] static plane_event of(const protocol::plane::resync&);
  [[nodiscard]] static plane_event of(const protocol::plane::configured&);
  [[nodiscard]] static plane_event of(const protocol::plane::publishers_stalled&);

 private:
  [[nodiscard]] static plane_event about_client(protocol::plane::message_type,
                                                const protocol::plane::client_event&);
};

/// A client that has come or gone, or whose login has failed; see plane::account_client.
struct client_report : protocol::plane::connection_row {
  std::string token;
  std::uint64_t number = 0;
  bool was_announced = false;
};

/// The latest events. On the loop.
class event_list {
 public:
  void add(plane_event);
  /// returns: the latest events, oldest first.
  [[nodiscard]] std::vector<plane_event> kept() const { return {kept_.begin(), kept_.end()}; }
  /// returns: the latest events about slow consumers, stalls and abnormal closes, oldest first.
  [[nodiscard]] std::vector<plane_event> abnormal() const {
    return {abnormal_.begin(), abnormal_.end()};
  }
  /// returns: the latest event of each connection that stalls publishers at this time.
  [[nodiscard]] std::vector<plane_event> stalls(std::int64_t now_ns) const;
  /// returns: how many events were added since the start.
  [[nodiscard]] std::uint64_t total() const noexcept { return total_; }
  /// returns: how many events are known to be missing.
  [[nodiscard]] std::uint64_t lost() const noexcept { return lost_; }

  /// At most event_text_bytes_max each.
  static constexpr std::size_t kept_max = 1024;

 private:
  void keep_if_abnormal(const plane_event&);

  std::deque<plane_event> kept_;
  std::deque<plane_event> abnormal_;  ///< a bounded number for each type and reason of a close
  std::deque<plane_event> stalls_;    ///< kept apart, so that other events cannot displace them
  std::uint64_t total_ = 0;
  std::uint64_t lost_ = 0;
};

}  // namespace wirebird::control

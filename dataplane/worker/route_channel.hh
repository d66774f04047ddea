#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/broker/broker.hh"
#include "dataplane/crossing/byte_ring.hh"
#include "dataplane/stream/dialer.hh"
#include "dataplane/worker/tls_stages.hh"
#include "protocol/plane/packet.hh"

#include <atomic>
#include <concepts>
#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

namespace wirebird::proxy {
class tunnel_stage;
}
namespace wirebird::websocket {
class dial_stage;
}

namespace wirebird::worker {

/// Two rings with packets of protocol/plane/route_messages.hh: orders to one worker about its
/// links, and its events about them. Neither thread waits for the other.
class route_channel final : public broker::route_sink {
 public:
  route_channel();
  ~route_channel();
  route_channel(const route_channel&) = delete;
  route_channel& operator=(const route_channel&) = delete;

  // The main thread's side.
  /// returns: false if there is no room. It does not wake the worker.
  [[nodiscard]] bool give(std::string_view packet) noexcept;
  /// Readable when events wait; for poll().
  [[nodiscard]] int descriptor() const noexcept { return bell_.get(); }
  /// Calls `user(packet)` for each waiting event.
  template <std::invocable<const protocol::plane::message_view&> User>
  void take_events(User&& user) {
    silence_bell();
    for (byte_view record = events_.front(); !record.empty(); record = events_.front()) {
      const std::string_view text = as_text(record);
      if (const auto packet = protocol::plane::message_view::parse({text.data(), text.size()}))
        user(*packet);
      events_.pop();
    }
    events_.acknowledge();
  }
  /// More events wait in the worker, which has to be woken after take_events().
  [[nodiscard]] bool has_backlog() const noexcept { return backlog_bytes_ > 0; }

  /// Until then, routes that peers open get INFO only after their login; see
  /// broker::route_session. It takes effect before the commands that are given afterwards.
  void withhold_greetings(instant until) noexcept { withholds_until_ = until; }

  /// Dials leaf connections over WebSocket; outlives this object. At start.
  void upgrade_by(websocket::dial_stage& stage) noexcept { upgrades_ = &stage; }
  /// The same for leaf connections through an HTTP proxy.
  void tunnel_by(proxy::tunnel_stage& stage) noexcept { tunnels_ = &stage; }

  // The worker's side.
  /// Call it between iterations; without an order it costs a comparison. `dialer`: null if the
  /// worker's transport cannot open connections.
  void obey(broker::broker&, stream::dialer*, tls_stages&, instant now);
  [[nodiscard]] bool on_route_opened(const broker::route_identity&) noexcept override;
  [[nodiscard]] bool on_route_info(const broker::route_identity&,
                                   std::string_view json) noexcept override;
  [[nodiscard]] bool on_route_connect(const broker::route_identity&,
                                      std::string_view json) noexcept override;
  void on_route_confirmed(const broker::route_identity&) noexcept override;
  void on_route_closed(const broker::route_identity&, std::string_view reason) noexcept override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason) noexcept override;
  [[nodiscard]] bool withholds_greetings(instant now) const noexcept override {
    return now < withholds_until_.load();
  }

 private:
  void silence_bell() noexcept;
  /// returns: false, and drops the event, if too much waits.
  [[nodiscard]] bool push(std::string packet) noexcept;
  void push_always(std::string packet) noexcept;
  void push_backlog() noexcept;

  crossing::byte_ring orders_;
  crossing::byte_ring events_;
  std::deque<std::string> backlog_;  ///< events without room in the ring, in order
  std::atomic<std::size_t> backlog_bytes_{0};
  std::atomic<instant> withholds_until_{instant::min()};
  websocket::dial_stage* upgrades_ = nullptr;
  proxy::tunnel_stage* tunnels_ = nullptr;
  owned_descriptor bell_;
};

}  // namespace wirebird::worker

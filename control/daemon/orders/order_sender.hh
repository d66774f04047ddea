#pragma once

#include "control/daemon/plane/link.hh"
#include "protocol/plane/messages.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

enum class order_result {
  accepted,
  refused,
  unsupported,  ///< this wirebird is older than the order
  no_answer     ///< in time
};

/// Sends orders to wirebird and passes each answer to the sender of the order. On the loop.
class order_sender {
 public:
  /// `text`: what wirebird says about the result; valid during the call.
  using callback = std::function<void(order_result, std::string_view text)>;

  /// `to` outlives this.
  order_sender(boost::asio::io_context& loop, link& to) : loop_(loop), link_(to) {}

  /// Calls `done` once, later. `order`: a message of protocol/plane/messages.hh.
  template <typename Order>
  void send(const Order& order, callback done) {
    constexpr bool is_reload = std::is_same_v<Order, protocol::plane::reload>;
    link_.post(protocol::plane::encode(order, open(std::move(done), is_reload)));
  }

  void on_answer(std::uint32_t id, bool is_accepted, std::string_view text);
  void on_unsupported(std::uint32_t id);

 private:
  struct open_order {
    callback done;
    boost::asio::steady_timer deadline;
  };
  /// returns: the id of the order.
  [[nodiscard]] std::uint32_t open(callback done, bool is_reload);
  void finish(std::uint32_t id, order_result, std::string_view text);

  boost::asio::io_context& loop_;
  link& link_;
  std::uint32_t last_id_ = 0;
  std::map<std::uint32_t, open_order> open_;  ///< by id
};

}  // namespace wirebird::control

#pragma once

#include "control/daemon/monitor/http/http_server.hh"
#include "control/daemon/orders/order_request.hh"
#include "control/daemon/orders/order_sender.hh"
#include "control/daemon/plane/memory_view.hh"
#include "control/daemon/plane/refresher.hh"

#include <cstdint>

namespace wirebird::control {

/// Carries out the orders of operators and answers their HTTP requests. On the loop.
class operator_orders {
 public:
  /// The arguments outlive this.
  operator_orders(order_sender& sender, refresher& figures, const memory_view& memory)
      : sender_(sender), refresher_(figures), memory_(memory) {}

  /// requires: names_order(request.target).
  void on_request(const request&, http_server::respond);

 private:
  /// Answers when the connection is closed, or when wirebird has begun to close it.
  void close_client(std::uint64_t client, http_server::respond);
  void start_capture(const capture_order&, http_server::respond);
  [[nodiscard]] bool has_client(std::uint64_t client) const;

  order_sender& sender_;
  refresher& refresher_;
  const memory_view& memory_;
};

}  // namespace wirebird::control

#pragma once

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/http/request.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace wirebird::control {

// Orders of operators: HTTP POST requests on `control_socket`.

/// POST /connz/close?cid=N
struct close_order {
  std::uint64_t client = 0;
};
/// POST /capture?address=A&port=P&frames=N&seconds=S. A parameter that is missing is zero or empty.
struct capture_order {
  std::string address;
  std::uint16_t port = 0;
  std::uint64_t frames = 0;
  std::uint64_t seconds = 0;
};
/// POST /lameduck does what SIGUSR2 does.
struct lame_duck_order {};
/// POST /reload does what SIGHUP does.
struct reload_order {};
/// An order, or the page that refuses the request.
using operator_order =
    std::variant<page, close_order, capture_order, lame_duck_order, reload_order>;

/// returns: whether the path of `target` is one of the four above.
[[nodiscard]] bool names_order(std::string_view target) noexcept;
/// requires: names_order(request.target).
[[nodiscard]] operator_order read_order(const request&);

}  // namespace wirebird::control

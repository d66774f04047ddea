#pragma once

#include <string>
#include <string_view>

namespace wirebird::control {

/// The listener that a request came through.
enum class listener_kind {
  relay,     ///< wirebird's monitoring port; a PROXY line names the client
  network,   ///< control's own TCP address
  operators  ///< `control_socket`, the only one that accepts orders
};

enum class login_state {
  not_required,
  accepted,
  missing,
  refused,    ///< the login is wrong
  throttled,  ///< the login was not checked, because the address has failed too often
};

/// The parts of a request that answers depend on. The view is valid during the call.
struct request {
  std::string_view target;  ///< path and query
  bool is_post = false;
  listener_kind through = listener_kind::relay;
  std::string_view address{};  ///< of the client; empty on `control_socket`
  login_state login = login_state::not_required;
};

}  // namespace wirebird::control

#pragma once

#include "control/daemon/gateway/limits.hh"
#include "control/daemon/gateway/routing.hh"

#include <cstddef>
#include <memory>
#include <string_view>

namespace wirebird::control {
class requester;
}

namespace wirebird::control::gateway {

class backend_pool;
class client;

/// One request on its way to a service, and the response on its way back. The client owns it, and
/// cancels it by destroying it, but never while the call is calling the client.
class call {
 public:
  virtual ~call() = default;
  /// The client has taken a piece of the response that was not the last one.
  virtual void on_sent() {}
  virtual void on_sweep(clock::time_point) {}
  /// The memory of its buffers, but for those of fixed size.
  [[nodiscard]] virtual std::size_t held_bytes() const { return 0; }
};

// Each of these sends the client's request. returns: null after a refusal to the client.
[[nodiscard]] std::unique_ptr<call> call_subject(client&, const service_path&, requester&,
                                                 std::string_view subject);
[[nodiscard]] std::unique_ptr<call> call_http(client&, const service_path&, backend_pool&,
                                              const http_addresses&);

}  // namespace wirebird::control::gateway

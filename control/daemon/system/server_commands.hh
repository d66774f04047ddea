#pragma once

#include "control/daemon/orders/order_sender.hh"
#include "control/daemon/plane/snapshot.hh"
#include "control/daemon/system/message_context.hh"
#include "control/daemon/system/request_options.hh"
#include "control/daemon/system/server_text.hh"
#include "control/daemon/system/system_access.hh"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// The requests of the system account that change this server: KICK, LDM and RELOAD. They name the
/// server by its id, so that no request reaches the whole cluster. On the loop.
class server_commands {
 public:
  /// Gets the answer, which is empty if the request's filters exclude this server.
  using responder = std::function<void(const std::string& answer)>;

  /// The references outlive this object.
  server_commands(std::string_view server_id, order_sender&, snapshot_source, message_context&);

  [[nodiscard]] std::vector<std::string> subjects() const;
  [[nodiscard]] bool serves(std::string_view subject) const noexcept;
  /// Calls `respond` once, later. requires: serves(subject).
  void run(std::string_view subject, std::string_view body, responder respond);

 private:
  enum class command : std::uint8_t { kick, ask_to_leave, reload };

  [[nodiscard]] std::optional<command> command_of(std::string_view subject) const noexcept;
  void start(command, std::uint64_t client, const snapshot&, responder);
  void answer(std::optional<request_error>, responder);

  std::string prefix_;
  order_sender& orders_;
  snapshot_source snapshots_;
  message_context& context_;
};

}  // namespace wirebird::control

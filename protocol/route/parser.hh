#pragma once

#include "protocol/line_parser.hh"
#include "protocol/route/arguments.hh"
#include "protocol/route/flow.hh"
#include "protocol/route/ops.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::protocol {

/// What one call of `route_parser::next` found.
enum class route_event : std::uint8_t {
  need_more,         ///< the input is used up; call again with the bytes that follow
  need_line_buffer,  ///< a control line continues beyond this input: lend a buffer, then call again
  connect,           ///< json(): route_connect
  info,              ///< json(): route_info
  subscribe,         ///< subscribe()
  unsubscribe,       ///< unsubscribe()
  message,           ///< message(); payload events follow, also for size 0
  payload,           ///< payload(), payload_complete(); pieces come in order, headers first
  ping,
  pong,
  ok,
  account,  ///< A+ and A-, which say nothing on a route
  flow,     ///< flow()
  err,      ///< err(); the peer closes the connection
  error,    ///< error(); final: the parser refuses everything after it
};

/// What another server sends, byte by byte: one parser per link, on its worker.
///
/// Works as `parser` does: in place, over pieces of any size, stopping behind each event, so a
/// route can be paused at any byte. Differences: lines are as long as route_limits say, and errors
/// in arguments close the route without a line. A client's operations (PUB, SUB, MSG) are unknown
/// here.
class route_parser : public line_parser {
 public:
  /// `limits` outlives the parser.
  explicit route_parser(const limits& limits = route_limits) noexcept;

  /// Takes at most one event from the front of `input` and advances `input` past it.
  [[nodiscard]] route_event next(std::string_view& input) noexcept;

  /// The connection is a leaf connection: no line names an account, and RS+, RS- and RMSG are
  /// malformed.
  void expect_leaf() noexcept { is_leaf_ = true; }
  [[nodiscard]] bool is_leaf() const noexcept { return is_leaf_; }
  /// Both ends have offered FLOW, which is an unknown operation otherwise.
  void expect_flow() noexcept { has_flow_ = true; }
  /// The peer has announced `lnocu`: its LS- begins with the origin. The line does not show that.
  void expect_unsubscribe_origins() noexcept { has_unsubscribe_origins_ = true; }
  [[nodiscard]] bool has_unsubscribe_origins() const noexcept { return has_unsubscribe_origins_; }

  // What the last event carried; valid until the next call of next().
  [[nodiscard]] std::string_view json() const noexcept { return arguments(); }
  [[nodiscard]] const route_subscribe_op& subscribe() const noexcept {
    return operation_.subscribe;
  }
  [[nodiscard]] const route_unsubscribe_op& unsubscribe() const noexcept {
    return operation_.unsubscribe;
  }
  [[nodiscard]] const route_message_op& message() const noexcept { return operation_.message; }
  [[nodiscard]] const flow_op& flow() const noexcept { return operation_.flow; }
  [[nodiscard]] const err_op& err() const noexcept { return operation_.err; }

 private:
  /// The operation of the last event; one at a time.
  union operation {
    operation() noexcept : err() {}
    route_subscribe_op subscribe;
    route_unsubscribe_op unsubscribe;
    route_message_op message;
    flow_op flow;
    err_op err;
  };

  [[nodiscard]] route_event on_line(verb name, std::string_view arguments) noexcept;
  [[nodiscard]] route_event on_subscribe(verb name, std::string_view arguments) noexcept;
  [[nodiscard]] route_event on_message(verb name, std::string_view arguments) noexcept;
  [[nodiscard]] route_event refuse_arguments() noexcept;
  [[nodiscard]] line_front front_of(bool has_origin) const noexcept;

  operation operation_;
  bool has_unsubscribe_origins_ = false;
  bool is_leaf_ = false;
  bool has_flow_ = false;
};

}  // namespace wirebird::protocol

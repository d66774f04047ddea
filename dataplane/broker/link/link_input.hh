#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/input/gathering_parser.hh"
#include "dataplane/broker/options.hh"
#include "protocol/limits.hh"
#include "protocol/route/parser.hh"

#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

class link_session;
struct account_state;
struct publication;

/// Turns the received bytes of one link into operations of its session. Lives in the session.
class link_input {
 public:
  /// `limits` outlives this.
  explicit link_input(const protocol::limits& limits) noexcept
      : batch_limits_{control_line_bytes_max, limits.max_payload}, input_(limits) {}

  /// Reads up to the end of the input, or until the session stops reading. `piece`: the memory in
  /// which the input lies.
  void parse(link_session&, const slice& piece, std::string_view& input, instant now);
  /// requires: the parser is between two operations and has no line buffer, or `limits` has the
  /// same max_control_line. `limits` outlives this.
  void set_limits(const protocol::limits& limits) noexcept {
    batch_limits_.max_payload = limits.max_payload;
    input_.parser().set_limits(limits);
  }
  [[nodiscard]] protocol::route_parser& parser() noexcept { return input_.parser(); }
  [[nodiscard]] const protocol::route_parser& parser() const noexcept { return input_.parser(); }
  /// Frees the memory of unfinished input. requires: the session is closed, and not within parse().
  void release(publisher& owner) noexcept {
    release_long_line(owner);
    input_.release(owner);
  }

 private:
  friend class invariant_checks;

  /// A message that the arena cannot hold. If it is a server's reply, an error replaces it.
  struct oversized_message {
    std::string subject;
    std::size_t header_bytes = 0;
    std::string front;  ///< of its headers and payload
  };

  /// Publishes the messages at the front that lie whole in this input, as far as they have one
  /// account and one origin.
  /// returns: whether there was one. If not, the parser must read.
  [[nodiscard]] bool take_batch(link_session&, std::string_view& input, instant now);
  /// Publishes the messages of the item at `line` until the link has to stop. returns: the position
  /// behind the last one.
  [[nodiscard]] static const char* take_item(link_session&, publication&, std::string_view queues,
                                             const char* line, instant now);
  /// returns: whether to continue with this input.
  [[nodiscard]] bool take_event(link_session&, protocol::route_event, instant now);
  /// Makes room if the input continues a line that names very many queue groups. returns: false if
  /// the link has to wait for memory.
  [[nodiscard]] bool extend_line(link_session&, std::string_view input, instant now);
  void release_long_line(publisher& owner) noexcept;
  void begin_message(link_session&, instant now);
  void skip_payload(link_session&, instant now);
  [[nodiscard]] bool gather(link_session&, const slice& piece, std::string_view& input,
                            instant now);

  protocol::limits batch_limits_;     ///< of messages that are read in place
  std::string queues_;                ///< of the message that arrives in pieces
  account_state* account_ = nullptr;  ///< of that message
  std::unique_ptr<oversized_message> oversized_;
  gathering_parser<protocol::route_parser> input_;
  std::unique_ptr<char[]> long_line_;
};

}  // namespace wirebird::broker

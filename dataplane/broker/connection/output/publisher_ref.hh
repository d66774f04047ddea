#pragma once

#include "protocol/route/flow.hh"

#include <cstdint>

namespace wirebird::broker {

class message_trace;
class publisher;
struct account_state;
struct link_source;

/// Names a publisher on any worker.
struct publisher_address {
  std::uint64_t connection = 0;  ///< 0: none
  std::uint64_t at_peer = 0;     ///< see publisher_ref
  unsigned worker = 0;
};

/// The publisher of a message, as the subscribers of the message need it.
struct publisher_ref {
  /// The publisher wants to know how fast its subscribers are.
  [[nodiscard]] bool is_watched() const noexcept { return pace_flags != 0; }
  /// returns: the level of a backlog from which the publisher waits; 0 if that is unknown.
  [[nodiscard]] unsigned level() const noexcept {
    return static_cast<unsigned>((pace_flags & protocol::flow_level_mask) >>
                                 protocol::flow_level_shift);
  }

  publisher* here = nullptr;          ///< null: it is gone, or on another worker
  account_state* account = nullptr;   ///< that the message is in
  message_trace* trace = nullptr;     ///< null: the message is not traced
  const link_source* link = nullptr;  ///< that it came from; null: a client
  std::uint64_t at_peer = 0;          ///< a route's name for the client behind it; 0: none
  std::uint64_t remote = 0;           ///< id of a publisher on another worker; 0: none...
  std::uint8_t worker = 0;            ///< ...and the number of that worker
  std::uint8_t pace_flags = 0;        ///< those of flow_pace_mask, as in FLOW FROM
  bool is_imported = false;    ///< it came through a service import, so no stream export carries it
  bool names_subject = false;  ///< its reply gives subscribers another subject (route/ack_reply.hh)
  bool needs_checks = false;   ///< `names_subject`, `trace` or a `_GR_` reply: one test for all
  bool has_responder = false;  ///< a request that another account has taken: no 503
  bool is_busy = false;        ///< by the stream::rate_meter of the publisher's input
  bool does_not_wait = false;  ///< a publisher on another worker that waits for no subscriber now
};

}  // namespace wirebird::broker

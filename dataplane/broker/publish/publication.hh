#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/flow/memory/stored_message.hh"
#include "dataplane/broker/flow/publisher_ref.hh"
#include "protocol/publish_run.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

struct flow_state;

/// Messages of one publisher to one subject on their way to subscribers. Their text lies in
/// received bytes until store() copies it.
struct publication {
  protocol::publish_run run;
  stored_handle stored;
  publisher_ref from;
  instant received{};  ///< when the last byte arrived from the publisher

  /// Makes it independent of the received bytes. returns: false when the arena has no room.
  [[nodiscard]] bool store(flow_state&);
};

/// Messages of a run, a bit each.
using message_set = std::uint64_t;
static_assert(protocol::publish_run::messages_max <= 64);
[[nodiscard]] constexpr message_set first_messages(std::size_t count) noexcept {
  return count == 0 ? 0 : ~message_set{0} >> (64 - count);
}

/// A queue group whose member at a peer is to get some messages of a run.
struct chosen_group {
  std::string_view name;
  message_set messages = 0;
};

}  // namespace wirebird::broker

#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/sockets/limits.hh"

#include <cstdint>

namespace wirebird::sockets {

class connection;
struct due_tag;

/// Which connections must not wait for which: however many of the second kind are busy, those of
/// the first lose no more than one poll's bounds of the second (limits.hh) to them.
enum class precedence : std::uint8_t {
  first,   ///< what the server is there for
  second,  ///< what may take longer, and of which a little costs much
};

/// The waiting lines, in the order in which a poll serves them. Connections of precedence::first
/// change their line as they age, so that an established connection never queues behind thousands
/// that come, go or wake at once. A peer that has left is noticed before the input of the same
/// poll. Those with much to read are backlogged, and those with more to write are draining. Each of
/// these lines gets a slice of time, so that a publisher never queues behind thousands of
/// subscribers.
enum class line_kind : std::uint8_t { closing, opening, established, backlogged, draining, second };

/// Connections of one kind that wait for their turn, first come first served.
struct waiting_line {
  const poll_bounds& bounds;
  intrusive_list<connection, due_tag> due{};
};

}  // namespace wirebird::sockets

#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/sockets/counters.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/listening/accept_rests.hh"
#include "dataplane/sockets/peer_cpu.hh"
#include "dataplane/sockets/poll_pace.hh"
#include "dataplane/sockets/read_block.hh"
#include "dataplane/sockets/rings/ring_budget.hh"
#include "dataplane/sockets/rings/ring_poller.hh"
#include "dataplane/sockets/send_batch.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::sockets {

class connection;
class transport;
struct aside_tag;

enum class precedence : std::uint8_t {
  first,   ///< clients and links
  second,  ///< monitoring and wirebird-control, which are background work
};

/// Connections that could not be read because the arena was dry. They are tried again in a while,
/// not at once: memory comes back with acknowledgements, and asking in a loop does not hasten them.
class starved_list final : public timer {
 public:
  starved_list(timer_wheel& timers, read_block& block, counters& counts) noexcept;
  ~starved_list() override;

  /// requires: the connection is in no list of aside_tag.
  void add(connection&, instant now) noexcept;
  void on_timer(instant now) override;

 private:
  timer_wheel& timers_;
  read_block& block_;
  counters& counts_;
  intrusive_list<connection, aside_tag> waiting_;
};

/// What the connections of one transport share. Owned by the transport, on its worker's thread.
struct transport_state {
  transport_state(transport&, arena&, timer_wheel&, stream::scheduler&) noexcept;
  ~transport_state();

  /// Handlers have left so much that the kernel is to keep what else they leave.
  [[nodiscard]] bool has_much_unread() const noexcept {
    return unread_bytes > memory.limit_bytes() / unread_fraction_max;
  }
  /// Long reads stop at half of that amount, so they do not raise what handlers can leave.
  [[nodiscard]] bool has_room_for_long_read() const noexcept {
    return unread_bytes + read_blocks_max * arena::block_bytes_max <=
           memory.limit_bytes() / unread_fraction_max / 2;
  }
  /// While rings carry traffic, the read block stays, so that no message waits for the arena.
  void release_block() noexcept {
    if (!rings.has_traffic()) block.release();
  }

  transport& owner;
  arena& memory;
  timer_wheel& timers;
  stream::scheduler& tasks;
  counters counts;
  std::size_t unread_bytes = 0;  ///< memory of what all handlers have left
  poll_pace pace;
  peer_cpu engine_cpu;
  ring_poller rings;
  ring_budget* ring_memory = nullptr;  ///< null: clients get no shared memory
  accept_rests rests;
  read_block block;
  starved_list starved;
  send_batch batch;
};

}  // namespace wirebird::sockets

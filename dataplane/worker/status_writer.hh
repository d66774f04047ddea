#pragma once

#include "dataplane/base/spsc_ring.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/types/summaries.hh"
#include "dataplane/worker/client_command.hh"
#include "dataplane/worker/closed_ring.hh"
#include "dataplane/worker/lookup_writer.hh"
#include "dataplane/worker/lowest_ids.hh"
#include "dataplane/worker/network_writer.hh"
#include "dataplane/worker/ring_history.hh"
#include "dataplane/worker/subscription_writer.hh"
#include "dataplane/worker/token_writer.hh"
#include "dataplane/worker/traffic_writer.hh"
#include "protocol/plane/memory_layout.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::worker {

struct worker;

/// One worker's share of each section of the shared memory (protocol/plane/memory_layout.hh).
struct status_area {
  std::uint8_t* record = nullptr;    ///< its worker_record
  std::uint8_t* counters = nullptr;  ///< its array of counters
  std::size_t counter_count = 0;
  std::uint8_t* rows = nullptr;  ///< its first row of connections
  std::size_t row_count = 0;
  closed_ring* closed = nullptr;   ///< the same for all workers
  byte_view closed_rows;           ///< the part of that ring which this worker prefaults
  std::uint8_t* list = nullptr;    ///< its record for pieces of lists of subscriptions
  std::uint8_t* routes = nullptr;  ///< its first row of routes
  std::size_t route_count = 0;
  std::uint8_t* accounts = nullptr;  ///< its first row of accounts
  std::size_t account_count = 0;
  std::uint8_t* latency = nullptr;  ///< its histograms
  std::uint8_t* loops = nullptr;
  std::uint8_t* listing_steps = nullptr;
  traffic_area traffic;
  token_writer tokens;
  lookup_area found;
  network_area network;
};

/// Writes one worker's figures into the memory that wirebird-control reads, and never waits.
///
/// It copies connections and counters only when a page needs them (`ask()`), a few rows per
/// iteration, so they cost nothing otherwise. The row of a closed client is written at once.
class status_writer final : public broker::closed_sink {
 public:
  /// At start, on the main thread. The memory outlives the worker.
  explicit status_writer(const status_area& share) noexcept
      : traffic(share.traffic),
        lookups(share.found),
        share_(share),
        list_(share.list),
        network_(share.network) {}

  /// Any thread: requests new figures. refresh_done becomes `number`, or a later one, when they are
  /// written. Numbers increase. It does not wake the worker. `wanted`: bits of
  /// protocol/plane/messages.hh.
  void ask(std::uint64_t number, std::uint64_t wanted) noexcept {
    wanted_.store(wanted, std::memory_order_relaxed);
    asked_.store(number, std::memory_order_release);
    calls_.fetch_add(1, std::memory_order_release);
  }
  /// Main thread: requests a piece of a list of subscriptions. It does not wake the worker.
  void ask(const subscription_writer::request& piece) {
    list_.ask(piece);
    calls_.fetch_add(1, std::memory_order_release);
  }

  /// Main thread: passes a command to the worker. It does not wake the worker. returns: false if
  /// too many commands wait.
  [[nodiscard]] bool command(client_command next) noexcept { return commands_.push(next); }
  /// The worker: carries out the commands that wait.
  void run_commands(worker& self, instant now) {
    for (client_command next; commands_.pop(next);) run_command(next, self, now);
  }

  /// Whether there is something to write. Called in every iteration; costs a comparison or two.
  [[nodiscard]] bool is_due(instant now) const noexcept {
    return has_work_ || calls_.load(std::memory_order_acquire) != calls_seen_ ||
           now - heartbeat_at_ >= heartbeat_interval || traffic.has_work();
  }
  /// One bounded step. returns: whether more rows are left to copy.
  [[nodiscard]] bool step(worker&, instant now) noexcept;
  /// step() does this at its interval. A worker also calls it before a long sleep.
  void write_heartbeat(worker&, instant now) noexcept;

  [[nodiscard]] byte_view memory_of_closed_rows() const noexcept { return share_.closed_rows; }

  // broker::closed_sink
  void on_closed(const broker::session_summary&, broker::close_reason,
                 instant now) noexcept override;

  traffic_writer traffic;  ///< writes every second, whether or not an endpoint is read
  lookup_writer lookups;   ///< works at the start of a refresh

  /// Rows copied per iteration, so that a step takes less than 20 us. With the transport's figures,
  /// which take a system call on kernel sockets, a row takes 1 us and more when there are
  /// thousands.
  static constexpr std::size_t rows_per_step = 40;
  static constexpr std::size_t rows_with_paths_per_step = 5;
  static constexpr std::size_t ids_per_step = 100;
  static constexpr std::size_t accounts_per_step = 200;
  /// Slots of the match cache visited per iteration; they are contiguous.
  static constexpr std::size_t cache_slots_per_step = 512;
  static constexpr duration heartbeat_interval = std::chrono::milliseconds(100);

 private:
  void begin(worker&, std::uint64_t number, instant now) noexcept;
  /// returns: whether work is left.
  [[nodiscard]] bool refresh_some(worker&, instant now) noexcept;
  void store(std::size_t offset, std::uint64_t value) noexcept;
  /// Begins the list of all clients, perhaps again.
  void begin_rows(const worker&) noexcept;
  void choose_first_rows(const worker&) noexcept;
  void copy_first_rows(const worker&) noexcept;
  void copy_rows(const worker&) noexcept;
  /// returns: false if no client is open there.
  bool copy_row(const worker&, std::size_t place) noexcept;
  void copy_leaves(const worker&) noexcept;
  void count_cache(const worker&) noexcept;
  void copy_accounts(const worker&) noexcept;
  void copy_routes(const worker&) noexcept;
  void finish(worker&, instant now) noexcept;
  void add_row(const broker::session_summary&, const protocol::plane::connection_row&) noexcept;

  status_area share_;
  ring_history rings_;
  std::atomic<std::uint64_t> calls_{
      0};  ///< of both forms of ask(), so that is_due() reads one word
  std::uint64_t calls_seen_ = 0;
  bool has_work_ = false;  ///< the last step has left some
  std::atomic<std::uint64_t> asked_{0};
  spsc_ring<client_command, 1024> commands_;
  std::atomic<std::uint64_t> wanted_{0};  ///< bits of the last request
  std::uint64_t at_work_on_ = 0;          ///< number of the current refresh; 0: none
  std::uint64_t done_ = 0;
  std::size_t places_left_ = 0;
  std::size_t ids_left_ = 0;  ///< places that choose_first_rows() has not seen
  std::size_t leaves_left_ = 0;
  std::size_t rows_written_ = 0;
  std::size_t accounts_left_ = 0;
  std::size_t accounts_written_ = 0;
  std::uint64_t rows_missing_ = 0;
  std::uint64_t rows_omitted_ = 0;
  std::uint64_t tokens_missing_ = 0;
  bool rows_ = false;   ///< the current refresh includes connections
  bool paths_ = false;  ///< and the transport's figures of each
  bool cache_ = false;  ///< it includes figures of the match cache, which are not complete yet
  broker::cache_walk cache_walk_;
  subscription_writer list_;
  network_writer network_;
  instant heartbeat_at_{};
  lowest_ids first_ids_;  ///< of the clients whose rows copy_first_rows() has yet to write
};

/// returns: what the memory has of a client. `why`: null while it is open.
[[nodiscard]] protocol::plane::connection_row row_of(const broker::session_summary&,
                                                     const broker::close_reason* why,
                                                     instant now) noexcept;
void set_path(protocol::plane::connection_row&, const stream::path_facts&) noexcept;

/// The names of a worker's counters, one `room.name` per line, in the order of status_writer. Call
/// it at start, when the worker has its transport.
[[nodiscard]] std::string counter_names(const worker&);

}  // namespace wirebird::worker

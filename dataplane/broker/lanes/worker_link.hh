#pragma once

#include "dataplane/base/ring_queue.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/back_pressure/report_filter.hh"
#include "dataplane/broker/lanes/detached_records.hh"
#include "dataplane/broker/memory/stored_message.hh"
#include "dataplane/crossing/mesh.hh"
#include "dataplane/crossing/worker_set.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::broker {

/// A write cursor into the open record of messages for one other worker. Any other record for that
/// worker closes it first, and so does the end of the batch.
struct alignas(64) lane_outlet {
  char* at = nullptr;
  char* end = nullptr;
  char* begin = nullptr;  ///< null while it is closed
  std::size_t messages = 0;
  char* last_text = nullptr;  ///< the last lane_link_text of the record
  const char* last_text_end = nullptr;
};

/// This worker's ends of the lanes to and from one other worker.
struct worker_link {
  /// A large message that a record refers to.
  struct kept_message {
    std::uint64_t position = 0;  ///< end of the record
    std::size_t bytes = 0;       ///< of payload
    stored_handle message;
  };
  /// The work that the wide messages of one record cause.
  struct charge {
    std::uint64_t position = 0;  ///< within the record
    std::size_t deliveries = 0;
  };
  /// The record of a redirected queue message that has found the lane full.
  struct deferred_redirect {
    std::vector<std::uint8_t> record;
    std::size_t referred = 0;  ///< the payload of a large message, which `message` holds
    stored_handle message;
  };
  crossing::peer_worker to;
  ring_queue<std::string> backlog;  ///< records that must not be lost and wait for room, in order
  ring_queue<kept_message> kept;
  std::size_t kept_bytes = 0;
  ring_queue<charge> charges;
  std::size_t charged_deliveries = 0;
  detached_records detached;
  std::uint64_t consumed_seen = 0;  ///< its position when this worker asked to be woken
  bool is_stalled = false;          ///< its last message is still being delivered
  bool has_long_batches = false;    ///< the last record of messages was not a small one
  bool is_detaching = false;        ///< the record that is being written is detached
  std::uint32_t read_bytes = 0;     ///< of the oldest record, if its delivery was interrupted
  unsigned congestion = 0;          ///< of the incoming lane
  std::uint64_t barrier = 0;        ///< the other worker must take records up to here
  std::uint64_t arrived = 0;        ///< this worker must take records up to here
  report_filter reports;
  std::size_t backlog_bytes = 0;
  /// Unlike the backlog, these records delay no others.
  ring_queue<deferred_redirect> redirects;
};

/// The links to all other workers, and the sets of those that need attention. An iteration visits
/// only the members of these sets, so its cost does not depend on the number of workers.
struct link_table {
  explicit link_table(const crossing::peer_workers& place)
      : self(place.self), all(place.others.size()), clock(place.clock), senders(place.senders) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      all[i].to = place.others[i];
      by_worker[all[i].to.worker] = &all[i];
    }
  }

  /// requires: `worker` is another worker.
  [[nodiscard]] worker_link& operator[](unsigned worker) noexcept { return *by_worker[worker]; }

  unsigned self;
  std::vector<worker_link> all;
  crossing::lane_clock* clock;
  crossing::shared_worker_set* senders;  ///< have published records and may not be in `unread`
  crossing::worker_set unread;           ///< may have records for this worker, or are stalled
  crossing::worker_set unacknowledged;   ///< records were taken from them
  crossing::worker_set unreleased;       ///< were sent records that they may not read yet
  crossing::worker_set written;          ///< have got released records in this iteration
  crossing::worker_set unconfirmed;  ///< have got released records since the last barrier's mark
  crossing::worker_set holding;      ///< have a backlog, redirects, or memory of this worker
  crossing::worker_set awaited;      ///< were asked to wake this worker when they take records
  std::array<worker_link*, crossing::mesh::workers_max> by_worker{};
  std::size_t deferred_bytes = 0;  ///< of all deferred redirects, with their payloads
};

}  // namespace wirebird::broker

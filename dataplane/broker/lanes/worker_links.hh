#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/back_pressure/wait_rule.hh"
#include "dataplane/broker/connection/back_pressure/waiting_publishers.hh"
#include "dataplane/broker/connection/connection_index.hh"
#include "dataplane/broker/connection/other_workers.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/lanes/worker_barriers.hh"
#include "dataplane/broker/lanes/worker_link.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/replies/pending_requests.hh"
#include "dataplane/broker/subjects/link_interest.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/crossing/mesh.hh"
#include "dataplane/crossing/records.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

namespace wirebird::broker {

/// This worker's ends of the lanes to all others: it tells them what its clients subscribe to,
/// and gives out room for records of messages. lane_reader applies what they send.
///
/// Interest is in the directory, or on the same lane, before any later message, so a request never
/// overtakes the SUB of its inbox. A full lane makes publishers wait, each with its message, and
/// clients that subscribe. Workers take records off their lanes all the same, so two workers never
/// wait for each other. One worker; for a single worker it costs a comparison per message.
class worker_links final : public interest_listener,
                           public link_interest_listener,
                           public lane_writer,
                           public remote_publishers {
 public:
  struct collaborators {
    arena& memory;
    counters& counts;
    const connection_index& connections;
    waiting_publishers& stopped;
    std::uint64_t& interest_changes;
  };

  worker_links(const collaborators&, const options&, const crossing::peer_workers&,
               shared_interest&);
  worker_links(const worker_links&) = delete;
  worker_links& operator=(const worker_links&) = delete;

  [[nodiscard]] unsigned self() const noexcept { return links_.self; }
  /// This worker is the only one.
  [[nodiscard]] bool alone() const noexcept { return links_.all.empty(); }
  /// returns: the number of workers, this one included.
  [[nodiscard]] std::size_t workers() const noexcept { return links_.all.size() + 1; }
  [[nodiscard]] interest_copies charged_copies() const noexcept { return charged_copies_; }
  [[nodiscard]] link_table& table() noexcept { return links_; }
  [[nodiscard]] pending_requests& requests() noexcept { return requests_; }
  [[nodiscard]] worker_barriers& barriers() noexcept { return barriers_; }

  // interest_listener: what this worker's clients, and the peers of its routes, subscribe to.
  void on_interest(const interest_change&) override;
  void on_link_interest(const link_peer&, const interest_change&) override;
  void tell_route_state(const crossing::route_state&);
  /// returns: a change that is known once all workers have passed on what they have matched by now.
  [[nodiscard]] std::uint64_t send_fence();
  void send_signal(unsigned worker, const crossing::route_signal& signal) {
    push_surely(links_[worker], signal);
  }
  /// Whether every lane has room for a signal now. If not, another worker wakes this one.
  [[nodiscard]] bool can_signal_all();
  /// The other workers whose data connections carry messages of this one.
  void set_data_workers(crossing::worker_set workers) noexcept { data_workers_ = workers; }
  /// Keeps this worker's next messages on data connections behind its earlier records for routes.
  void request_fences() {
    ++with_.interest_changes;
    if (!data_workers_.empty()) request_remote_fences();
  }
  /// Calls the leaf_join_listener of all other workers.
  void tell_leaf_joined(std::uint64_t link, std::string_view identity);
  /// Changes of interest wait for other workers: clients that cause more of them have to wait.
  [[nodiscard]] bool is_backed_up() const noexcept {
    return backed_up_ > 0 || removals_.size() >= removals_max;
  }

  // Messages.
  /// A request is on a lane. returns: its number among the changes.
  std::uint64_t note_question() noexcept { return barriers_.next_change(); }
  /// The usual size of a full record of messages: the other worker begins to deliver the first
  /// messages of a batch while the next ones are being written.
  [[nodiscard]] std::size_t record_bytes() const noexcept { return record_bytes_; }
  [[nodiscard]] lane_outlet& outlet_to(unsigned worker) noexcept { return outlets_[worker]; }
  /// Begins a record of at least `bytes`, which has to start with a lane_batch. `is_busy`: see
  /// publisher_ref. `referred`: the payload that it will refer to. returns: false if the lane is
  /// full; the other worker then wakes this one.
  [[nodiscard]] bool open_outlet(unsigned worker, std::size_t bytes, bool is_busy,
                                 std::size_t referred);
  /// The usual case of open_outlet() for a thin batch: a short record in the ring itself.
  /// returns: false if open_outlet() has to decide.
  [[nodiscard]] bool open_short_outlet(unsigned worker, std::size_t bytes, bool is_busy) noexcept {
    const worker_link& to = links_[worker];
    if (outlets_[worker].begin != nullptr || bytes > short_record_bytes_ || !to.backlog.empty() ||
        (is_busy && (to.has_long_batches || is_full_for_busy(to))))
      return false;
    return begin_outlet(worker, to.to.out->reserve(short_record_bytes_));
  }
  void close_outlet(unsigned worker) noexcept;
  void close_outlets() noexcept {
    if (!opened_.empty()) close_opened();
    if (unreleased_bytes_ >= released_early_bytes) release_records();
  }
  /// A lane is also full for a wide message when its records cause too many deliveries, because all
  /// newer input of the other worker waits for them. That worker then wakes this one.
  [[nodiscard]] bool has_room_for_deliveries(unsigned worker) noexcept;
  /// Counts the deliveries of the item that was written last.
  void charge_deliveries(unsigned worker, std::size_t deliveries);
  /// Keeps a message until the other worker has acknowledged the last record.
  void keep(unsigned worker, const stored_handle&, std::size_t bytes);
  /// returns: space for the record of a redirected message, which enters the lane as soon as the
  /// lane has room, or an empty span if too many wait. `referred`: as for open_outlet().
  [[nodiscard]] mutable_bytes defer_redirect(unsigned worker, std::size_t bytes,
                                             const stored_handle&, std::size_t referred);
  /// The fan-out of a message from this worker is finished: its lane continues.
  void on_arrived_done(unsigned worker) noexcept;
  /// Reports to another worker that a request found no responder there. Without room on the lane
  /// the report waits, and the requester's next PONG may then precede the 503.
  void tell_no_responders(unsigned worker, const crossing::no_responders&);

  // remote_publishers (worker_links_pace.cc).
  void stop_publisher(const publisher_address&, const laggard&, instant now) override;
  void release_publishers(std::uint64_t workers, std::uint64_t subscriber) override;
  void show_pace(const publisher_address&, std::uint64_t subscriber, std::uint64_t rate,
                 instant now) override;
  [[nodiscard]] std::size_t under_way_max() const noexcept override;

  /// Continues what waited for other workers. Once per iteration, before connections are flushed.
  void resume(instant now);
  [[nodiscard]] bool has_unreleased() const noexcept {
    return !links_.unreleased.empty() || !opened_.empty();
  }
  /// Lets other workers read the new records. A connection calls this at the end of a read
  /// whose output may confirm those records, because a transport may send it before its flush.
  void release() noexcept {
    if (has_unreleased()) release_records();
  }
  /// Releases the new records, and acknowledges those of other workers. Before clients get answers
  /// that depend on it.
  void publish() noexcept override {
    release();
    // Only now: the results of a record are on their way before the record is acknowledged.
    if (!links_.unacknowledged.empty()) acknowledge();
  }
  /// Publishes the rest and wakes workers that sleep. At the end of the iteration.
  void wake_peers() noexcept;
  /// Whether a lane has something to do, so that this worker must not sleep.
  [[nodiscard]] bool has_news() noexcept;
  /// Other workers have taken everything and hold no memory of this one.
  [[nodiscard]] bool is_settled() const noexcept;

  /// So many bytes of messages are released at the end of a batch, before the read is finished.
  static constexpr std::size_t released_early_bytes = 4096;

 private:
  /// Shorter records are not worth a block of the arena.
  static constexpr std::size_t detached_record_bytes_min = 1024;
  /// Delayed removals are finished in one step, which this number keeps short.
  static constexpr std::size_t removals_max = 256;

  /// The class and the number of a holder, and a subject.
  using removal = std::tuple<link_class, std::uint64_t, std::string>;

  // Interest (worker_links_interest.cc).
  [[nodiscard]] crossing::interest_holder holder_of(link_class,
                                                    std::uint64_t number) const noexcept;
  template <typename Record>
  void replicate(const Record&, bool adds_interest);
  void request_remote_fences();
  void change_shared(std::string_view subject, const crossing::interest_holder&, bool is_wanted);
  void update_mirrors(std::string_view subject, const crossing::interest_holder&, bool is_wanted);
  /// Finishes all delayed removals of a holder that is `gone`, or with null those that are due.
  void finish_removals(const crossing::interest_holder* gone);

  /// returns: false when there is no room now.
  template <typename Record>
  [[nodiscard]] bool push(worker_link&, const Record&) noexcept;
  /// As push(), and counts a report that is lost.
  template <typename Record>
  [[nodiscard]] bool push_report(worker_link&, const Record&) noexcept;
  /// Keeps the record, in order, when there is no room now.
  template <typename Record>
  void push_surely(worker_link&, const Record&);
  [[nodiscard]] mutable_bytes add_to_backlog(worker_link&, std::size_t size);
  /// returns: false if the room is empty.
  [[nodiscard]] bool begin_outlet(unsigned worker, mutable_bytes room) noexcept {
    if (room.empty()) return false;
    lane_outlet& out = outlets_[worker];
    out.at = out.begin = reinterpret_cast<char*>(room.data());
    out.end = out.begin + room.size();
    opened_.add(worker);
    return true;
  }
  void close_opened() noexcept;
  void commit_outlet(unsigned worker) noexcept;
  void release_records() noexcept;
  void acknowledge() noexcept;
  void push_backlog(worker_link&);
  void push_redirects(worker_link&);
  /// returns: space for a record, or an empty span when there is none now. commit() must follow.
  [[nodiscard]] mutable_bytes reserve(worker_link&, std::size_t size);
  [[nodiscard]] mutable_bytes reserve_detached(worker_link&, std::size_t size);
  void commit(worker_link&) noexcept;
  /// Frees the memory that acknowledged records refer to.
  void release_acknowledged(worker_link&) noexcept;

  [[nodiscard]] bool is_full_for_busy(const worker_link&) const noexcept;

  collaborators with_;
  link_table links_;
  worker_barriers barriers_{links_};
  shared_interest& shared_;
  interest_copies charged_copies_;
  std::uint64_t last_replicated_ = 0;  ///< the last change that added interest through the lanes
  /// Shared interest that has ended, but stays in the directory until all workers know a change.
  std::map<removal, std::uint64_t> removals_;
  std::size_t backed_up_ = 0;   ///< links with a backlog
  std::size_t lane_bytes_ = 0;  ///< in the ring and outside
  std::size_t record_bytes_ = arena::block_bytes_max;
  std::size_t short_record_bytes_ = 0;  ///< such a record is never detached
  std::size_t detached_bytes_max_;      ///< of one lane
  std::size_t detached_total_ = 0;
  std::size_t unreleased_bytes_ = 0;  ///< in records of messages
  pending_requests requests_;
  std::array<lane_outlet, crossing::mesh::workers_max> outlets_;
  crossing::worker_set opened_;
  crossing::worker_set data_workers_;
};

template <typename Record>
bool worker_links::push(worker_link& to, const Record& what) noexcept {
  const mutable_bytes room = reserve(to, crossing::size_of(what));
  if (room.empty()) return false;
  crossing::write(room, what);
  commit(to);
  return true;
}

template <typename Record>
void worker_links::push_surely(worker_link& to, const Record& what) {
  if (to.backlog.empty() && push(to, what)) return;
  crossing::write(add_to_backlog(to, crossing::size_of(what)), what);
}

}  // namespace wirebird::broker

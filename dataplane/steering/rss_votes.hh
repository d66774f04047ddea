#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace wirebird::steering {

/// Finds the worker that gets most frames of each entry of a NIC's RSS table, so that the NIC can
/// deliver them to that worker's queue. Correctness never depends on the NIC's table, so all
/// accesses are relaxed.
class rss_votes {
 public:
  /// `workers`: the worker of each entry; their number is a power of two.
  rss_votes(std::span<const std::uint16_t> workers, unsigned queues)
      : queues_(queues),
        table_(workers.size()),
        votes_(queues * workers.size()),
        results_(workers.size()) {
    for (std::size_t entry = 0; entry < table_.size(); ++entry)
      table_[entry] = queue_of(workers[entry]);
  }

  /// The worker of `queue` has received a frame for `owner`. Only an owner with over two thirds of
  /// the frames gains a lead, so two equal connections do not move their entry back and forth.
  void count(unsigned queue, std::uint32_t hash, unsigned owner) noexcept {
    std::atomic<vote>& shared = vote_of(queue, hash & (table_.size() - 1));
    vote next = shared.load(std::memory_order_relaxed);
    if (next.worker == owner) {
      // The cap bounds the frames that a new owner needs to take over.
      if (next.lead == 2 * winning_lead) return;
      ++next.lead;
    } else if (next.lead >= 2) {
      next.lead = static_cast<std::uint16_t>(next.lead - 2);
    } else {
      next = {static_cast<std::uint16_t>(owner), 0};
    }
    shared.store(next, std::memory_order_relaxed);
  }

  /// Main thread: points entries at the queues of their winners. returns: whether table() changed.
  [[nodiscard]] bool update_table() noexcept {
    bool has_changed = false;
    for (std::size_t entry = 0; entry < table_.size(); ++entry) {
      const vote seen = vote_of(table_[entry], entry).load(std::memory_order_relaxed);
      results_[entry].store(seen, std::memory_order_relaxed);
      if (queue_of(seen.worker) != table_[entry]) {
        if (seen.lead < winning_lead) continue;
        table_[entry] = queue_of(seen.worker);
        has_changed = true;
      }
      // The holder of an entry starts again, so its next lead shows whether it still has traffic.
      vote_of(table_[entry], entry).store({seen.worker, 0}, std::memory_order_relaxed);
    }
    return has_changed;
  }
  /// Any thread. returns: the worker that won the entry of this hash at the last update_table().
  [[nodiscard]] std::optional<unsigned> busy_worker_of(std::uint32_t hash) const noexcept {
    const vote last = results_[hash & (results_.size() - 1)].load(std::memory_order_relaxed);
    if (last.lead < winning_lead) return std::nullopt;
    return last.worker;
  }
  /// Main thread: the queue of each entry. Any thread may ask for the size.
  [[nodiscard]] std::span<const std::uint16_t> table() const noexcept { return table_; }

 private:
  static constexpr std::uint16_t winning_lead = 256;

  struct alignas(std::uint32_t) vote {
    std::uint16_t worker;
    std::uint16_t lead;
  };

  [[nodiscard]] std::uint16_t queue_of(unsigned worker) const noexcept {
    return static_cast<std::uint16_t>(worker % queues_);
  }
  [[nodiscard]] std::atomic<vote>& vote_of(unsigned queue, std::size_t entry) noexcept {
    return votes_[queue * table_.size() + entry];
  }

  unsigned queues_;
  std::vector<std::uint16_t> table_;
  std::vector<std::atomic<vote>> votes_;    ///< each queue has its own, which its worker writes
  std::vector<std::atomic<vote>> results_;  ///< of each entry, at the last update_table()
};

}  // namespace wirebird::steering

#pragma once

#include "dataplane/base/cache_line.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace wirebird::crossing {

/// The clients of one worker, or the peer of one of its links, as subscribers to a subject.
struct interest_holder {
  std::uint64_t number = 0;    ///< of the route or the peer; 0 for clients
  std::uint8_t of = 0;         ///< its class: opaque here
  std::uint8_t worker = 0;     ///< the only worker that changes this holder
  std::uint8_t width_log = 0;  ///< the binary logarithm of its subscriptions; 0 if they are few
  bool filtered = false;       ///< all of its subscriptions may refuse a message

  [[nodiscard]] bool is_same(const interest_holder& other) const noexcept {
    return number == other.number && of == other.of && worker == other.worker;
  }
};

struct interest_key {
  std::uint64_t hash = 0;
  std::uint64_t context = 0;  ///< tells equal texts apart: opaque here
  std::string_view text;

  [[nodiscard]] bool operator==(const interest_key&) const = default;
};

/// A lock-free map from subjects to their holders, which all workers read and change.
///
/// The map is a trie over the hash. Its leaves are immutable buckets, which a writer copies and
/// replaces with one compare-and-swap. Each worker protects the bucket that it reads with a hazard
/// pointer (Michael, 2004), so a stalled worker pins one bucket and delays no other worker.
/// A bucket returns to the worker that allocated it, because freeing it elsewhere would take the
/// lock of that worker's allocator. Branches stay until the table is destroyed, and take 1 to 14
/// bytes for each subject at the peak.
///
/// All atomic accesses are sequentially consistent. A result stays valid until the next call with
/// the same worker.
class interest_table {
 public:
  struct entry {
    interest_key key;
    std::span<const interest_holder> holders;
  };

  explicit interest_table(std::size_t workers) : users_(workers) {}
  ~interest_table();
  interest_table(const interest_table&) = delete;
  interest_table& operator=(const interest_table&) = delete;

  [[nodiscard]] std::span<const interest_holder> find(unsigned worker,
                                                      const interest_key&) noexcept;
  /// Adds, updates or removes a holder, on the thread of its worker.
  /// returns: the change in the number of holders.
  int set(const interest_key&, const interest_holder&, bool is_wanted);
  /// Lists one bucket. A walk begins with the cursor 0, and meets each entry that stays once.
  /// returns: the next cursor, which is 0 at the end.
  [[nodiscard]] std::uint64_t list(unsigned worker, std::uint64_t cursor, std::vector<entry>& into);
  /// Frees the buckets of this worker that others have replaced.
  void free_returned(unsigned worker) noexcept {
    if (users_[worker].returned != nullptr) free_list(users_[worker].returned.exchange(nullptr));
  }

 private:
  /// Holds null, a bucket, or the address of a branch plus one.
  using slot = std::atomic<char*>;
  static constexpr unsigned bits_per_level = 4;
  using branch = std::array<slot, std::size_t{1} << bits_per_level>;

  struct position {
    slot* at = nullptr;
    char* bucket = nullptr;
    unsigned unused_bits = 64;  ///< of the hash
  };
  /// Allocates branches in slabs. A single branch between the blocks of subscriptions would keep
  /// its page from returning to the kernel when they end.
  class branch_pool {
   public:
    /// returns: the branch that the next split fills. It is reused unless take() follows.
    [[nodiscard]] branch& next();
    void take() noexcept { unused_ = unused_.subspan(1); }

   private:
    std::vector<std::vector<branch>> slabs_;
    std::span<branch> unused_;
    std::size_t capacity_ = 0;  ///< of all slabs
  };
  struct alignas(cache_line_bytes) user {
    std::atomic<const char*> hazard{nullptr};
    std::atomic<char*> returned{nullptr};  ///< a stack that only its owner empties
    std::vector<char*> retired;
    branch_pool branches;
  };

  [[nodiscard]] static branch* as_branch(char* node) noexcept;
  /// Frees a bucket, or all buckets below a branch.
  static void destroy(char* node) noexcept;
  static void free_list(char* first) noexcept;
  void return_to_owner(const user& self, char* bucket) noexcept;
  /// Replaces a bucket with a branch that has its entries, unless another worker is first.
  void split(const position&, unsigned worker);
  /// Finds the bucket of a hash, and protects it.
  [[nodiscard]] position locate(user&, std::uint64_t hash) noexcept;
  /// returns: false, after destroying `next`, if another worker has replaced the bucket first.
  bool replace(user&, const position&, char* next);

  slot root_{nullptr};
  std::vector<user> users_;  ///< by worker
};

}  // namespace wirebird::crossing

#pragma once

#include "control/common/query.hh"
#include "protocol/plane/subscription_list.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <memory_resource>
#include <mutex>
#include <ranges>
#include <string>
#include <string_view>

namespace wirebird::control {

/// One subscription of a client, or of the peer of a link. Its texts lie in its list.
struct listed_subscription {
  std::uint64_t cid = 0;
  std::uint64_t msgs = 0;
  const char* text = nullptr;  ///< the subject, the queue name and the sid
  std::uint32_t max = 0;
  std::uint32_t account_id = 0;
  std::uint32_t subject_bytes = 0, queue_bytes = 0, sid_bytes = 0;

  [[nodiscard]] std::string_view subject() const noexcept { return {text, subject_bytes}; }
  [[nodiscard]] std::string_view queue() const noexcept {
    return {text + subject_bytes, queue_bytes};
  }
  [[nodiscard]] std::string_view sid() const noexcept {
    return {text + subject_bytes + queue_bytes, sid_bytes};
  }
  /// Then the sid is what the peer has said: account, subject and queue. A client's has no blank.
  [[nodiscard]] bool is_of_route() const noexcept { return sid().contains(' '); }
};

enum class list_order : std::uint8_t {
  any,  ///< by connection and sid within a page; the workers choose the pages of a long list
  connection,
  subject,
  messages,  ///< descending
};

/// The subscriptions that an endpoint needs.
struct list_request {
  protocol::plane::subscription_filter filter;
  list_order order = list_order::connection;
  std::uint64_t offset = 0;
  std::uint64_t limit = UINT64_MAX;

  [[nodiscard]] bool operator==(const list_request&) const = default;
};

/// A list cannot be whole. An HTTP client gets the text with status 503.
class list_failure final : public bad_query {
 public:
  using bad_query::bad_query;
};

inline constexpr const char* late_list_error =
    "the list of subscriptions is incomplete: a worker has not answered in time";

/// Control's copy of one list. The loop fills it, and after that any thread may read it.
///
/// Invariant: from its construction to its destruction, bytes() is part of the shared count.
class subscription_list {
 public:
  using rows = std::pmr::deque<listed_subscription>;
  using range = std::ranges::subrange<rows::const_iterator>;
  /// The bytes of all lists that exist.
  using shared_count = std::shared_ptr<std::atomic<std::uint64_t>>;

  /// `offset` and `limit` choose the part of the added rows that entries() returns.
  explicit subscription_list(shared_count all, list_order order = list_order::connection,
                             std::uint64_t offset = 0, std::uint64_t limit = UINT64_MAX)
      : all_(std::move(all)), order_(order), offset_(offset), limit_(limit) {}
  ~subscription_list() { *all_ -= bytes_; }

  /// Adds the whole entries at the front of a worker's pieces. returns: their bytes.
  [[nodiscard]] std::size_t add(std::string_view pieces);
  /// The workers have accepted so many subscriptions, and passed on only some.
  void set_total(std::uint64_t accepted) noexcept { total_ = accepted; }

  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }
  /// returns: about the size of the entries as JSON.
  [[nodiscard]] std::uint64_t text_bytes() const noexcept;
  /// The first call sorts the rows and removes repeated ones, which takes too long for the loop.
  [[nodiscard]] range entries() const;
  /// returns: the subscriptions of that connection. requires: list_order::connection.
  [[nodiscard]] range entries_of(std::uint64_t cid) const;
  /// returns: the subscriptions that match the filter, on all pages.
  [[nodiscard]] std::uint64_t total() const;

 private:
  void sort() const;

  shared_count all_;
  list_order order_;
  std::uint64_t offset_, limit_;
  std::uint64_t total_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t added_ = 0;
  std::pmr::monotonic_buffer_resource memory_;  ///< large blocks, which return to the system
  mutable rows rows_{&memory_};
  mutable std::once_flag sorted_;
};

}  // namespace wirebird::control

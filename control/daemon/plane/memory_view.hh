#pragma once

#include "control/daemon/plane/account_directory.hh"
#include "protocol/plane/memory_layout.hh"
#include "protocol/plane/response_layout.hh"
#include "protocol/plane/subscription_list.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::control {

/// Reads the shared memory of wirebird, which may be of another release. The constructor checks the
/// header against the size of the memory. Rows that a worker is writing are left out. On the loop.
class memory_view {
 public:
  /// Takes over `descriptor`. See error(). `text_wait_ms`: how long a read waits for a text that
  /// wirebird is writing, such as the settings. After that the text is empty.
  explicit memory_view(int descriptor, unsigned text_wait_ms = 0);
  ~memory_view();
  memory_view(const memory_view&) = delete;
  memory_view& operator=(const memory_view&) = delete;

  /// returns: one sentence on why the memory is unusable, or an empty text.
  [[nodiscard]] const std::string& error() const noexcept { return error_; }

  [[nodiscard]] std::size_t workers() const noexcept;
  [[nodiscard]] protocol::plane::worker_record worker(std::size_t index) const noexcept;
  [[nodiscard]] std::vector<std::uint64_t> counters(std::size_t worker) const;
  [[nodiscard]] std::string counter_names() const;
  [[nodiscard]] std::string nic_metrics() const { return text(protocol::plane::section_id::nic); }
  [[nodiscard]] std::string settings() const;
  /// returns: a number that changes whenever settings() may have changed.
  [[nodiscard]] std::uint64_t settings_version() const noexcept;
  struct open_connections {
    std::vector<protocol::plane::connection_row> rows;  ///< by ID
    std::uint64_t omitted_clients = 0;
  };
  /// returns: the open connections as of each worker's last refresh, but only so many clients with
  /// the lowest IDs. `on_progress`: called between the rows of a long list.
  [[nodiscard]] open_connections connections(std::size_t clients_max,
                                             const std::function<void()>& on_progress) const;
  /// returns: the worker's leaf connections among those.
  [[nodiscard]] std::vector<protocol::plane::connection_row> leaves(std::size_t worker) const;
  /// returns: the open connections that the worker's last lookups have found.
  [[nodiscard]] std::vector<protocol::plane::connection_row> found(std::size_t worker) const;
  /// returns: the worker's closed connections, oldest first, as many as its ring holds. `first`:
  /// an earlier value of the worker's `closed_total`, before which no row is read.
  [[nodiscard]] std::vector<protocol::plane::connection_row> closed(
      std::size_t worker,
      const std::function<bool(const protocol::plane::connection_row&)>& is_wanted = {},
      std::uint64_t first = 0) const;
  /// returns: the worker's routes as of its last refresh.
  [[nodiscard]] std::vector<protocol::plane::connection_row> routes(std::size_t worker) const;
  /// returns: the same object until the accounts change, and also while they are being written.
  [[nodiscard]] std::shared_ptr<const account_directory> directory() const;
  /// returns: the lines of the section account_details.
  [[nodiscard]] std::string account_details() const {
    return text(protocol::plane::section_id::account_details);
  }
  /// returns: the lines of each record of open_tokens or closed_tokens.
  [[nodiscard]] std::vector<std::string> user_tokens(protocol::plane::section_id) const;
  /// returns: the accounts that the worker has used, as of the last refresh that wanted them.
  [[nodiscard]] std::vector<protocol::plane::account_row> accounts(std::size_t worker) const;
  /// returns: a count for each bucket of protocol/plane/histogram.hh. `which`: latency, loop_time
  /// or listing_time.
  [[nodiscard]] std::vector<std::uint64_t> histogram(protocol::plane::section_id which,
                                                     std::size_t worker) const;
  [[nodiscard]] bool has_list_pieces() const noexcept;
  /// returns: nothing unless the worker has answered the message `list_subscriptions` with this
  /// number. requires: has_list_pieces(), as the next.
  [[nodiscard]] std::optional<protocol::plane::piece_head> piece_head(
      std::size_t worker, std::uint64_t number) const noexcept;
  /// `bytes`: as in that head.
  [[nodiscard]] std::string piece(std::size_t worker, std::uint64_t bytes) const;
  /// returns: the worker's rows of the section `responses` that are in use.
  [[nodiscard]] std::vector<protocol::plane::response_row> responses(std::size_t worker) const;
  /// returns: those that were written of `count` rows in the worker's share of a section of
  /// protocol/plane/traffic_layout.hh. The share is a ring, in which `last` is the last row read.
  template <typename Row>
  [[nodiscard]] std::vector<Row> ring_rows(protocol::plane::section_id id, std::size_t worker,
                                           std::size_t count = SIZE_MAX,
                                           std::size_t last = 0) const {
    const section& where = at(id);
    const std::size_t share = where.count / workers();
    const std::size_t known = std::min(where.stride - protocol::plane::sequence_bytes, sizeof(Row));
    std::vector<Row> found;
    for (std::size_t back = std::min(count, share); back-- > 0;) {
      const std::size_t index = worker * share + (last % share + share - back) % share;
      if (Row next{}; protocol::plane::read_locked(record(where, index), &next, known))
        found.push_back(next);
    }
    return found;
  }

 private:
  struct section {
    std::uint64_t offset = 0;
    std::uint64_t stride = 0;
    std::uint64_t count = 0;
  };
  void read_header();
  [[nodiscard]] const section& at(protocol::plane::section_id) const noexcept;
  [[nodiscard]] const std::uint8_t* record(const section&, std::size_t index) const noexcept;
  [[nodiscard]] std::string text(protocol::plane::section_id) const;
  /// The first `valid` rows of a worker's share of the section.
  [[nodiscard]] std::vector<protocol::plane::connection_row> rows(const section&,
                                                                  std::size_t worker,
                                                                  std::uint64_t valid) const;
  [[nodiscard]] std::optional<protocol::plane::connection_row> row(const section&,
                                                                   std::size_t index) const;

  static constexpr std::size_t known_sections = 48;  ///< ids from 1

  unsigned text_wait_ms_;
  const std::uint8_t* memory_ = nullptr;
  std::size_t bytes_ = 0;
  std::array<section, known_sections> sections_{};
  std::string error_;
  mutable std::shared_ptr<const account_directory> directory_ =
      std::make_shared<const account_directory>();
  mutable std::uint64_t directory_version_ = 0;  ///< the sequence of the text that it was made of
};

}  // namespace wirebird::control

#pragma once

#include "dataplane/broker/broker.hh"
#include "dataplane/worker/token_writer.hh"
#include "protocol/plane/lookup_key.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::worker {

/// One worker's share of the sections `found_*`, in the terms of status_area.
struct lookup_area {
  std::uint8_t* record = nullptr;
  std::uint8_t* rows = nullptr;
  std::size_t row_count = 0;
  token_writer tokens;
};

/// Copies the connections that queries name into the shared memory, and leaves the list of all
/// connections as it is. An id takes constant time; all names together take one pass over the
/// clients. The worker's thread, except for ask().
class lookup_writer {
 public:
  struct request {
    std::uint64_t refresh = 0;
    std::vector<protocol::plane::lookup_key> keys;  ///< ascending, so the ids come first
  };

  explicit lookup_writer(const lookup_area& area) noexcept : area_(area) {}
  ~lookup_writer() { delete asked_.load(); }
  lookup_writer(const lookup_writer&) = delete;
  lookup_writer& operator=(const lookup_writer&) = delete;

  /// Main thread, before status_writer::ask(). It replaces a request that has not begun.
  void ask(const request& next) { delete asked_.exchange(new request(next)); }
  /// Takes the waiting request, if there is one.
  void begin(const broker::broker&) noexcept;
  /// One bounded step. returns: whether work is left.
  [[nodiscard]] bool step(const broker::broker&) noexcept;

 private:
  [[nodiscard]] bool is_named(const broker::session_summary&) const noexcept;
  void find_id(const broker::broker&, std::uint64_t id) noexcept;
  void find_next_name(const broker::broker&) noexcept;
  void add(const broker::session_summary&, const stream::path_facts&) noexcept;
  void finish() noexcept;

  lookup_area area_;
  std::atomic<request*> asked_{nullptr};  ///< owned
  std::unique_ptr<request> current_;
  std::size_t ids_left_ = 0;
  std::size_t places_left_ = 0;
  std::size_t rows_ = 0;
};

}  // namespace wirebird::worker

#pragma once

#include "dataplane/base/time.hh"
#include "protocol/plane/traffic_layout.hh"

#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {
class broker;
}

namespace wirebird::worker {

/// One worker's first row of each section of protocol/plane/traffic_layout.hh.
struct traffic_area {
  std::uint8_t* subjects = nullptr;
  std::uint8_t* clients = nullptr;
  std::uint8_t* history = nullptr;
  std::uint8_t* lossy_clients = nullptr;  ///< of protocol/plane/network_layout.hh
  std::uint8_t* responses = nullptr;      ///< of protocol/plane/response_layout.hh
  std::uint8_t* record = nullptr;         ///< its worker_record
};

/// Ends a window of the broker's traffic insight once a second, and writes the results into the
/// memory that wirebird-control reads. The work is spread over iterations and grows with the number
/// of clients that had traffic; on an idle worker it is one step. On the worker's thread.
class traffic_writer {
 public:
  /// The memory outlives the worker.
  explicit traffic_writer(const traffic_area& share) noexcept : share_(share) {}

  [[nodiscard]] bool has_work() const noexcept { return phase_ != phase::counting; }
  /// One bounded step. Call it at least five times a second, and again while has_work().
  /// `busy`: the time that the worker has worked since its start.
  void step(broker::broker&, duration busy, instant now) noexcept;

  /// Per iteration, so that a step takes less than 20 us.
  static constexpr std::size_t clients_per_step = 40;
  static constexpr std::size_t subjects_per_step = 64;
  static constexpr std::size_t requests_per_step = 64;
  static constexpr std::size_t responses_per_step = 8;

 private:
  enum class phase : std::uint8_t { counting, clients, responses, subjects };
  struct client_means {
    std::uint64_t cid;
    float in_msgs, out_msgs;
  };

  void end_window(broker::broker&, duration busy, instant now) noexcept;
  void write_clients(broker::broker&) noexcept;
  /// Adds the last window to the means of a client that was among the busiest before.
  void set_means(protocol::plane::busy_client_row&) const noexcept;
  void write_lossy_clients(broker::broker&) noexcept;
  /// returns: whether all are written.
  [[nodiscard]] bool write_subjects(broker::broker&) noexcept;
  [[nodiscard]] bool write_responses(broker::broker&, instant now) noexcept;

  traffic_area share_;
  phase phase_ = phase::counting;
  instant began_ = never;  ///< the current window; `never` before the first step
  duration window_{};      ///< length of the window that is being written
  duration busy_before_{};
  std::uint64_t unmatched_before_ = 0;
  protocol::plane::history_row summary_{};  ///< of that window
  std::size_t client_rows_ = 0;             ///< in use
  std::size_t lossy_rows_ = 0;              ///< likewise
  std::size_t next_subject_ = 0;
  std::size_t next_response_ = 0;
  std::array<client_means, protocol::plane::busy_client_rows> means_{};  ///< of the rows in use
};

}  // namespace wirebird::worker

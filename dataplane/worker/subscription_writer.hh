#pragma once

#include "dataplane/broker/broker.hh"
#include "protocol/plane/subscription_list.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace wirebird::worker {

/// Filters one worker's subscriptions for wirebird-control, and writes them in the pieces of
/// protocol/plane/subscription_list.hh. Between two pieces the walk rests and costs nothing. It
/// holds at most the entries of one step. The worker's thread, except for ask().
class subscription_writer final : private broker::subscription_sink {
 public:
  struct request {
    std::uint64_t number = 0;                              ///< not 0
    std::optional<protocol::plane::list_window> window{};  ///< nothing: continue the last list
    protocol::plane::subscription_filter filter{};         ///< valid
  };

  /// `record`: has piece_record_bytes, and outlives this.
  explicit subscription_writer(std::uint8_t* record) noexcept : record_(record) {}
  ~subscription_writer() { delete asked_.load(); }
  subscription_writer(const subscription_writer&) = delete;
  subscription_writer& operator=(const subscription_writer&) = delete;

  /// Main thread. It replaces a request that has not begun.
  void ask(const request& next) { delete asked_.exchange(new request(next)); }
  /// One bounded step. returns: whether work is left.
  [[nodiscard]] bool step(broker::broker&);

  /// Slots of subscription tables visited per iteration, so that a step takes less than 20 us.
  static constexpr std::size_t slots_per_step = 40;

 private:
  void begin(broker::broker&, request);
  void walk(broker::broker&);
  void on_subscription(const broker::subscription_summary&) noexcept override;
  void finish_piece() noexcept;
  [[nodiscard]] bool is_window_full() const noexcept {
    return accepted_ >= window_.skip && accepted_ - window_.skip >= window_.take;
  }

  std::uint8_t* record_;
  std::atomic<request*> asked_{nullptr};  ///< owned
  protocol::plane::subscription_filter filter_;
  protocol::plane::list_window window_;
  bool is_walk_over_ = true;
  std::size_t next_client_ = 0;  ///< in the filter's connections
  broker::subscription_walk in_client_;
  std::uint64_t accepted_ = 0;
  std::uint64_t steps_ = 0;
  std::string unwritten_;
  std::uint64_t piece_number_ = 0;  ///< 0: no piece is wanted
  std::size_t piece_bytes_ = 0;
};

}  // namespace wirebird::worker

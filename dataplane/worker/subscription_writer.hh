#pragma once

#include "dataplane/broker/types/summaries.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::worker {

/// Writes a list_record of protocol/plane/memory_layout.hh. The worker's thread.
class subscription_writer final : public broker::subscription_sink {
 public:
  /// `capacity`: the bytes after the record's sequence.
  subscription_writer(std::uint8_t* record, std::size_t capacity) noexcept
      : record_(record), capacity_(capacity) {}

  /// Empties the list. Readers ignore it until end().
  void begin() noexcept;
  void on_subscription(const broker::subscription_summary&) noexcept override;
  void end() noexcept;

  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  /// The subscriptions that did not fit.
  [[nodiscard]] std::uint64_t missing() const noexcept { return missing_; }

 private:
  std::uint8_t* record_;
  std::size_t capacity_;
  std::size_t bytes_ = 0;
  std::uint64_t missing_ = 0;
};

}  // namespace wirebird::worker

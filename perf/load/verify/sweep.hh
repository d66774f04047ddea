// One phase of `verify`: sends a message of each size, and compares every byte that arrives.
#pragma once

#include "perf/load/options.hh"
#include "perf/load/wire/client_set.hh"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

struct sweep_shape {
  std::string_view name;
  std::size_t publishers = 1;  ///< they take the messages in turn
  std::size_t fan_out = 1;     ///< subscribers of each publisher
  /// No message is sent while more than this is under way. With 0, each one travels alone.
  std::size_t window_bytes = 0;
};

class sweep {
 public:
  /// What a subject has behind that of the options: the seed, the publisher and the message.
  static constexpr std::size_t subject_suffix_bytes = 21;

  /// Connects. `seed`: of subjects and payloads. throws: start_error.
  sweep(const options&, const sweep_shape&, std::span<const std::size_t> sizes, std::uint64_t seed);

  /// Stops at the first fault. returns: whether there was none.
  [[nodiscard]] bool run();
  [[nodiscard]] const std::string& fault() const { return clients_.fault(); }
  [[nodiscard]] std::uint64_t delivered() const { return delivered_; }
  [[nodiscard]] std::uint64_t checked_bytes() const { return checked_bytes_; }

 private:
  struct receiver {
    std::size_t message = 0;  ///< that it gets next
    std::string expected{};   ///< the MSG, once it has begun to arrive
    std::size_t offset = 0;
  };

  [[nodiscard]] std::string subject_of(std::size_t publisher) const;
  [[nodiscard]] std::string frame_of(std::size_t message, bool is_delivery) const;
  [[nodiscard]] std::string position_of(const receiver&) const;
  void publish();
  void check(std::size_t client, std::string_view& input);
  /// For a message that has travelled alone.
  void judge_round_trip(nanoseconds);
  void fail_for_silence();

  const options& settings_;
  sweep_shape shape_;
  std::span<const std::size_t> sizes_;
  std::uint64_t seed_;
  std::vector<receiver> receivers_;  ///< the first clients; the publishers follow
  client_set clients_;
  std::size_t published_ = 0;
  std::size_t bytes_under_way_ = 0;  ///< of payloads, and one for each delivery
  std::uint64_t delivered_ = 0;
  std::uint64_t checked_bytes_ = 0;
  nanoseconds fastest_ = std::numeric_limits<nanoseconds>::max();
  std::size_t late_in_a_row_ = 0;
};

}  // namespace wirebird::load

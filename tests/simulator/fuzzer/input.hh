#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <utility>

/// An input is a sequence of 64-bit records: the configuration, and then one for each operation.
namespace wirebird::simulator::fuzzer {

inline constexpr unsigned user_count = 5;
inline constexpr unsigned account_count = 3;

/// The positions of the records.
enum record_position : std::size_t {
  features_record,
  topology_record,
  server_record,
  first_user_record,
  first_account_record = first_user_record + user_count,
  first_operation_record = first_account_record + account_count,
  records_max = first_operation_record + 120,
};

/// An input with this first record plays one of the loads of scenarios/random_load.hh. The second
/// record has its kind and its seed, and the third one its choices.
inline constexpr std::uint64_t load_marker = 0x64616f4c;  // "Load"

/// The bits of the first record. The run leaves out the options and operations of the other
/// features, so that the remaining ones meet each other often.
enum class feature : std::uint8_t {
  // Configurations.
  several_workers,
  links,
  policies,
  intervals,
  small_limits,
  rate_limits,
  permissions,
  imports,
  export_options,
  mappings,
  small_memory,
  mqtt,
  jetstream,
  // Operations.
  maximums,
  queue_groups,
  requests,
  headers,
  special_messages,
  large_payloads,
  bursts,
  crowds,
  connect_options,
  bad_input,
  stalls,
  departures,
  long_pauses,
  reloads,
  stops,
  faults,
  monitoring,
  always,  ///< is on in every input, and has no bit
};

/// Reads one record as up to 16 choices of four bits each. Further choices are 0, which is why the
/// first alternative of each choice is the plainest one.
class choices {
 public:
  explicit choices(std::uint64_t record) : rest_(record) {}

  /// requires: 0 < count <= 16.
  [[nodiscard]] unsigned below(std::size_t count) {
    return static_cast<unsigned>(std::exchange(rest_, rest_ >> 4U) % 16 % count);
  }
  [[nodiscard]] unsigned byte() {
    return static_cast<unsigned>(std::exchange(rest_, rest_ >> 8U) % 256);
  }
  [[nodiscard]] bool one_in(unsigned count) { return below(count) == count - 1; }
  template <typename T>
  [[nodiscard]] T among(std::initializer_list<T> list) {
    return list.begin()[below(list.size())];
  }

 private:
  std::uint64_t rest_;
};

}  // namespace wirebird::simulator::fuzzer

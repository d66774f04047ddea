#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::mqtt {

/// The subjects that may have a retained message, so that a SUBSCRIBE without a match needs no call
/// to JetStream. One for each store.
///
/// The index lists the stream once, and then adds the subject of every write that is on its way to
/// the stream. It never removes a subject. Only a server without links sees all writes. The index
/// exists only for a while after many lookups, so writes cost nothing more while few clients
/// subscribe.
///
/// Invariant: while `is_complete_`, `subjects_` contains every subject of the stream.
class retained_index {
 public:
  explicit retained_index(mqtt_store& store) noexcept : store_(store) {}

  /// Tells `next` whether the stream or an open write may have a match, perhaps within this call.
  void ask(const std::vector<std::string>& patterns, const std::function<void(bool)>& next);
  /// A lookup has found the stream with this size.
  void note_lookup(std::uint64_t stream_bytes);
  /// The store does not get its own writes. `subject`: without the prefix of the stream.
  void note_write(std::string_view subject);
  void drop();

 private:
  void build();
  void on_listed(const api_response&);
  void add(std::string_view subject);
  [[nodiscard]] bool may_match(const std::vector<std::string>& patterns) const;

  mqtt_store& store_;
  std::set<std::string, std::less<>> subjects_;
  std::deque<continuation>
      asking_;  ///< each waits for a message that the store has posted to itself
  std::optional<heap_charge> charge_;
  std::uint64_t write_listener_ = 0;  ///< 0 unless the index exists or is being built
  std::uint64_t change_listener_ = 0;
  std::size_t lookups_ = 0;  ///< since the last index was dropped
  std::size_t writes_ = 0;   ///< since the last question
  bool is_complete_ = false;
};

}  // namespace wirebird::mqtt

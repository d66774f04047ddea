#pragma once

#include "dataplane/mqtt/stream_setup.hh"

namespace wirebird::mqtt {

struct retained_query {
  std::vector<std::string> patterns;
  /// `pattern` is the index of the pattern that has matched. returns: whether to go on.
  std::function<bool(std::size_t pattern, const mqtt::message&, std::uint64_t sequence)> visit;
  response_handler done;
  std::function<bool()> is_congested{};  ///< delays cached messages, and those of a large stream
  /// Gets the last sequence when the earlier writes are stored, and the lookups begin.
  std::function<void(std::uint64_t last)> on_started{};
  std::uint64_t after = 0;  ///< only higher sequences are visited
};

/// Reads `$MQTT_rmsgs` for one store. The matches of a wildcard are cached. Each visit asks for the
/// state of the stream, and any change empties the cache.
class retained_reader {
 public:
  explicit retained_reader(mqtt_store& store) noexcept : store_(store) {}

  /// Visits the retained messages that match, in no particular order. That includes the messages
  /// that are on their way to the stream, whose live copies a new subscription has missed.
  /// The `sequence` of the outcome is the last one that the visit has covered, or 0 if the
  /// retained_index has ruled out a match.
  void visit(retained_query);
  void note_stream_size(std::uint64_t bytes) noexcept;

 private:
  class job;
  /// The result of one search, which other jobs may wait for.
  struct matches {
    std::vector<std::pair<mqtt::message, std::uint64_t>> messages;
    std::vector<continuation> waiting;
    heap_charge charge;
    bool is_finished = false;
    bool is_usable = true;
  };

  void clear_cache();
  /// returns: false if the cache has no room.
  [[nodiscard]] bool reserve(matches&, std::size_t bytes);

  mqtt_store& store_;
  std::string version_;                                    ///< of the stream, for all entries
  std::map<std::string, std::shared_ptr<matches>> cache_;  ///< by pattern
  std::size_t cached_bytes_ = 0;
  bool is_small_ = false;
  bool is_listing_ = false;  ///< a request for the state also asks for subjects
  bool will_clear_ = false;
};

}  // namespace wirebird::mqtt

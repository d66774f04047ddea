// The stream that a run creates for itself, and its consumers. It belongs to the first thread.
//
// Invariants: every request that changes something names this stream, whose name is random. Its
// size has a bound, and its messages and consumers expire if the run cannot delete them.
#pragma once

#include "perf/load/jetstream/api.hh"
#include "perf/load/jetstream/stream_size.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

/// A run verifies its messages long before they reach this age.
inline constexpr nanoseconds message_lifetime = 600 * nanoseconds_per_second;

struct pull_consumer {
  std::string name;
  std::string fetch_subject;
  std::string leader{};
  std::uint32_t batch_max = 0;  ///< the server's limit; 0: none
};

/// The functions throw a start_error that names the cause of an obstacle.
class own_stream {
 public:
  /// Chooses the names. In the modes kv and object, the stream is a bucket or an object store.
  explicit own_stream(const options&);

  [[nodiscard]] const std::string& name() const { return name_; }
  /// What a message has in the stream. If it ends with a dot, a key follows.
  [[nodiscard]] const std::string& subject() const { return subject_; }
  /// These two are `subject()` as a publisher and a direct get write it.
  [[nodiscard]] std::string publish_subject() const;
  [[nodiscard]] std::string get_subject() const;
  /// What follows `subject()` in a message that is no part of the load.
  [[nodiscard]] std::string probe_key() const;

  /// Names the streams of other runs, and creates this one as large as the limits allow.
  /// `history`: how many values a bucket keeps of each key.
  void create(api_client&, stream_needs, std::uint32_t history);
  /// Stores an empty message, under probe_key(), once the client's node has a route.
  void probe(api_client&) const;
  /// Whether the server may have the stream.
  [[nodiscard]] bool may_exist() const { return may_exist_; }
  [[nodiscard]] std::uint64_t max_bytes() const { return max_bytes_; }
  /// How many messages the run may store at a time.
  [[nodiscard]] std::uint64_t capacity() const { return capacity_; }
  /// The name of the leader's server, as create() has learnt it. Empty without a cluster.
  [[nodiscard]] const std::string& leader() const { return leader_; }
  [[nodiscard]] const std::vector<std::string>& leftovers() const { return leftovers_; }

  [[nodiscard]] std::uint64_t last_sequence(api_client&) const;
  /// Removes the messages up to this sequence number.
  void purge(api_client&, std::uint64_t last) const;

  /// A durable consumer as applications have it. It begins behind the stream's last message.
  [[nodiscard]] pull_consumer add_consumer(api_client&, std::uint64_t fetches_under_way,
                                           std::uint64_t messages_under_way);
  /// A consumer without acknowledgements or replicas, which begins at `first`.
  [[nodiscard]] pull_consumer add_reader(api_client&, std::uint64_t first);
  void remove_consumer(api_client&, const pull_consumer&) const;
  [[nodiscard]] api_response state_of(api_client&, const pull_consumer&) const;

  /// These two use a new connection to any of the servers, and ignore an interruption.
  /// requires: the thread has no other connection_poller.
  /// returns: why the stream does not answer, if the server shows that.
  [[nodiscard]] std::optional<std::string> diagnose() const;
  /// returns: why the stream could not be deleted.
  [[nodiscard]] std::optional<std::string> remove();

 private:
  /// returns: whether the server has confirmed it, rather than not found the stream.
  bool request_deletion(api_client&) const;
  [[nodiscard]] bool is_listed(api_client&) const;
  void find_leftovers(api_client&);
  [[nodiscard]] std::string configuration(std::uint64_t max_bytes, std::uint32_t history) const;
  [[nodiscard]] api_response request_creation(api_client&, std::uint64_t max_bytes,
                                              std::uint32_t history, bool is_last_try);
  /// Creates the stream, and lowers max_bytes_ until the check passes. returns: the reservation.
  [[nodiscard]] std::uint64_t reserve(api_client&, room_check, std::uint64_t bytes_min,
                                      std::uint32_t history);
  /// Reduces the reservation to max_bytes_. Until then, the server may refuse another new stream,
  /// but no publish: it compares those with the use.
  void release_surplus(api_client&, std::uint32_t history);
  [[nodiscard]] api_response create_consumer(api_client&, const std::string& consumer,
                                             const std::string& config) const;
  [[nodiscard]] pull_consumer consumer_of(const std::string& consumer, const api_response&) const;
  [[nodiscard]] std::string deletion_command(const std::string& stream) const;

  const options& settings_;
  bool is_bucket_;
  bool has_objects_;
  std::string name_;
  std::string subject_;
  bool may_exist_ = false;
  std::uint64_t max_bytes_ = 0;
  std::uint64_t capacity_ = 0;
  std::string leader_;
  std::vector<std::string> leftovers_;
  std::uint64_t consumers_added_ = 0;
};

}  // namespace wirebird::load

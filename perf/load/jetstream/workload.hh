// What differs between the JetStream modes. The first thread calls these functions
// while the clock is stopped and the other threads wait; only new_source() and reach() are for all.
//
// The order is: create(), reach(), begin(), then any number of renew(), load and verify(), and at
// last finish(). Invariant: at renew(), every message that the ledger has had is verified.
#pragma once

#include "perf/load/jetstream/calls.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace wirebird::load {

/// The parts of a run that a workload uses.
struct workload_context {
  const options& settings;
  own_stream& stream;
  caller& admin;  ///< the connection for all that is not measured
  fault_counts& faults;
};

/// returns: how many calls each client has under way.
[[nodiscard]] std::uint32_t pending_calls_of(const options&);

class workload {
 public:
  explicit workload(const workload_context&);
  virtual ~workload() = default;

  /// Creates the stream and what else the load needs.
  virtual void create();
  /// The server whose clients need no route for their calls. Empty without a cluster.
  [[nodiscard]] virtual std::string leader() const { return stream_.leader(); }
  /// Waits until the node of this connection can pass the load's calls on.
  virtual void reach(client_connection&) const;
  /// Makes each call of the verification once, so that an obstacle shows before the load.
  virtual void begin();

  /// Prepares for calls that go on for `time`, and for at most `messages`.
  virtual void renew(nanoseconds time, std::uint64_t messages);
  /// `thread`: the index of the calling one. lifetime: until the next verify().
  [[nodiscard]] virtual std::unique_ptr<call_source> new_source(std::size_t thread);
  /// Whether the load cannot go on before verify() and renew().
  [[nodiscard]] virtual bool is_exhausted() const { return ledger_->is_full(); }
  /// throws: wrong_messages.
  virtual void verify();
  virtual void finish() {}

  /// These add the figures of the mode. They work at any time.
  virtual void add_settings(report&) const {}
  virtual void add_results(report&) const {}
  [[nodiscard]] std::uint64_t verified_messages() const { return verified_; }

 protected:
  void open_ledger(std::uint64_t capacity);
  /// How many bytes a message of the run counts in its stream, at most.
  [[nodiscard]] std::uint64_t stored_size() const;
  /// returns: `most`, or fewer if the messages are so large that a server would drop that many.
  [[nodiscard]] std::uint32_t bulk_count(std::uint32_t most) const;
  /// A batch for this consumer, unless the user gives one.
  [[nodiscard]] std::uint32_t usual_batch(const pull_consumer&) const;
  /// Makes unmeasured calls on the admin's connection.
  void run_unmeasured(call_source&, std::uint32_t pending);
  /// Publishes until the ledger is full, or a limit is reached. It keeps fewer publishes under way
  /// if the server's queue for the stream is short.
  void fill(nanoseconds time, std::uint64_t messages);
  /// Checks that the stream has stored the ledger's messages in their order, and no others.
  void check_sequences();
  /// Fetches the ledger's messages with a new consumer, and checks them.
  void read_back();
  /// Checks that the stream has stored no more than `stored` messages since `last_sequence_`.
  void check_count(std::uint64_t stored);
  /// Ends a verification. throws: wrong_messages.
  void conclude();

  const options& settings_;
  own_stream& stream_;
  caller& admin_;
  fault_counts& faults_;
  api_client api_;
  std::optional<message_ledger> ledger_;  ///< from create() on
  std::uint64_t keys_ = 0;                ///< of a bucket, or the --subjects of a stream
  std::uint64_t last_sequence_ = 0;       ///< of the stream, before the ledger's first message

 private:
  std::uint64_t verified_ = 0;
  std::uint32_t filling_window_;
};

/// The base class is the mode stream.
[[nodiscard]] std::unique_ptr<workload> new_consume_load(const workload_context&);
[[nodiscard]] std::unique_ptr<workload> new_kv_load(const workload_context&);
[[nodiscard]] std::unique_ptr<workload> new_object_load(const workload_context&);

}  // namespace wirebird::load

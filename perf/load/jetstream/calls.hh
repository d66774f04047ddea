// The publishes and the fetches of a JetStream run, in the form that nats.go sends them.
#pragma once

#include "perf/load/jetstream/call_loop.hh"
#include "perf/load/jetstream/own_stream.hh"

#include <deque>
#include <string>
#include <utility>

namespace wirebird::load {

/// The body of a fetch that a consumer answers with an error, and that takes no message.
inline constexpr std::string_view invalid_fetch = "{";

/// In a bucket, the message with an id has the key `id % keys`, which ends its subject.
struct subject_rule {
  std::string prefix;
  std::uint64_t keys = 0;  ///< 0: the prefix is the whole subject

  /// lifetime: until `buffer` changes.
  [[nodiscard]] std::string_view subject_of(std::uint64_t id, std::string& buffer) const {
    return keys == 0 ? prefix : buffer.assign(prefix).append(std::to_string(id % keys));
  }
};

/// throws: an error with the cause if the message has a status instead of a result.
void throw_if_status(const received_message&, std::string_view call);

/// Publishes the next messages of a ledger, and enters their acknowledgements.
class publish_calls : public call_source {
 public:
  publish_calls(message_ledger& ledger, const own_stream& stream, std::uint64_t keys = 0)
      : ledger_(ledger), stream_name_(stream.name()), subjects_{stream.publish_subject(), keys} {}

  std::optional<open_call> start(caller&, std::string_view token, std::uint32_t) override;
  void check(caller&, const open_call&, const received_message&) override;

 private:
  message_ledger& ledger_;
  std::string stream_name_;
  subject_rule subjects_;
  std::string buffer_;
};

/// One consumer's way through the messages of a ledger. The threads of its clients share it.
struct consumer_progress {
  consumer_progress(const pull_consumer& consumer, const message_ledger& ledger,
                    fault_counts& faults)
      : fetch_subject(consumer.fetch_subject), unrequested(ledger.size()), check(ledger, faults) {}

  std::string fetch_subject;
  /// The fetches ask for exactly the stored messages, so that none is left waiting at the end.
  message_quota unrequested;
  delivery_check check;
};

struct fetch_rules {
  subject_rule subjects;  ///< as stored
  std::uint32_t batch = 1;
  bool acknowledges = false;
  /// A reader on a replica that lags behind may begin before this message.
  std::uint64_t first_sequence = 0;
};

/// A client fetches from the consumer whose index is its number modulo the number of consumers.
class fetch_calls : public call_source {
 public:
  fetch_calls(std::vector<consumer_progress*> consumers, fetch_rules rules, fault_counts& faults)
      : consumers_(std::move(consumers)), rules_(std::move(rules)), faults_(faults) {}

  std::uint32_t batch() const override { return rules_.batch; }
  std::optional<open_call> start(caller&, std::string_view token, std::uint32_t messages) override;
  void check(caller&, const open_call&, const received_message&) override;

 private:
  [[nodiscard]] consumer_progress& consumer_of(const caller& client) const {
    return *consumers_[client.number % consumers_.size()];
  }

  std::vector<consumer_progress*> consumers_;
  fetch_rules rules_;
  fault_counts& faults_;
  std::string buffer_;
};

/// returns: the stream's sequence number in the reply subject of a consumer's message.
[[nodiscard]] std::optional<std::uint64_t> stream_sequence_in(std::string_view reply);

}  // namespace wirebird::load

// The publishes and the fetches of a JetStream run, in the form that nats.go sends them.
#pragma once

#include "client/calls/outcome.hh"
#include "perf/load/jetstream/call_loop.hh"
#include "perf/load/jetstream/own_stream.hh"

#include <deque>
#include <string>
#include <utility>

namespace wirebird::load {

/// The body of a fetch that a consumer answers with an error, and that takes no message.
inline constexpr std::string_view invalid_fetch = "{";

/// In a bucket or with --subjects, the message with an id has the key `id % keys`, which ends its
/// subject.
struct subject_rule {
  std::string prefix;
  std::uint64_t keys = 0;  ///< 0: the prefix is the whole subject

  /// lifetime: until `buffer` changes.
  [[nodiscard]] std::string_view subject_of(std::uint64_t id, std::string& buffer) const {
    return keys == 0 ? prefix : buffer.assign(prefix).append(std::to_string(id % keys));
  }
};

/// returns: the body of a request for this many messages.
[[nodiscard]] std::string fetch_body(std::size_t count);
/// throws: an error with the cause if the message has a status instead of a result.
void throw_if_status(const received_message&, std::string_view call);

/// Publishes the next messages of a ledger, and enters their acknowledgements.
class publish_calls : public call_source {
 public:
  publish_calls(const options&, message_ledger&, const own_stream&, std::uint64_t keys);

  std::optional<open_call> start(caller&, std::string_view token, std::uint32_t) override;
  void check(caller&, const open_call&, const received_message&) override;

 protected:
  [[nodiscard]] open_call publish(caller&, std::string_view token, std::uint64_t id);

  message_ledger& ledger_;

 private:
  client::outcome outcome_;
  subject_rule subjects_;
  std::string headers_;        ///< the block of the latest message
  std::size_t id_offset_ = 0;  ///< where its Nats-Msg-Id continues with the id; 0: it has none
  std::string buffer_;
};

/// Publishes in bulk outside the measured time. A server drops what exceeds its queue for the
/// stream. No further message is started then, until the caller has chosen a smaller window.
class filling_calls final : public publish_calls {
 public:
  /// No new message starts after `end`, except for the first.
  filling_calls(publish_calls publishes, nanoseconds end, std::uint64_t messages)
      : publish_calls(std::move(publishes)), end_(end), left_(messages) {}

  std::optional<open_call> start(caller&, std::string_view token, std::uint32_t) override;
  void check(caller&, const open_call&, const received_message&) override;
  /// returns: whether the server has dropped messages since the last call. They are sent first.
  [[nodiscard]] bool take_overflow() { return std::exchange(has_overflowed_, false); }

 private:
  nanoseconds end_;
  std::uint64_t left_;
  std::deque<std::uint64_t> dropped_;
  bool has_overflowed_ = false;
};

/// `reused`: keeps the call free of allocations. returns: the sequence number in the response to a
/// publish. throws: an error with the cause.
[[nodiscard]] std::uint64_t acknowledged_sequence(const received_message&, client::outcome& reused);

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
  std::string_view header_lines{};  ///< that each message must have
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

}  // namespace wirebird::load

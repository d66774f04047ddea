#pragma once

#include "tests/simulator/network/timeline.hh"
#include "tests/simulator/options.hh"

#include <deque>
#include <string_view>

namespace wirebird::simulator {

class client;
struct subscription;

/// When a client did or saw something. A moment that has not come is false, and is later than all
/// others.
struct moment {
  std::uint64_t sequence = UINT64_MAX;
  instant time = never;

  explicit operator bool() const { return time != never; }
  bool operator<(const moment& other) const { return sequence < other.sequence; }
};

struct message {
  client* publisher = nullptr;
  std::string subject{};
  std::size_t bytes = 0;
  bool has_headers = false;
  subscription* inbox = nullptr;  ///< of a request
  message* response_to = nullptr;
  std::optional<unsigned> qos{};  ///< set if an MQTT client has published it
  bool is_retained = false;
  std::string alias{};                    ///< if set, it is sent on this subject, which is mapped
  std::size_t number = 0;                 ///< its index in the history
  std::uint64_t stream_end = UINT64_MAX;  ///< the offset of its end in the publisher's output
  moment sent{};
  moment confirmed{};       ///< by a PONG
  bool is_refused = false;  ///< by the reason code of its MQTT acknowledgement
  moment first_delivered{};
  std::vector<const subscription*> members{};  ///< the queue members that have received it
  unsigned responses = 0;                      ///< that have reached the requester
  unsigned no_responders = 0;                  ///< 503 replies
};

struct subscription {
  [[nodiscard]] bool has(const message& one) const {
    return one.number < seen.size() && seen[one.number];
  }

  client* owner = nullptr;
  std::string subject{};
  std::string queue{};
  std::optional<unsigned> qos{};  ///< set for the filter of an MQTT client
  std::size_t sid = 0;            ///< its index in the history
  message* request = nullptr;     ///< whose inbox it is
  std::optional<duration> response_delay{};
  moment sent{};
  moment confirmed{};       ///< by a PONG
  bool is_refused = false;  ///< by its SUBACK
  moment ended{};           ///< by UNSUB with or without a maximum, or with the connection
  moment end_confirmed{};
  moment gone{};  ///< its server has it no more, or will not once it has read the input so far
  std::size_t max = 0;  ///< of its UNSUB; 0: none
  moment max_confirmed{};
  std::size_t received = 0;
  std::size_t received_unrecorded = 0;  ///< messages that the history does not have
  std::vector<bool> seen{};             ///< by the number of the message
};

/// One message as a client has read it. The views are valid during the call only.
struct delivery {
  [[nodiscard]] duration latency() const { return at.time - what.sent.time; }

  message& what;
  subscription& to;
  std::string_view subject;
  std::string_view reply;
  std::string_view headers;
  std::string_view payload;
  moment at;
};

/// What all clients have done and seen. A *period* is the time between two calls of
/// simulation::settle(); at its start, every node knows every subscription.
class history {
 public:
  history(const timeline& time, const account_options& accounts)
      : time_(time), accounts_(accounts) {}

  [[nodiscard]] moment stamp() { return {++events_, time_.now()}; }
  [[nodiscard]] std::uint64_t events() const { return events_; }
  message& add(message);
  subscription& add(subscription);
  /// returns: the message whose number the payload begins with, or null.
  [[nodiscard]] message* find_message(std::string_view payload);
  /// returns: the subject that the message has in the account; empty if it does not get there.
  [[nodiscard]] std::string subject_in(const std::string& account, const message&) const;
  /// Whether subject, account and `echo` let the subscription receive the message.
  [[nodiscard]] bool matches(const message&, const subscription&) const;

  std::deque<message> messages;
  std::deque<subscription> subscriptions;
  moment period_start{0, timeline::start};
  std::size_t first_message = 0;  ///< of the period
  /// In this period, a link was missing or has ended, so messages between nodes may be lost.
  bool has_link_fault = false;
  /// The grace period, if lame duck mode is the only cause of link faults in this period.
  std::optional<duration> planned_grace;

 private:
  const timeline& time_;
  const account_options& accounts_;
  std::uint64_t events_ = 0;
};

inline constexpr std::string_view message_headers = "NATS/1.0\r\nKey: value\r\n\r\n";

/// returns: `#NUMBER ` and letters that depend on the number and on their position.
[[nodiscard]] std::string payload_of(const message&);
[[nodiscard]] std::string describe(const client&);
[[nodiscard]] std::string describe(const message&);
[[nodiscard]] std::string describe(const message&, const subscription&);

}  // namespace wirebird::simulator

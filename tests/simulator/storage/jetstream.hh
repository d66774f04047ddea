#pragma once

#include "tests/simulator/network/timeline.hh"
#include "tests/simulator/options.hh"

#include <set>

namespace wirebird::simulator {

struct engine_message {
  std::string subject{};
  std::string reply{};
  std::string headers{};
  std::string payload{};
  instant stored{};
};

/// A push consumer with explicit acknowledgements.
struct stored_consumer {
  struct attempt {
    unsigned count = 0;
    instant repeat_at{};
  };

  std::string configuration;
  std::string filter;
  std::string deliver_subject;
  duration ack_wait{};
  duration inactive_threshold{};
  std::size_t max_ack_pending = 0;
  std::uint64_t delivered = 0;  ///< the highest sequence of the stream
  std::uint64_t deliveries = 0;
  std::map<std::uint64_t, attempt> pending;
  instant inactive_since = never;
};

struct stored_stream {
  /// returns: the sequence of the last message that matches, or 0.
  [[nodiscard]] std::uint64_t last_of(std::string_view filter) const;
  /// returns: the sequence of the first such message from `first` on, or 0.
  [[nodiscard]] std::uint64_t next_of(std::string_view filter, std::uint64_t first) const;

  std::string configuration;
  std::string subject;
  std::uint64_t last_sequence = 0;
  std::map<std::uint64_t, engine_message> messages;
  std::map<std::string, std::uint64_t> message_ids;
  std::map<std::string, stored_consumer> consumers;
};

/// The streams of one account, with as much of JetStream as MQTT uses.
class jetstream final : public actor {
 public:
  /// The account's connection to the broker.
  class uplink {
   public:
    virtual void publish(const engine_message&) = 0;
    virtual void set_interest(const std::string& subject, bool is_wanted) = 0;
    [[nodiscard]] virtual bool has_subscriber(const std::string& subject) const = 0;

   protected:
    ~uplink() = default;
  };

  explicit jetstream(timeline& time) : actor(time) {}

  void connect(uplink&);
  /// Carries out an API call, a publish or an acknowledgement. returns: the response, if any.
  std::optional<std::string> handle(const engine_message&);

  std::map<std::string, stored_stream> streams;

 private:
  void run(instant now) override;
  void deliver(const std::string& names, const stored_stream&, stored_consumer&);
  std::string store(stored_stream&, engine_message);
  std::string call_stream(const std::string& operation, const std::string& name,
                          const std::string& json);
  std::string call_consumer(const std::string& operation, const std::string& stream,
                            const std::string& name, const std::string& json);

  uplink* link_ = nullptr;
};

[[nodiscard]] std::string api_error(unsigned code, const std::string& description);
/// returns: the string that is this member of a JSON object; empty if there is none.
[[nodiscard]] std::string text_in(std::string_view json, const char* key);
[[nodiscard]] std::vector<std::string> split(std::string_view text, char separator);

}  // namespace wirebird::simulator

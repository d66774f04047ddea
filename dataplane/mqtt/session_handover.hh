#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

struct handover_request {
  std::uint64_t sequence = 0;  ///< of the record that the successor has read
  duration time_left{};        ///< afterwards, the old connection's input is discarded
  bool spares_live_client = false;
  bool resumes = true;  ///< the successor has not asked for a clean start
};

/// The values are sent to other servers. The highest answer of several sessions counts.
enum class handover_answer : std::uint8_t {
  free = 1,
  busy = 2,     ///< the successor has to ask again
  refused = 3,  ///< the request has spared a live client
  unreachable = 4,
};

/// A session record names the store whose connection has written it. A new connection polls that
/// store, on any worker or server, until the old connection has no more effects. The request goes
/// to `$MQTT.JSA.<owner>.HO.<hash of the client ID>`, where nats-server does not listen.
class session_handover {
 public:
  using handler = std::function<void(handover_answer)>;

  explicit session_handover(mqtt_store& store) noexcept : store_(store) {}

  /// Calls the handler once, and never from within this call.
  void ask(const std::string& owner, const std::string& hash, const handover_request&,
           duration timeout, handler);
  /// Takes a message to the store's reply prefix. returns: false if it is not about a handover.
  [[nodiscard]] bool take(const internal_message&);

 private:
  [[nodiscard]] handover_answer answer(std::string_view hash, const handover_request&);
  void on_request(std::string_view hash, const internal_message&);
  void finish(std::uint64_t number, handover_answer);

  mqtt_store& store_;
  std::map<std::uint64_t, handler> open_;
  std::uint64_t last_number_ = 0;
};

}  // namespace wirebird::mqtt

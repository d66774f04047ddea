#pragma once

#include "dataplane/broker/client/client_state.hh"
#include "dataplane/broker/mqtt/mqtt_rules.hh"
#include "protocol/mqtt/property_headers.hh"
#include "protocol/mqtt/records.hh"

#include <deque>
#include <functional>
#include <map>

namespace wirebird::broker {

namespace mqtt = protocol::mqtt;

using continuation = std::function<void()>;

/// What the MQTT code of one worker shares: the time, and work that is put off. A continuation runs
/// outside any fan-out, so it may publish.
class mqtt_context : private timer, private stream::task {
 public:
  /// As broker::on_internal().
  using connector = std::function<client_session*(stream::connection&, std::string_view, instant)>;

  mqtt_context(client_state& shared, connector to_broker)
      : state(shared), connect(std::move(to_broker)) {}
  ~mqtt_context() override = default;

  [[nodiscard]] const mqtt_rules& rules() const noexcept { return *state.rules.mqtt; }
  [[nodiscard]] std::uint64_t unix_ms() const noexcept {
    return static_cast<std::uint64_t>((now.time_since_epoch() + state.rules.wall_clock_offset) /
                                      1ms);
  }
  [[nodiscard]] bool has_links() const noexcept {
    return state.names.is_clustered() || state.rules.leaf != nullptr || state.rules.gateway.is_on();
  }
  /// Runs it in a later step.
  void soon(continuation next) {
    soon_.push_back(std::move(next));
    state.tasks.wake(*this);
  }
  void after(duration, continuation);
  /// Goes on when the other workers have taken all messages that this worker has published so far.
  void after_other_workers(continuation);
  /// returns: nats-server's hash of a client ID or a server name.
  [[nodiscard]] std::string short_hash(std::string_view) const;
  /// returns: letters and digits that no other server or worker chooses.
  [[nodiscard]] std::string unique_name(std::size_t size = 22);

  client_state& state;
  const connector connect;
  instant now{};  ///< each call from the broker or from a timer sets it

  void shutdown() noexcept { disarm(); }

 private:
  void step(instant) override;
  void on_timer(instant) override;
  void when_known(std::uint64_t change, const continuation&);

  std::deque<continuation> soon_;
  std::multimap<instant, continuation> later_;
  std::uint64_t names_ = 0;
};

}  // namespace wirebird::broker

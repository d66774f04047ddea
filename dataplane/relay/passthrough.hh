#pragma once

#include "dataplane/auth/mqtt_rates.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/relay/mqtt_limiter.hh"
#include "dataplane/relay/relay.hh"
#include "dataplane/stream/filter_stage.hh"

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <unordered_map>

namespace wirebird::relay {

/// Passes the bytes of each MQTT connection to another process and back, unchanged and on any
/// transport. When either side ends, the other is closed after its last bytes. Used by one worker.
class passthrough final : public stream::filter_stage {
 public:
  /// `target` and `timers` outlive this. If `target` opens no connection, the client is refused.
  /// `is_encrypted`: the other process ends TLS, so no rate limit can be applied.
  passthrough(control_dialer& target, timer_wheel& timers, bool is_encrypted) noexcept
      : target_(target), timers_(timers), is_encrypted_(is_encrypted) {}

  /// Applies these limits to all clients from now on; null: there are none.
  void use(const std::shared_ptr<const auth::mqtt_rates>& rates) noexcept;

  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void flush() override { ended_.clear(); }
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override { return open_.size(); }
  void show_counters(counter_visitor&) const override {}  // the transports count

  /// Closes the client that the other process sees at `source`. returns: the client's own
  /// address, or nothing if this stage has no such client.
  [[nodiscard]] std::optional<endpoint> close(const endpoint& source, instant now);

 private:
  struct pair;

  struct side final : stream::handler {
    explicit side(pair& of) noexcept : owner(of) {}
    void on_bytes(slice_queue& unread, instant now) override;
    void on_end_of_stream(instant now) override;
    void on_progress(instant now) override;
    void on_ended(stream::end_reason, instant now) override;
    [[nodiscard]] side& other() const noexcept;
    /// returns: as mqtt_limiter::admit().
    [[nodiscard]] std::optional<std::size_t> admit(byte_view, instant now) const;

    pair& owner;
    stream::connection* end = nullptr;  ///< null: it has ended
    bool waits = false;                 ///< has bytes that could not be passed yet
    bool has_sent_all = false;
  };

  struct pair {
    explicit pair(passthrough& of) noexcept : stage(of) {}
    void close(instant now);

    passthrough& stage;
    std::list<pair>::iterator place;
    side client{*this};
    side server{*this};
    std::optional<mqtt_limiter> limiter;  ///< absent with TLS, and once the pair is closing
    std::uint64_t source = 0;  ///< the key of its local endpoint towards the other process
    bool is_closing = false;
  };

  control_dialer& target_;
  timer_wheel& timers_;
  bool is_encrypted_;
  std::shared_ptr<const auth::mqtt_rates> rates_;
  std::list<pair> open_;
  std::list<pair> ended_;                               ///< freed at the next flush()
  std::unordered_map<std::uint64_t, pair*> by_source_;  ///< the pairs that are not closing
};

}  // namespace wirebird::relay

#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/relay/relay.hh"
#include "dataplane/stream/connection.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::relay {

/// One HTTP client and its connection to wirebird-control. The relay owns it, on its thread, until
/// both sides have ended.
class link final
    : public timer,  // tries again after a lack of memory, or closes after the client has ended
      public list_hook<quiet_tag>,
      public stream::task {
 public:
  link(relay&, stream::connection& client) noexcept;

  /// Connects to control, or sends the client a 503.
  void start(instant now);
  /// Flushes both sides, or removes a link that has ended.
  void step(instant now) override;
  /// Closes both sides after their last bytes.
  void close(instant now);
  /// Aborts both sides.
  void abort(instant now);
  [[nodiscard]] bool is_over() const noexcept {
    return client_.end == nullptr && control_.end == nullptr;
  }
  [[nodiscard]] stream::handler& client_handler() noexcept { return client_; }

  std::size_t position = 0;  ///< index in the relay's table

 private:
  /// The handler of one side.
  struct side final : stream::handler {
    explicit side(link& of) noexcept : owner(of) {}
    void on_bytes(slice_queue& unread, instant now) override { owner.move(*this, unread, now); }
    void on_end_of_stream(instant now) override { owner.on_end(*this, now); }
    void on_progress(instant now) override { owner.on_progress(*this, now); }
    bool on_peer_gone(instant now) override { return owner.on_peer_gone(*this, now); }
    void on_ended(stream::end_reason, instant now) override { owner.on_ended(*this, now); }

    link& owner;
    stream::connection* end = nullptr;  ///< null: not connected yet, or ended
    bool waits = false;                 ///< has bytes for which the other side had no room
  };

  /// Limits the time for which the last bytes of an ended side wait without progress.
  struct stall_timer final : timer {
    explicit stall_timer(link& of) noexcept : owner(of) {}
    void on_timer(instant now) override { owner.abort(now); }
    link& owner;
  };

  void on_timer(instant now) override;
  void move(side& from, slice_queue& unread, instant now);
  void on_end(side&, instant now);
  void on_progress(side&, instant now);
  [[nodiscard]] bool on_peer_gone(side&, instant now);
  void watch_for_stall(instant now);
  /// Closes both sides once the client has taken the whole answer. A transport would give the last
  /// output of a closed connection only a few seconds.
  void finish(instant now);
  void on_ended(side&, instant now);
  [[nodiscard]] side& other(const side& one) noexcept {
    return &one == &client_ ? control_ : client_;
  }
  void touch() noexcept;
  void stop_counting() noexcept;
  void announce_client();
  void refuse(instant now);
  /// Starts the time limit for control after the client has ended.
  void wait_for_control(instant now);

  relay& owner_;
  side client_{*this};
  side control_{*this};
  stall_timer stall_{*this};
  bool answered_ = false;       ///< control has sent something
  bool owes_answer_ = false;    ///< and nothing since the client's last bytes
  bool client_ended_ = false;   ///< the side has closed its half
  bool control_ended_ = false;  ///< likewise, and the client has not taken everything
  bool is_finishing_ = false;
  bool closing_ = false;
};

}  // namespace wirebird::relay

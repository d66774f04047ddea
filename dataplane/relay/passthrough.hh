#pragma once

#include "dataplane/relay/relay.hh"
#include "dataplane/stream/filter_stage.hh"

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <unordered_map>

namespace wirebird::relay {

/// Passes the bytes of each accepted connection to another process and back, unread and on any
/// transport. When either side ends, the other is closed after its last bytes. Used by one worker.
class passthrough final : public stream::filter_stage {
 public:
  /// `target` outlives this. If it opens no connection, the client is refused.
  explicit passthrough(control_dialer& target) noexcept : target_(target) {}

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

    pair& owner;
    stream::connection* end = nullptr;  ///< null: it has ended
    bool waits = false;                 ///< has bytes for which the other side had no room
    bool has_sent_all = false;
  };

  struct pair {
    explicit pair(passthrough& of) noexcept : stage(of) {}
    void close(instant now);

    passthrough& stage;
    std::list<pair>::iterator place;
    side client{*this};
    side server{*this};
    std::uint64_t source = 0;  ///< the key of its local endpoint towards the other process
    bool is_closing = false;
  };

  control_dialer& target_;
  std::list<pair> open_;
  std::list<pair> ended_;                               ///< freed at the next flush()
  std::unordered_map<std::uint64_t, pair*> by_source_;  ///< the pairs that are not closing
};

}  // namespace wirebird::relay

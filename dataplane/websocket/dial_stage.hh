#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/dialer.hh"
#include "dataplane/stream/filter_stage.hh"
#include "dataplane/stream/filter_table.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/upgrade/upgrade.hh"
#include "dataplane/websocket/compression.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace wirebird::websocket {

class dialled_connection;

/// Makes dialled connections speak WebSocket as a client. Used by one worker; needs one flush() per
/// iteration.
class dial_stage final : public stream::filter_stage, private stream::dial_user {
 public:
  /// All references outlive this object. `secret`: for keys and masks.
  dial_stage(timer_wheel&, stream::scheduler&, arena&, const siphash_key& secret);
  ~dial_stage() override;

  /// returns: the user to give to the dialer, or to TLS, so that `inside` gets the connection after
  /// the upgrade, or hears why that failed.
  [[nodiscard]] stream::dial_user& wrap(std::uint64_t dial, upgrade::request_terms,
                                        stream::dial_user& inside);

  /// It has no listener.
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant) override {
    return nullptr;
  }
  void flush() override;
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override { return connections_.size(); }
  void show_counters(counter_visitor&) const override {}

 private:
  friend class dialled_connection;
  struct expected_dial {
    upgrade::request_terms parameters;
    stream::dial_user* user;
  };

  [[nodiscard]] stream::handler* on_dialled(std::uint64_t dial, stream::connection&,
                                            instant now) override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override;
  /// returns: bits that no peer can predict.
  [[nodiscard]] std::uint64_t draw() noexcept;

  timer_wheel& timers_;
  stream::scheduler& tasks_;
  arena& memory_;
  siphash_key secret_;
  std::uint64_t draws_ = 0;
  std::optional<deflater> deflater_;  ///< from the first connection with compression on
  std::map<std::uint64_t, expected_dial> dials_;
  stream::filter_table<dialled_connection> connections_;
};

}  // namespace wirebird::websocket

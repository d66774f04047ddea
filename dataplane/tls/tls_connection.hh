#pragma once

#include "dataplane/stream/tls_facts.hh"
#include "dataplane/stream/translating_filter.hh"
#include "dataplane/tls/crypto/engine.hh"
#include "dataplane/tls/handshake.hh"
#include "dataplane/tls/tls_stage.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::tls {

/// One connection of a tls_stage.
///
///     silent --first byte--> gathering --whole record--> stepping --done--> secured
///        \--> plain              ^------needs input---------/        each may go to: over
///
/// The session begins after the handshake, or before it if it greets in clear. Then only what it
/// writes within on_accepted() is clear, and it reads nothing that came before the handshake.
class tls_connection final : public stream::translating_filter,
                             public stream::table_entry,
                             public list_hook<waiting_tag>,
                             private timer {
 public:
  /// Call accept() or connect() next.
  tls_connection(tls_stage&, stream::connection& below) noexcept;

  void accept(std::shared_ptr<const context>, instant now);
  /// `user` hears exactly once what became of `dial`.
  void connect(std::shared_ptr<const context>, std::vector<std::string> server_names,
               std::uint64_t dial, stream::dial_user& user);
  /// Only the context of its handshake applies to the peer, and never the stage's.
  void keep_own_terms() noexcept { has_own_terms_ = true; }

  /// The handshake is between its first step and its end.
  [[nodiscard]] bool has_begun() const noexcept { return has_begun_; }
  [[nodiscard]] bool was_dialled() const noexcept { return was_dialled_; }
  /// returns: the handshake, for a helper. This object lives until end_step().
  [[nodiscard]] handshake& begin_step() noexcept;
  void end_step(instant now);
  /// Closes the connection if the stage's context objects to the peer.
  void review(instant now);
  /// Closes the connection if it has no session yet.
  void give_up(instant now);

  void on_end_of_stream(instant now) override;
  void prefetch_state() const noexcept override;
  void expect_bytes(byte_view) noexcept override;
  void prefetch_output() const noexcept override;
  [[nodiscard]] const stream::tls_facts* tls() const noexcept override { return &facts_; }

 private:
  enum class state : std::uint8_t { silent, gathering, stepping, secured, plain, over };

  // tls_connection.cc: until data flows, and the end.
  void greet(instant now);
  /// Gives the connection its session.
  void enter(instant now);
  void on_first_byte(std::uint8_t, instant now);
  [[nodiscard]] bool passes_rate_limit(instant now);
  void stay_plain(instant now);
  void gather(slice_queue&, instant now);
  void wait_for_responder(instant now);
  void finish_handshake(instant now);
  void on_timer(instant now) override;
  void fail_handshake(counter&, std::string_view why, instant now);
  void fail(counter&, stream::end_reason, const std::string& why, instant now);
  void leave_handshake(state next) noexcept;
  void count_peer_gone() noexcept;
  void on_gone(stream::end_reason, instant now) override;
  [[nodiscard]] bool is_in_handshake() const noexcept { return state_ < state::secured; }
  [[nodiscard]] counters& counts() noexcept { return stage_.around_.counts; }

  // records.cc
  [[nodiscard]] std::size_t decode(slice_queue& input, mutable_bytes room, instant now) override;
  [[nodiscard]] std::uint32_t room_wanted() const noexcept override {
    return record_text_bytes_max;
  }
  [[nodiscard]] std::size_t decrypt(slice_queue& input, mutable_bytes room, instant now);
  void end_reading(outcome, instant now);
  [[nodiscard]] std::size_t encode(std::uint64_t position, std::size_t count, instant now) override;
  [[nodiscard]] std::size_t encrypt(std::uint64_t position, std::size_t count, instant now);
  void encode_end(instant now) override;

  tls_stage& stage_;
  engine engine_;
  std::unique_ptr<handshake> handshake_;  ///< until its last input is read
  stream::tls_facts facts_;
  std::uint64_t clear_until_ = 0;           ///< position in output()
  duration patience_{};                     ///< left of the timeout, while it does not run
  stream::dial_user* dial_user_ = nullptr;  ///< until it has heard of dial_
  std::uint64_t dial_ = 0;
  std::size_t records_in_turn_ = 0;
  std::uint64_t decrypted_bytes_ = 0;
  state state_ = state::silent;
  std::uint8_t responder_pause_ms_ = 0;
  bool was_dialled_ = false;
  bool has_own_terms_ = false;
  bool greets_later_ = false;  ///< the timer runs for greeting_delay
  bool has_begun_ = false;
  bool is_with_helper_ = false;
  bool was_held_up_ = false;      ///< the timeout began again after a stall of the worker
  bool has_peer_ended_ = false;   ///< and that is counted
  bool has_input_left_ = false;   ///< below, for the next turn
  bool is_end_deferred_ = false;  ///< the end of the stream waits for that input
  bool is_gone_ = false;
};

}  // namespace wirebird::tls

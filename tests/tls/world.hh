#pragma once

#include "dataplane/stream/connection.hh"
#include "dataplane/tls/crypto/context.hh"
#include "dataplane/tls/tls_stage.hh"
#include "tests/sim/work_clock.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

/// A stage between memory and sessions that only listen, with the clock and the helper in the hands
/// of a test or a fuzzer.
namespace wirebird::tls::lab {

inline constexpr std::string_view greeting = "INFO {}\r\n";

/// With a certificate that is made once for the process, and is its own authority. It has expired,
/// which a full handshake overlooks here.
[[nodiscard]] std::shared_ptr<const context> context_with(const settings&);

/// OpenSSL as a client that trusts every server. Each call returns the bytes that it wants sent.
class client {
 public:
  explicit client(bool speaks_1_3 = true);
  /// Before the handshake: offers the ticket that the other one has got.
  void resume(const client&);
  /// Before the handshake: has the certificate of context_with().
  void show_certificate();
  [[nodiscard]] std::string hear(std::string_view bytes);
  [[nodiscard]] std::string say(std::string_view);
  /// A key update that asks for the peer's, or with TLS 1.2 a renegotiation.
  [[nodiscard]] std::string rekey();
  [[nodiscard]] std::string leave();
  [[nodiscard]] ssl_st* handle() const noexcept { return handle_.get(); }
  [[nodiscard]] bool is_ready() const;
  [[nodiscard]] bool has_close_notify() const;

  std::string text;  ///< that it has decrypted

 private:
  [[nodiscard]] std::string output();

  owned<ssl_st> handle_;
};

struct session final : stream::handler {
  void on_bytes(slice_queue& unread, instant) override;
  void on_end_of_stream(instant now) override { over->close(now); }
  void on_progress(instant) override {}
  void on_ended(stream::end_reason, instant) override;
  void say(std::string_view, instant now);

  stream::connection* over = nullptr;  ///< null before its start and after its end
  std::string heard;
  std::optional<stream::end_reason> end;
};

/// The transport's end of one connection.
class line final : public stream::connection {
 public:
  line(arena& memory, std::uint16_t number) noexcept
      : connection(memory), memory_(memory), number_(number) {}

  void receive(std::string_view bytes);
  /// Acknowledges all output. returns: it.
  [[nodiscard]] std::string take(instant now);
  /// Tells the handler what is due.
  void deliver(instant now);

  void flush(instant) override {}
  void pause_reading() noexcept override { is_paused_ = true; }
  void resume_reading() noexcept override;
  void close(instant) override { end = end.value_or(stream::end_reason::closed_by_us); }
  void abort(instant) override { end = end.value_or(stream::end_reason::aborted_by_us); }
  [[nodiscard]] endpoint remote() const noexcept override { return {{}, number_}; }
  [[nodiscard]] endpoint local() const noexcept override { return {}; }

  session above;
  bool has_fin = false;
  std::optional<stream::end_reason> end;

 private:
  arena& memory_;
  std::uint16_t number_;
  slice_queue unread_;
  bool is_paused_ = false;
  bool is_offer_due_ = false;
  bool is_fin_told_ = false;
};

class world final : private stream::acceptor, private failure_sink {
 public:
  explicit world(std::shared_ptr<const context>);
  /// Resets all connections, and checks that no memory and no timer is left.
  ~world();

  line& connect();
  /// A connection that is through its greeting in clear and its handshake.
  line& connect(client&);
  /// One iteration of a worker, so much later.
  void turn(duration later = {});
  /// Runs the steps that are due, as a helper does. returns: how many.
  std::size_t help();
  /// Carries bytes both ways, with turns and help, until all is said.
  void converse(line&, client&);

  instant now = instant(std::chrono::hours(1));
  arena memory{8 * 1024 * 1024};
  timer_wheel timers{now};
  sim::scheduler tasks;
  surroundings around{memory, timers, tasks, *this};
  std::deque<line> lines;
  tls_stage stage{*this, around};
  std::string last_failure;

 private:
  stream::handler* on_accepted(stream::connection&, instant) override;
  void on_tls_failure(const endpoint&, std::string_view why) noexcept override {
    last_failure = why;
  }
};

}  // namespace wirebird::tls::lab

#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/time.hh"
#include "dataplane/stream/tls_facts.hh"
#include "dataplane/tls/crypto/library.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace wirebird::tls {

class context;

/// The encrypted side of an engine during one call.
class wire {
 public:
  /// Moves received bytes to `room`. returns: how many; 0: none are there.
  [[nodiscard]] virtual std::size_t take(mutable_bytes room) = 0;
  /// Appends bytes to send. returns: false if there is no memory, which ends the connection.
  [[nodiscard]] virtual bool put(byte_view) = 0;

 protected:
  ~wire() = default;
};

/// How a call of an engine ended. Nothing more can be read after any but the first two.
enum class outcome : std::uint8_t {
  done,
  needs_input,
  closed,         ///< by the peer's close_notify
  failed,         ///< see engine::take_error()
  renegotiation,  ///< the peer began a second handshake
  flood,          ///< beyond control_records_max
};

/// OpenSSL's state of one connection. One thread at a time: helpers during the handshake, then the
/// worker. Between records it holds no buffers.
class engine {
 public:
  struct reading {
    outcome ended;
    std::size_t bytes;    ///< of text; positive exactly with outcome::done
    std::size_t records;  ///< that began in this call
  };

  engine() = default;
  engine(const engine&) = delete;
  engine& operator=(const engine&) = delete;

  /// Continues the handshake as far as the input goes. `server_names`: none if we are the server,
  /// else those of which the server's certificate must have one. The same context in each call.
  [[nodiscard]] outcome shake_hands(const context&, std::span<const std::string> server_names,
                                    wire&);
  /// returns: why the last call failed. requires: the thread of that call.
  [[nodiscard]] std::string take_error() const;

  // After the handshake.
  [[nodiscard]] stream::tls_facts facts() const;
  [[nodiscard]] bool is_resumed() const noexcept;
  /// Decrypts one record, or as much of it as `room` holds.
  [[nodiscard]] reading read(wire&, mutable_bytes room, instant now);
  /// Whether read() has text without more input.
  [[nodiscard]] bool has_text() const noexcept;
  [[nodiscard]] bool is_within_record() const noexcept;
  /// Encrypts 1 to record_text_bytes_max bytes as one record. returns: false if it failed.
  [[nodiscard]] bool write(wire&, byte_view text);
  /// Writes close_notify (RFC 8446 6.1).
  void close(wire&);

 private:
  struct callbacks;

  [[nodiscard]] bool open(const context&);
  [[nodiscard]] outcome outcome_of(int result) const;

  owned<ssl_st> handle_;
  wire* wire_ = nullptr;  ///< of the running call, as the next two
  std::span<const std::string> server_names_;
  std::size_t records_ = 0;
  instant second_ends_{};
  unsigned control_records_ = 0;  ///< in that second
  outcome abuse_ = outcome::done;
};

}  // namespace wirebird::tls

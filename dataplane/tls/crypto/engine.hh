#pragma once

#include "dataplane/base/bytes.hh"
#include "dataplane/base/prefetch.hh"
#include "dataplane/base/time.hh"
#include "dataplane/stream/tls_facts.hh"
#include "dataplane/tls/crypto/library.hh"
#include "dataplane/tls/crypto/wire.hh"

#include <cstddef>
#include <memory>
#include <span>
#include <string>

namespace wirebird::tls {

class context;
class record_layer;
struct peer_evidence;

/// The TLS state of one connection. OpenSSL does the handshake and the records of TLS 1.2; those of
/// TLS 1.3 go to a record_layer. One thread at a time: helpers during the handshake, then the
/// worker. Between records it holds no buffers.
class engine {
 public:
  struct reading {
    outcome ended;
    std::size_t bytes;    ///< of text; positive exactly with outcome::done
    std::size_t records;  ///< that this call has met
  };

  engine();
  ~engine();
  engine(const engine&) = delete;
  engine& operator=(const engine&) = delete;

  /// Each context needs this once, before its first engine.
  static void prepare(ssl_ctx_st*) noexcept;

  /// Continues the handshake as far as the input goes. `server_names`: none if we are the server,
  /// else those of which the server's certificate must have one. The same context in each call.
  [[nodiscard]] outcome shake_hands(const context&, std::span<const std::string> server_names,
                                    wire&);
  /// returns: why the last call failed. requires: the thread of that call.
  [[nodiscard]] std::string take_error() const;

  /// Whether the last call has stopped for our OCSP staple, and not for input.
  [[nodiscard]] bool needs_staple() const noexcept;
  /// When the handshake is done, before finish_handshake().
  [[nodiscard]] peer_evidence evidence() const;
  /// Once, when the handshake is done. Frees what only the handshake needs. returns: its result.
  [[nodiscard]] stream::tls_facts finish_handshake();

  // After that.
  [[nodiscard]] bool is_resumed() const noexcept { return is_resumed_; }
  /// Decrypts one record, or as much of it as `room` holds.
  [[nodiscard]] reading read(wire&, mutable_bytes room, instant now);
  /// Whether read() has text without more input.
  [[nodiscard]] bool has_text() const noexcept;
  [[nodiscard]] bool is_within_record() const noexcept;
  /// Encrypts 1 to record_text_bytes_max bytes in any runs as one record.
  /// returns: false if it failed.
  [[nodiscard]] bool write(wire&, std::span<const byte_view> text);
  /// Writes close_notify (RFC 8446 6.1).
  void close(wire&);

  // Start to load the state of read() or write(). Inlined for the reason in prefetch.hh.
  [[gnu::always_inline]] void prefetch_for_read() const noexcept { prefetch_with(read_cipher_); }
  [[gnu::always_inline]] void prefetch_for_write() const noexcept { prefetch_with(write_cipher_); }

 private:
  struct callbacks;

  static constexpr std::size_t layer_bytes_max = 320;
  /// The state of AES-GCM, its round keys and the hash keys of a small record.
  static constexpr std::size_t hot_cipher_bytes = 576;

  [[gnu::always_inline]] void prefetch_with(const void* cipher) const noexcept {
    if (cipher == nullptr) return;
    prefetch_bytes<layer_bytes_max>(layer_.get());
    prefetch_bytes<hot_cipher_bytes>(cipher);
  }
  /// After each call that may have changed a key.
  void note_ciphers() noexcept;

  [[nodiscard]] bool open(const context&);
  [[nodiscard]] outcome outcome_of(int result) const;
  [[nodiscard]] stream::tls_facts facts() const;
  [[nodiscard]] reading read_by_layer(wire&, mutable_bytes room);

  // After the handshake, one of these two.
  owned<ssl_st> handle_;
  std::unique_ptr<record_layer> layer_;
  /// Those of layer_, so that a prefetch need not wait for layer_ itself.
  const void* read_cipher_ = nullptr;
  const void* write_cipher_ = nullptr;
  std::unique_ptr<std::string> refused_subject_;  ///< of a client's certificate
  wire* wire_ = nullptr;                          ///< of the running call, as the next two
  std::span<const std::string> server_names_;
  std::size_t records_ = 0;
  instant second_ends_{};
  unsigned control_records_ = 0;  ///< in that second
  outcome abuse_ = outcome::done;
  bool is_resumed_ = false;
  bool keeps_chain_ = false;
};

}  // namespace wirebird::tls

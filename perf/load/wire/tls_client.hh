// One TLS connection of the load tool. It uses the server's engine, because OpenSSL's own records
// would make the tool slower than the server that it measures.
#pragma once

#include "dataplane/tls/crypto/context.hh"
#include "dataplane/tls/crypto/engine.hh"
#include "perf/load/wire/wire.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

class tls_client final : private tls::wire {
 public:
  // What the connections of one thread share.
  struct shared {
    load::wire& below;
    const tls::context& terms;
    std::vector<char> input = std::vector<char>(128 * 1024);
  };

  // Does the handshake. throws: start_error.
  tls_client(shared&, int connection, const std::string& host);

  // As those of load::wire. The caller offers bytes that were not taken again.
  [[nodiscard]] ssize_t send(std::string_view bytes);
  [[nodiscard]] ssize_t receive(std::span<char> into, bool looks);
  // After receive(): there may be more, although no event will tell.
  [[nodiscard]] bool has_more() const noexcept {
    return !text_.empty() || !is_drained_ || state_ != tls::outcome::needs_input;
  }

 private:
  [[nodiscard]] std::size_t unread() const noexcept override { return input_.size(); }
  [[nodiscard]] byte_view front() const noexcept override { return input_; }
  void consume(std::size_t count) noexcept override { input_ = input_.subspan(count); }
  [[nodiscard]] mutable_bytes append(std::size_t count) override;

  [[nodiscard]] bool flush();
  [[nodiscard]] ssize_t fetch();
  [[nodiscard]] std::size_t decrypt(std::span<char> into);
  void decrypt_rest();

  shared& shared_;
  int connection_;
  tls::engine engine_;
  tls::outcome state_ = tls::outcome::needs_input;
  byte_view input_;          // in shared::input; empty between calls
  std::string text_;         // decrypted, and not taken yet
  bool is_drained_ = false;  // the last receive() has emptied the socket
  std::vector<std::uint8_t> output_;
  std::size_t output_end_ = 0;
  std::size_t output_sent_ = 0;
  std::size_t output_text_ = 0;  // bytes of the caller's that output_ stands for
};

}  // namespace wirebird::load

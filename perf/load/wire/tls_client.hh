// One TLS connection of the load tool. It uses the server's engine, because OpenSSL's own records
// would make the tool slower than the server that it measures.
#pragma once

#include "client/channel/channel.hh"
#include "dataplane/tls/crypto/context.hh"
#include "dataplane/tls/crypto/engine.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

class tls_client final : public client::channel, private tls::wire {
 public:
  // What the connections of one thread share.
  struct shared {
    std::shared_ptr<const tls::context> terms;
    std::vector<char> input = std::vector<char>(128 * 1024);
  };

  tls_client(shared& with, std::unique_ptr<client::channel> below, std::string host)
      : shared_(with), below_(std::move(below)), host_(std::move(host)) {}

  // These two throw a start_error.
  bool open() override;
  void on_open_timeout() override;
  ssize_t write(std::string_view bytes) override;
  ssize_t read(std::span<char> into) override;
  bool advance(client::clock::time_point now) override { return below_->advance(now); }
  int descriptor() const noexcept override { return below_->descriptor(); }
  bool has_input() override {
    return !text_.empty() || !is_drained_ || state_ != tls::outcome::needs_input ||
           below_->has_input();
  }
  bool has_space() override { return below_->has_space(); }
  std::optional<pollfd> prepare_wait(bool has_output) override {
    return below_->prepare_wait(has_output || output_sent_ < output_end_);
  }

 private:
  [[nodiscard]] std::size_t unread() const noexcept override { return input_.size(); }
  [[nodiscard]] byte_view front() const noexcept override { return input_; }
  void consume(std::size_t count) noexcept override { input_ = input_.subspan(count); }
  [[nodiscard]] mutable_bytes append(std::size_t count) override;

  [[nodiscard]] bool send_records();
  [[nodiscard]] ssize_t fetch();
  [[nodiscard]] std::size_t decrypt(std::span<char> into);
  void decrypt_rest();

  shared& shared_;
  std::unique_ptr<client::channel> below_;
  std::string host_;
  bool has_sent_hello_ = false;
  tls::engine engine_;
  tls::outcome state_ = tls::outcome::needs_input;
  byte_view input_;          // in shared::input; empty between calls
  std::string text_;         // decrypted, and not taken yet
  bool is_drained_ = false;  // the last read() has emptied the socket
  std::vector<std::uint8_t> output_;
  std::size_t output_end_ = 0;
  std::size_t output_sent_ = 0;
  std::size_t output_text_ = 0;  // bytes of the caller's that output_ stands for
};

}  // namespace wirebird::load

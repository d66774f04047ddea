#pragma once

#include "client/byte_queue.hh"
#include "client/nic/port_stack.hh"

namespace wirebird::client {

/// One TCP connection on the own stack, with the buffers that a kernel's socket would have.
class tcp_channel final : public channel, private stream::handler {
 public:
  tcp_channel(std::shared_ptr<port_stack>, const endpoint& server);
  ~tcp_channel() override;

  bool open() override;
  void on_open_timeout() override;
  ssize_t write(std::string_view bytes) override;
  ssize_t read(std::span<char> into) override;
  void flush() override { stack_->send(clock::now()); }
  bool advance(clock::time_point now) override;
  bool has_input() override { return unread_bytes_ > 0 || has_ended_; }
  bool has_space() override { return link_ != nullptr && link_->output().size() <= bytes_max / 2; }
  std::optional<pollfd> prepare_wait(bool) override { return std::nullopt; }

  /// Copies the input that was not read at once, so that an idle reader holds no frames of the NIC.
  void release_frames();

 private:
  /// The size of the buffer in each direction.
  static constexpr std::size_t bytes_max = 1'048'576;

  void on_bytes(slice_queue& unread, instant) override;
  void on_end_of_stream(instant) override { has_ended_ = true; }
  void on_progress(instant) override { is_established_ = true; }
  void on_ended(stream::end_reason, instant) override;

  std::size_t unread_bytes_ = 0;
  bool has_ended_ = false;
  std::shared_ptr<port_stack> stack_;
  endpoint server_;
  byte_queue input_;
  ring_queue<slice> arrived_;    ///< follows `input_`
  bool has_left_input_ = false;  ///< with the stack, because the buffer was full
  bool is_established_ = false;
  stream::connection* link_;  ///< null after its end
};

}  // namespace wirebird::client

#pragma once

#include "client/nic/own_stack.hh"
#include "dataplane/net/link.hh"
#include "dataplane/port/port.hh"
#include "dataplane/tcp/stack.hh"

#include <vector>

namespace wirebird::client {

class tcp_channel;

/// What a worker's poll loop does, for the connections of a client.
class port_stack final : public own_stack, public std::enable_shared_from_this<port_stack> {
 public:
  port_stack(const port::nic_spec&, const net::link_options&);
  ~port_stack() override;

  std::unique_ptr<channel> connect(const server_url&) override;
  void advance(clock::time_point now) override;

  // For the channels.
  [[nodiscard]] stream::connection* dial(const endpoint&, stream::handler&);
  /// Notes new output for the next send().
  void touch(stream::connection& link) {
    if (touched_.empty() || touched_.back() != &link) touched_.push_back(&link);
  }
  void forget(stream::connection& link) noexcept { std::erase(touched_, &link); }
  /// The channel holds received frames, and must copy them before the next ones arrive.
  void note_holder(tcp_channel& holder) { holders_.push_back(&holder); }
  void forget_holder(tcp_channel& holder) noexcept { std::erase(holders_, &holder); }
  void send(clock::time_point now);
  /// Resets the connection. Its handler gets no further call.
  void abort(stream::connection&);

 private:
  struct deaf_handler final : stream::handler {
    void on_bytes(slice_queue& unread, instant) override { unread.clear(); }
    void on_end_of_stream(instant) override {}
    void on_progress(instant) override {}
    void on_ended(stream::end_reason, instant) override {}
  };

  struct steady_clock final : stream::work_clock {
    instant read() noexcept override { return instant(clock::now().time_since_epoch()); }
  };

  void receive_frames(instant now);

  // In the order in which they need each other.
  steady_clock clock_;
  stream::scheduler tasks_{clock_};
  arena memory_;
  std::unique_ptr<port::port> nic_;
  packet_queue& queue_;
  timer_wheel timers_;
  random choices_;
  endpoint local_;
  deaf_handler aborted_;
  std::vector<stream::connection*> touched_;
  std::vector<tcp_channel*> holders_;
  net::link link_;
  tcp::stack tcp_;
};

}  // namespace wirebird::client

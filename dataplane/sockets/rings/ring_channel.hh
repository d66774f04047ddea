#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/sockets/transport_state.hh"
#include "dataplane/stream/send_queue.hh"
#include "protocol/shm/mapping.hh"

#include <cstdint>
#include <memory>
#include <string_view>

#include <sys/types.h>

namespace wirebird::sockets {

/// The server's end of a pair of rings (protocol/shm/README.md). It behaves like a non-blocking,
/// edge-triggered socket, so its connection is scheduled, paused and closed like any other. The
/// client may change the memory at any time: a handler acts only on a copy of it.
class ring_channel : public list_hook<polled_tag> {
 public:
  /// Answers `request` by passing new rings through `socket`, which must outlive the channel.
  /// An error is the text for the client's -ERR.
  static result<std::unique_ptr<ring_channel>> open(std::string_view request, connection& owner,
                                                    transport_state&, int socket);
  /// For open(), which has taken one share of the budget.
  ring_channel(connection& owner, transport_state& shared, int socket) noexcept
      : owner_(owner), shared_(shared), socket_(socket) {}
  ~ring_channel();

  /// Like recv(): returns the count, 0 at the end of the stream, or -1 with errno set.
  [[nodiscard]] ssize_t read(mutable_bytes into) noexcept;
  /// Reads all input if it fits. returns: its size, or else 0. Unless that is 0, one of the next
  /// two functions has to follow. requires: the socket has not ended.
  [[nodiscard]] std::size_t begin_lone_read(mutable_bytes into) noexcept;
  /// Returns the space to the client. That takes a fence, for which the message should not wait.
  void end_lone_read(instant now) noexcept;
  /// Leaves the bytes in the ring. They may change there, so nothing may depend on the copy.
  void undo_lone_read(std::size_t size) noexcept { in_.put_back(size); }
  [[nodiscard]] std::size_t unread_bytes() const noexcept;
  /// Like send(), for the front of `output`, which it does not remove. `unsent_max`: see
  /// stream::connection::set_unsent_max().
  [[nodiscard]] ssize_t write(stream::send_queue& output, std::size_t unsent_max,
                              instant now) noexcept;
  /// returns: `size` free bytes at the end of the output, or null.
  [[nodiscard]] char* room(std::size_t size) noexcept;
  /// Passes the first bytes of the free space to the client.
  void publish(std::size_t size) noexcept;
  /// Takes a wake-up or the end of the socket. returns: the events for the connection.
  [[nodiscard]] std::uint32_t on_socket_events(std::uint32_t events) noexcept;

  /// Reports new bytes and new space to the connection.
  void poll() noexcept;
  /// Asks the client for wake-ups until the next poll(). returns: false if poll() has work.
  [[nodiscard]] bool prepare_wait() noexcept;
  /// The server maps the pages of a ring on first use, so that an idle client costs it little. A
  /// page fault takes longer than several messages, and this call takes those of the input between
  /// two messages. publish() does the same for the output, once the client can see its bytes.
  void map_input_ahead() const noexcept { in_.map_ahead(); }
  [[nodiscard]] instant used_at() const noexcept { return used_at_; }

 private:
  void keep_polling(instant now) noexcept;
  void wake_client() noexcept;
  [[nodiscard]] mutable_bytes limited_space(const stream::send_queue&,
                                            std::size_t unsent_max) noexcept;
  [[nodiscard]] bool is_corrupt() const noexcept { return in_.is_corrupt() || out_.is_corrupt(); }

  connection& owner_;
  transport_state& shared_;
  protocol::shm::consumer in_;
  protocol::shm::producer out_;
  protocol::shm::mapping memory_;
  instant used_at_{};
  std::uint64_t admitted_to_ = 0;  ///< the output up to here is written despite a limit
  int socket_;
  bool awaits_bytes_ = true;   ///< the last read emptied the ring
  bool awaits_space_ = false;  ///< the last write found the ring full
  bool wants_wake_up_ = false;
  bool owes_wake_up_ = false;    ///< the kernel had no memory for the last one
  bool socket_has_end_ = false;  ///< the client writes no more
  bool is_client_gone_ = false;  ///< it reads no more either
  bool has_read_the_end_ = false;
};

}  // namespace wirebird::sockets

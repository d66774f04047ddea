#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/sockets/readiness.hh"
#include "dataplane/sockets/transport_state.hh"
#include "dataplane/sockets/unread_input.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include <sys/types.h>

namespace wirebird::sockets {

/// One kernel socket, or the rings that have replaced it, behind the stream interface. Owned by its
/// transport, on that worker's thread; about 400 bytes, and no memory for bytes while nothing is
/// unread or unsent.
///
/// What its handler does to it (flush, close, resume_reading, ...) writes to the socket at most and
/// wakes its task; handlers are called from its steps only, so calls never nest.
///
///     open --close()--> closing --all sent--> ended --on_ended()--> lingering --> gone
///       \---abort(), peer reset, close_time_max---^        \------------------------^
class connection final : public stream::connection,
                         public stream::task,
                         public list_hook<aside_tag> {
 public:
  /// Takes over `descriptor`, a connected and non-blocking socket; see await_connected(). `slot`:
  /// the owner's name for it.
  connection(transport_state& shared, precedence, int descriptor, const endpoint& remote,
             const endpoint& local, std::uint32_t slot) noexcept;
  ~connection() override;

  // stream::connection
  void flush(instant now) override;
  [[nodiscard]] char* direct_room(std::size_t size) noexcept override;
  void send_direct(std::size_t size) noexcept override;
  void pause_reading() noexcept override { paused_ = true; }
  void resume_reading() noexcept override;
  void close(instant now) override;
  void abort(instant now) override;
  [[nodiscard]] stream::pending_input pending() const noexcept override;
  [[nodiscard]] endpoint remote() const noexcept override { return remote_; }
  [[nodiscard]] endpoint local() const noexcept override { return local_; }
  [[nodiscard]] stream::local_peer process() const noexcept override { return process_; }
  void set_user_timeout(std::chrono::seconds) noexcept override;
  void set_unsent_max(std::uint32_t bytes) noexcept override;
  /// What the kernel has taken is no longer in output(). Batched bytes are as good as sent.
  [[nodiscard]] std::size_t sent_bytes() const noexcept override { return batched_bytes_; }
  [[nodiscard]] stream::path_facts facts() const noexcept override;

  // For the transport.

  /// The socket is still connecting; `error`: errno of an attempt that has failed already, or 0.
  void await_connected(int error) noexcept;
  /// Takes note of what epoll says, a mask of EPOLLIN and its like.
  void on_ready(std::uint32_t events) noexcept;
  /// The socket is a client of the Unix socket listener.
  void become_local() noexcept;
  /// Replaces on_ready() for the events of such a socket.
  void on_local_events(std::uint32_t events) noexcept;
  /// Tells the handler that it is over. returns: whether the socket lingers; else destroy it.
  [[nodiscard]] bool report_end(instant now);
  /// The socket goes back to the kernel with a RST, at once.
  void reset_socket() noexcept;
  [[nodiscard]] std::uint32_t slot() const noexcept { return slot_; }
  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }
  [[nodiscard]] bool is_background() const noexcept { return precedence_ == precedence::second; }
  void mark_due() noexcept { shared_.tasks.wake(*this); }

  // For the send_batch, of which the connection is a member.

  void describe_batched_send(send_request&) noexcept;
  /// `result`: as in send_request. Leaves output() as it is, because another connection may cause
  /// this call while the handler is writing to reserved room there.
  void on_batched_send(ssize_t result, instant now);

 private:
  enum class phase : std::uint8_t { open, closing, ended, lingering };
  /// Bounds closing and lingering.
  struct deadline final : timer {
    explicit deadline(connection& owner_) noexcept : owner(owner_) {}
    void on_timer(instant now) override { owner.on_deadline(now); }
    connection& owner;
  };

  [[nodiscard]] stream::work_class class_at(instant now) const noexcept;
  /// Reads, writes and calls the handler, one time each at most.
  void step(instant now) override;
  /// The short step of a ring that has lone input and nothing else to do. returns: false if
  /// take_any_step() has to follow, which then reads the ring anew.
  [[nodiscard]] bool take_lone_from_ring(instant now);
  void take_any_step(instant now);
  /// returns: whether the connection is established.
  [[nodiscard]] bool finish_connecting();
  void turn_while_open(instant now);
  void turn_after_close(instant now);
  [[nodiscard]] bool may_read() const noexcept;
  /// Nothing can be sent any more, and no input arrives beyond what the kernel holds.
  [[nodiscard]] bool is_peer_gone() const noexcept { return ready_.is_hung_up() || failure_; }
  /// Reads one quantum. returns: how many new bytes wait to be offered.
  [[nodiscard]] std::size_t receive(instant now);
  /// The same into `room` and further blocks. requires: bytes_max > room.size().
  [[nodiscard]] std::size_t receive_long(mutable_bytes room, std::size_t bytes_max, instant now);
  [[nodiscard]] bool may_read_long(instant now) const noexcept;
  /// `error`: errno, or 0 at the end of the stream.
  void on_nothing_received(int error, instant now);
  /// Like recv(), from the rings if there are any.
  [[nodiscard]] ssize_t read_some(mutable_bytes into, int flags) noexcept;
  /// Grants the request, or ends the connection with an error.
  void switch_to_rings(std::string_view request, instant now);
  void offer(std::size_t new_bytes, instant now);
  /// returns: whether the handler has taken the bytes. requires: they are lone input.
  [[nodiscard]] bool offer_lone(byte_view, instant now);
  /// Takes from the kernel what the handler has taken, and the rest unless the handler has paused.
  void take_peeked();
  /// returns: whether the output has joined the send_batch.
  [[nodiscard]] bool join_batch() noexcept;
  /// Submits the batch if the connection is a member, and releases the output that it has sent.
  void leave_batch() noexcept;
  void send(instant now);
  void on_sent(std::size_t bytes) noexcept;
  /// returns: bytes that the kernel took; 0 stops the sending for now.
  [[nodiscard]] std::size_t send_some(instant now);
  /// returns: as send_request::result.
  [[nodiscard]] ssize_t write_to_socket(instant now) noexcept;
  void on_send_error(int error, instant now);
  void drop_output() noexcept;
  void discard();
  void finish_close(instant now);
  void on_deadline(instant now);
  void wait_for_memory(instant now);
  /// Ends without further words to the peer.
  void lose(stream::end_reason);
  void end(stream::end_reason);
  void close_socket() noexcept;
  [[nodiscard]] stream::end_reason pending_error() const noexcept;

  transport_state& shared_;
  deadline deadline_;
  unread_input unread_;
  stream::input_meter meter_;
  std::unique_ptr<ring_channel> rings_;
  stream::local_peer process_;
  readiness ready_;
  endpoint remote_;
  endpoint local_;
  int descriptor_;
  std::uint32_t slot_;
  std::uint32_t unsent_max_ = 0;     ///< 0: the session has set no limit
  int usual_unsent_max_ = 0;         ///< the socket's option before the session set a limit
  std::size_t discarded_ = 0;        ///< bytes since close()
  std::uint16_t batched_bytes_ = 0;  ///< the front of output() that a batch sends or has sent
  precedence precedence_;
  phase phase_ = phase::open;
  stream::end_reason reason_{};
  std::optional<stream::end_reason>
      failure_;  ///< the socket failed; what was received still counts
  bool connecting_ = false;
  bool in_batch_ = false;
  bool paused_ = false;
  bool has_spoken_ = false;    ///< bytes of the peer have come
  bool offer_due_ = false;     ///< resume_reading() asked for the unread rest to be offered
  bool is_offering_ = false;   ///< on_bytes() is running
  bool peer_ended_ = false;    ///< end of file was read
  bool send_due_ = false;      ///< output waits for a turn
  bool progress_due_ = false;  ///< the handler has not heard yet that its output shrank
};

}  // namespace wirebird::sockets

#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/slice_queue.hh"
#include "dataplane/base/time.hh"
#include "dataplane/stream/local_peer.hh"
#include "dataplane/stream/send_queue.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

/// The seam between transports (tcp over a port, sockets over the kernel) and what lives on their
/// connections. Everything here happens on one worker's thread. No code above can tell which
/// transport it runs on.
namespace wirebird::stream {

struct websocket_link;

/// Why a connection is gone, as its transport knows it.
enum class end_reason : std::uint8_t {
  closed_by_us,   ///< close() ran to its end: all bytes acknowledged or handed to the kernel
  aborted_by_us,  ///< abort()
  peer_closed,    ///< orderly: FIN after FIN
  peer_reset,     ///< RST, or the kernel's ECONNRESET
  timed_out,      ///< retransmissions or window probes went unanswered
  peer_dead,      ///< keepalives went unanswered: nothing was on its way, and the host is gone
  unreachable,    ///< a hard ICMP error, or the kernel's equivalent
  out_of_memory,  ///< the transport could not hold what it must hold
  // Only a filter gives these.
  tls_failed,  ///< the handshake failed, or the peer's certificate is not admitted any more
  throttled,   ///< too many handshakes a second
  bad_record,  ///< the peer broke the rules of TLS after the handshake
};
[[nodiscard]] std::string_view to_string(end_reason) noexcept;

struct tls_facts;

/// The unsent output that a transport takes from a session although the peer reads nothing.
inline constexpr std::size_t send_buffer_bytes = std::size_t{128} * 1024;

/// Two running totals of one direction of a path, modulo 2^32. The transport chooses their common
/// unit, so only the ratio of their increases has a meaning.
struct loss_totals {
  std::uint32_t affected = 0;
  std::uint32_t all = 0;
};

/// What a transport knows of the path to a peer. Zeros where it does not know.
struct path_facts {
  duration round_trip{};                ///< smoothed
  duration variation{};                 ///< of the round trip
  duration timeout{};                   ///< until a retransmission
  std::uint64_t congestion_window = 0;  ///< bytes
  std::uint64_t peer_window = 0;        ///< bytes that the peer has room for
  std::uint64_t in_flight = 0;          ///< bytes sent and not acknowledged
  std::uint64_t retransmitted = 0;      ///< segments, since the start
  std::uint32_t segment_bytes = 0;      ///< payload of a full segment
  std::uint64_t threshold = 0;          ///< of slow start, bytes; 0: no loss has set one
  std::uint64_t false_alarms = 0;       ///< retransmissions that turned out to be needless
  std::uint64_t reordered = 0;   ///< times that a segment arrived after one that was sent later
  duration window_closed{};      ///< how long the peer's window was closed, in all
  std::uint32_t behind_gap = 0;  ///< incoming segments that arrived behind a gap
  loss_totals incoming{};        ///< affected: data that arrived behind a gap
  loss_totals outgoing{};        ///< affected: data that was retransmitted to repair a loss
};

/// Input that has arrived, and that the handler would be offered if it went on reading.
struct pending_input {
  std::size_t bytes = 0;  ///< without those of a running on_bytes(); a filter gives an estimate
  bool has_end = false;   ///< the peer or the network has ended the stream behind these bytes
};

/// What lives on a connection: the broker's session, or a filter in front of it. The connection
/// calls it; calls never nest (nothing that a handler does to its connection calls back before the
/// handler returns).
class handler {
 public:
  /// Bytes have arrived in order. Takes what it wants from the front; what it leaves stays unread
  /// with the transport (and closes the peer's window) and is offered again together with the next
  /// bytes, or after resume_reading(). Not called while reading is paused.
  virtual void on_bytes(slice_queue& unread, instant now) = 0;
  /// A transport may try this before on_bytes(), with all of the unread input, if
  /// input_meter::is_lone() holds for it. The handler keeps no reference to the bytes. returns:
  /// whether it has taken all of them. Otherwise it has taken none, and has not touched its
  /// connection.
  [[nodiscard]] virtual bool on_lone_input(byte_view /*bytes*/, instant /*now*/) { return false; }
  /// The peer will send no more (FIN, end of file); everything before it has been offered. Output
  /// still flows until close().
  virtual void on_end_of_stream(instant now) = 0;
  /// Output was acknowledged (tcp) or accepted by the kernel (sockets): `output().size()` has
  /// fallen.
  virtual void on_progress(instant now) = 0;
  /// The peer or the network has ended the connection in both directions, so output is dropped as
  /// if the peer took it at once. The transport calls this again after each later offer and after
  /// resume_reading(). returns: whether the handler needs more time for the remaining input; it
  /// must limit that time itself. Otherwise on_ended() follows as soon as nothing can be offered.
  [[nodiscard]] virtual bool on_peer_gone(instant /*now*/) { return false; }
  /// Last call: for the handler the connection object is gone when it returns.
  virtual void on_ended(end_reason reason, instant now) = 0;

  // Hints from a transport that handles many connections together, so that their cache misses
  // overlap. They have no visible effect, and may come outside the connection's task or not at all.
  /// on_bytes() or on_progress() is about to be called.
  virtual void prefetch_state() const noexcept {}
  /// The next on_bytes() will begin with these bytes, which are valid during this call only.
  virtual void expect_bytes(byte_view /*bytes*/) noexcept {}

 protected:
  ~handler() = default;
};

/// One open connection, owned by its transport. Ends only through on_ended(), which comes exactly
/// once, also after close() and abort(), and never from within a call that the handler makes.
class connection {
 public:
  explicit connection(arena& memory) noexcept : output_(memory) {}
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  /// Final bytes: write here, then flush() once per iteration.
  [[nodiscard]] virtual send_queue& output() noexcept { return output_; }

  /// Sends what may be sent now; the rest follows as the peer makes room. Once per touched
  /// connection per iteration.
  virtual void flush(instant now) = 0;
  /// returns: `size` bytes in the memory from which the peer reads, or null. The peer can change
  /// them, so the caller only writes there. The room is void after any other call. requires:
  /// output() is empty.
  [[nodiscard]] virtual char* direct_room(std::size_t /*size*/) noexcept { return nullptr; }
  /// Sends the first bytes of that room. They never enter output(), so they have no position, and
  /// no on_progress() follows.
  virtual void send_direct(std::size_t /*size*/) noexcept {}
  /// A hint without visible effect: output is about to be written and flushed.
  virtual void prefetch_output() const noexcept {}
  /// No on_bytes() until resume_reading(); arriving bytes wait and the peer's window closes behind
  /// them.
  virtual void pause_reading() noexcept = 0;
  /// Offers the unread rest again, soon but not from within this call.
  virtual void resume_reading() noexcept = 0;
  /// Orderly end: sends output(), then FIN, for as long as the transport allows. Unread and later
  /// input is thrown away. Idempotent.
  virtual void close(instant now) = 0;
  /// Ends at once: output is thrown away, the peer gets a RST.
  virtual void abort(instant now) = 0;

  /// May cost a system call.
  [[nodiscard]] virtual pending_input pending() const noexcept { return {}; }

  [[nodiscard]] virtual endpoint remote() const noexcept = 0;
  [[nodiscard]] virtual endpoint local() const noexcept = 0;
  [[nodiscard]] virtual local_peer process() const noexcept { return {}; }
  /// null: its listener has no TLS. Lives as long as the connection.
  [[nodiscard]] virtual const tls_facts* tls() const noexcept { return nullptr; }
  /// Null unless this is a WebSocket filter. Good as long as the connection.
  [[nodiscard]] virtual websocket_link* websocket() noexcept { return nullptr; }
  /// Ends the connection when the peer acknowledges nothing for so long while output waits (RFC 793
  /// 3.8, "user timeout"). At least one second; 0: as the transport decides.
  virtual void set_user_timeout(std::chrono::seconds) noexcept {}
  /// Limits the bytes that wait unsent outside output(), as in the kernel or in a ring. 0 restores
  /// the transport's own limit.
  virtual void set_unsent_max(std::uint32_t /*bytes*/) noexcept {}
  /// For a session whose protocol has no timer that would notice a dead peer. Only our own TCP
  /// stack sends keepalive probes then.
  virtual void enable_keepalive(instant /*now*/) noexcept {}
  /// About how much of output() has been sent and only waits for its acknowledgement.
  [[nodiscard]] virtual std::size_t sent_bytes() const noexcept { return facts().in_flight; }
  /// How many bytes of output() a kernel socket would have taken by now: those in flight and
  /// send_buffer_bytes. 0 for a transport whose buffer lies outside output().
  [[nodiscard]] virtual std::size_t buffer_allowance() const noexcept { return 0; }
  /// Whether output waits for its turn at our own NIC. A kernel socket cannot tell.
  [[nodiscard]] virtual bool waits_for_nic() const noexcept { return false; }
  /// For monitoring; may cost a system call.
  [[nodiscard]] virtual path_facts facts() const noexcept { return {}; }
  /// The other end of the TCP connection. Unlike remote(), no PROXY header changes it.
  [[nodiscard]] virtual endpoint peer() const noexcept { return remote(); }

  /// Replaces what lives on the connection, e.g. to put a filter in front. requires: before the
  /// next call to the old one.
  void set_handler(handler& user) noexcept { user_ = &user; }

 protected:
  ~connection() = default;
  [[nodiscard]] handler& user() noexcept { return *user_; }
  [[nodiscard]] const handler* user_if_any() const noexcept { return user_; }
  [[nodiscard]] const send_queue& own_output() const noexcept { return output_; }
  [[nodiscard]] bool has_user() const noexcept { return user_ != nullptr; }
  /// For a transport that has more to do after on_ended().
  void clear_handler() noexcept { user_ = nullptr; }

 private:
  handler* user_ = nullptr;
  send_queue output_;
};

/// What accepts connections: one for each kind of listener.
class acceptor {
 public:
  /// A connection was established. returns: what lives on it from now on (it may write to output()
  /// and flush() at once), or null to refuse: the transport aborts it.
  [[nodiscard]] virtual handler* on_accepted(connection&, instant now) = 0;
  /// Whether a TCP peer may connect at all. A transport asks before it keeps anything of the
  /// connection, reads from it or answers.
  [[nodiscard]] virtual bool allows(const ip_address& /*peer*/) const noexcept { return true; }
  /// A peer that allows() refuses has tried to connect.
  virtual void on_disallowed(const ip_address& /*peer*/) noexcept {}

 protected:
  ~acceptor() = default;
};

}  // namespace wirebird::stream

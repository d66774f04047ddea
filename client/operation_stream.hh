#pragma once

#include "client/byte_queue.hh"
#include "client/channel/channel.hh"
#include "client/operation.hh"
#include "client/settings.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace wirebird::client {

class shm_channel;

/// Adds the PUB or HPUB of a message.
void append_message(byte_queue&, const protocol::message_view&);

/// What a short path has found at the front of the input.
enum class found_in_place : std::uint8_t {
  message,
  nothing,
  other,  ///< input or work for the general path
};

/// Reads and writes whole operations on a channel. Over shared memory, it buffers only those that
/// do not fit into a ring. No call waits.
class operation_stream {
 public:
  /// Makes the channel that the URL selects. Throws a failure.
  operation_stream(const server_url&, const connect_settings&);

  [[nodiscard]] channel& below() noexcept { return *channel_; }
  /// Discards unread input, which came in clear text and may be forged.
  void add_tls(const server_url&, const connect_settings&);

  /// returns: false if no operation is complete. The views of the previous one become invalid.
  /// Throws a failure at the end of the stream, and after a failed write.
  [[nodiscard]] bool read(operation& into);
  /// Makes read() return these operations first. The views of the previous one become invalid.
  void put_back(std::string_view operations);

  /// These queue output for send(). They leave the views of the last operation valid.
  void write(std::string_view operations);
  void write(const protocol::message_view&);
  /// Passes as much output to the channel as it takes.
  void send() {
    if (unsent_ > 0 || !output_.empty()) send_output();
  }
  /// Whether all output that waits for send() has been deferred.
  [[nodiscard]] bool is_all_deferred() const noexcept { return unsent_ == deferred_; }
  /// Lets the output so far wait for as long as read() has input at hand.
  void defer() noexcept { deferred_ = unsent_; }
  void send_unless_deferred() {
    if (deferred_ == 0 || !is_all_deferred() || unparsed_.empty()) send();
  }
  [[nodiscard]] std::size_t buffered_bytes() const noexcept { return output_.size(); }
  /// The errno of a failed write, or 0.
  [[nodiscard]] int write_error() const noexcept { return write_error_; }

  // The short paths for shared memory, in in_place.hh.
  /// Whether the channel is a ring, and no output is buffered in front of it. The next three
  /// functions require this.
  [[nodiscard]] bool writes_in_place() const noexcept {
    return rings_ != nullptr && output_.empty();
  }
  /// As write(), and as send() unless `more_follows`. returns: false if it has written nothing,
  /// because the message would have to be buffered.
  [[nodiscard]] inline bool write_in_place(const protocol::message_view&,
                                           bool more_follows) noexcept;
  /// As read() if no output waits, and the input begins with a whole, plainly spelled message that
  /// `wants()`. Other input stays for read().
  [[nodiscard]] found_in_place read_in_place(operation& into, auto wants) noexcept;
  /// As shm_channel::rests(). requires: read_in_place() has found nothing.
  [[nodiscard]] inline bool rests(clock::time_point now) noexcept;

  /// Whether the server has sent bytes, or made space for refused ones, since the last call.
  [[nodiscard]] bool take_progress() noexcept { return std::exchange(has_progress_, false); }
  /// Sends, and then does as channel::prepare_wait().
  [[nodiscard]] std::optional<pollfd> prepare_wait();
  /// Gives up the channel. `unread` gets the input that was taken from it but not parsed.
  [[nodiscard]] std::unique_ptr<channel> detach(std::string& unread);

 private:
  /// So much queued output leaves without a call of send(). A ring needs no system call for that.
  static constexpr std::size_t socket_batch_bytes = 64 * 1024, ring_batch_bytes = 16 * 1024;

  void send_output();
  void send_buffered();
  void consume_parsed() noexcept;
  /// These return whether `unparsed_` has changed.
  [[nodiscard]] bool fetch();
  [[nodiscard]] bool fetch_copy();
  [[noreturn]] void end(int error) const;

  std::unique_ptr<channel> channel_;
  shm_channel* rings_ = nullptr;  ///< the channel, if it is of this type
  byte_queue input_;
  std::string_view unparsed_;  ///< in `input_`, or in the ring while that is empty
  std::size_t parsed_ = 0;     ///< the size of the operation that the caller still uses
  std::size_t needed_ = 1;     ///< the next operation has at least this size
  byte_queue output_;
  std::size_t unsent_ = 0;    ///< bytes written since the last send()
  std::size_t deferred_ = 0;  ///< the first of them, which defer() has covered
  int write_error_ = 0;
  bool is_blocked_ = false;
  bool has_progress_ = false;
};

}  // namespace wirebird::client

#pragma once

#include "dataplane/stream/translating_filter.hh"
#include "dataplane/stream/websocket_link.hh"
#include "dataplane/websocket/compression.hh"
#include "dataplane/websocket/frames.hh"
#include "dataplane/websocket/stage.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::websocket {

/// One connection of a stage: an HTTP request, then frames. The session sees the payload of all
/// messages as one stream of bytes.
class connection final : public stream::translating_filter,
                         public timer,
                         public stream::table_entry,
                         public places::holder {
 public:
  connection(stage&, stream::connection& wire, instant now);

  [[nodiscard]] stream::websocket_link* websocket() noexcept override { return &link_; }
  void on_progress(instant now) override;

  /// Closes the connection if its request has not arrived.
  void give_up(instant now);

 private:
  /// What comes next from the peer.
  enum class expecting : std::uint8_t { request, frames, nothing };

  [[nodiscard]] std::size_t decode(slice_queue& wire, mutable_bytes room, instant now) override;
  [[nodiscard]] std::size_t encode(std::uint64_t position, std::size_t count, instant now) override;
  void encode_end(instant now) override;
  void on_gone(stream::end_reason, instant now) override;
  /// The handshake is late, or compressed input may go on.
  void on_timer(instant now) override;

  void read_request(slice_queue& wire, instant now);
  void answer_request(instant now);

  // Each cuts what it has written off `room`. returns: whether to read on.
  [[nodiscard]] bool read_frame(slice_queue& wire, mutable_bytes& room, instant now);
  [[nodiscard]] bool read_compressed(slice_queue& wire, mutable_bytes& room, instant now);
  /// returns: bytes of `payload` taken.
  std::size_t decompress(byte_view payload, mutable_bytes& room);

  /// returns: whether it wrote a pong, which needs a flush.
  bool write_owed_pong();
  bool write_control(opcode, const control_payload&);

  [[nodiscard]] bool is_stranger() const noexcept { return !is_upgraded_ || link_.awaits_login; }
  /// After each read: takes, renews or leaves its place. May evict a stranger.
  void settle_place(instant now);
  /// returns: whether there is a place among the clients. May evict one that is silent.
  [[nodiscard]] bool find_place(instant now);
  /// Frees its unfinished input at once, and closes it soon.
  void evict();

  /// Ends the input for a fault of the peer. `why`: a constant.
  void fail(counter&, stream::close_status, std::string_view why);
  void stop_reading() noexcept;

  stage& stage_;
  stream::websocket_link link_;
  std::string request_;  ///< as far as it has arrived
  frame_reader frames_;
  inflater inflater_;
  std::optional<control_payload> owed_pong_;
  std::optional<stream::close_status> peer_status_;  ///< of its close frame, which we echo
  std::uint64_t pongs_end_ = 0;                      ///< position in below().output()
  std::size_t waiting_pongs_ = 0;   ///< written since the peer had acknowledged all of them
  std::size_t inflated_bytes_ = 0;  ///< in or out, whichever was more
  std::size_t turn_bytes_ = 0;      ///< compressed input since it last waited
  instant heard_at_{};
  expecting expecting_ = expecting::request;
  bool is_upgraded_ = false;
  bool was_stalled_ = false;
};

}  // namespace wirebird::websocket

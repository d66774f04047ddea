#pragma once

#include "dataplane/base/datagram.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/stream/send_queue.hh"
#include "dataplane/tcp/counters.hh"
#include "dataplane/tcp/dscp_table.hh"
#include "dataplane/tcp/flow.hh"
#include "dataplane/tcp/options.hh"
#include "dataplane/tcp/segments/segment.hh"

#include <cstdint>

namespace wirebird::tcp {

/// Builds segments in frames and hands them to the sink; the only place that does. One per stack.
class emitter {
 public:
  emitter(frame_pool& frames, datagram_sink& sink, const port_capabilities& port,
          const options& settings, counters& counts) noexcept
      : frames_(frames),
        sink_(sink),
        counts_(counts),
        send_cost_(settings.send_cost),
        uses_ecn_(settings.ecn),
        fills_checksums_(port.fills_checksums),
        sends_large_(port.sends_attached_text) {}

  /// A part of a send queue.
  struct text {
    stream::send_queue& queue;
    std::uint64_t position;
    std::uint32_t size;  ///< above `mss` only if sends_large(), and what a frame can attach
    std::uint32_t mss;
  };
  /// What all segments of one connection have in common; the first of them fills it in.
  struct flow_cache {
    header_template headers;
    std::uint16_t checksum_seed = 0;
  };
  /// Sends `what`, whose ports are filled in here.
  /// returns: false when the sink has no room or the pool no frame; then nothing was sent.
  [[nodiscard]] bool send(const four_tuple&, flow_cache&, segment& what, const text&, instant now);
  /// The same without payload.
  [[nodiscard]] bool send(const four_tuple&, flow_cache&, segment& what, instant now);
  /// The same for a single segment of a flow.
  [[nodiscard]] bool send(const four_tuple&, segment what, instant now);

  /// Answers a segment that belongs to no connection (RFC 9293 3.10.7.1); never one with RST.
  /// Other packets take precedence when the link or the worker's time runs short.
  void refuse(const four_tuple&, const segment& arrived, instant now);

  /// Whether the port takes many segments of text behind one header.
  [[nodiscard]] bool sends_large() const noexcept { return sends_large_; }
  /// Segments the sink would take now.
  [[nodiscard]] std::size_t room() const noexcept { return sink_.room(); }
  [[nodiscard]] std::size_t room_for_small() const noexcept { return sink_.room_for_small(); }
  /// The largest MSS that a segment over this link and in one frame allows.
  [[nodiscard]] std::uint16_t mss(const four_tuple&) const noexcept;
  [[nodiscard]] bool uses_ecn() const noexcept { return uses_ecn_; }
  [[nodiscard]] dscp_table& dscps() noexcept { return dscps_; }

  std::uint32_t large_bytes_max = frame::attached_bytes_max;  ///< the payload of a large segment

 private:
  void finish(const four_tuple&, flow_cache&, frame&&, ecn_field, instant now);
  [[nodiscard]] frame begin(const four_tuple&, segment& what, const flow_cache&, bool is_large);

  frame_pool& frames_;
  datagram_sink& sink_;
  counters& counts_;
  duration send_cost_;
  instant resets_paid_at_ = instant::min();  ///< when the worker has made up for the resets so far
  bool uses_ecn_;
  bool fills_checksums_;
  bool sends_large_;
  dscp_table dscps_;
};

}  // namespace wirebird::tcp

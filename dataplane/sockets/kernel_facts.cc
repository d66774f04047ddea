#include "dataplane/sockets/kernel_facts.hh"

#include <chrono>
#include <cstdint>

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace wirebird::sockets {

stream::path_facts kernel_facts(int descriptor) noexcept {
  constexpr std::uint32_t no_threshold = 0x7fffffff;  // before the first loss
  // An older kernel fills less of it: the rest stays zero.
  tcp_info told{};
  socklen_t size = sizeof told;
  if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &told, &size) != 0) return {};
  return {.round_trip = std::chrono::microseconds(told.tcpi_rtt),
          .variation = std::chrono::microseconds(told.tcpi_rttvar),
          .timeout = std::chrono::microseconds(told.tcpi_rto),
          .congestion_window = std::uint64_t{told.tcpi_snd_cwnd} * told.tcpi_snd_mss,
          .peer_window = told.tcpi_snd_wnd,
          .in_flight = std::uint64_t{told.tcpi_unacked} * told.tcpi_snd_mss,
          .retransmitted = told.tcpi_total_retrans,
          .segment_bytes = told.tcpi_snd_mss,
          .threshold = told.tcpi_snd_ssthresh < no_threshold
                           ? std::uint64_t{told.tcpi_snd_ssthresh} * told.tcpi_snd_mss
                           : 0,
          .false_alarms = told.tcpi_dsack_dups,
          .reordered = told.tcpi_reord_seen,
          .window_closed = std::chrono::microseconds(told.tcpi_rwnd_limited),
          .behind_gap = told.tcpi_rcv_ooopack,
          .incoming = {told.tcpi_rcv_ooopack, told.tcpi_data_segs_in},
          .outgoing = {told.tcpi_total_retrans - told.tcpi_dsack_dups, told.tcpi_data_segs_out}};
}

}  // namespace wirebird::sockets

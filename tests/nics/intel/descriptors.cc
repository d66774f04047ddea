// The positions of the fields are those in base/ixgbe_type.h, base/i40e_type.h and
// base/ice_lan_tx_rx.h of DPDK's drivers.
#include "tests/nics/intel/descriptors.hh"

#include <rte_mbuf_core.h>

namespace wirebird::fake::intel {

namespace {

/// The field of `width` bits that begins at bit `first`.
template <typename Number = std::uint16_t>
Number field(std::uint64_t word, unsigned first, unsigned width) {
  return static_cast<Number>(word >> first & ((std::uint64_t{1} << width) - 1));
}

bool has_bit(std::uint64_t word, unsigned bit) {
  return (word >> bit & 1) != 0;
}

std::uint64_t bit_if(bool is_set, unsigned bit) {
  return is_set ? std::uint64_t{1} << bit : 0;
}

void request_tso(send_request& request, std::uint16_t mss, std::uint32_t payload_bytes) {
  request.flags |= RTE_MBUF_F_TX_TCP_SEG;
  request.mss = mss;
  request.packet_bytes =
      payload_bytes + request.ethernet_bytes + request.ip_bytes + request.tcp_bytes;
}

}  // namespace

std::optional<send_buffer> send_decoder::read(const send_descriptor& entry) {
  return format_ == family::ixgbe ? read_ixgbe(entry) : read_i40e(entry);
}

std::optional<send_buffer> send_decoder::read_ixgbe(const send_descriptor& entry) {
  const std::uint64_t word = entry[1];
  send_descriptor& context = contexts_[field(word, 36, 1)];
  constexpr unsigned context_type = 2;
  if (field(word, 20, 4) == context_type) {
    context = entry;
    return std::nullopt;
  }
  const auto length = field<std::uint32_t>(word, 46, 18);
  send_request request;
  request.packet_bytes = length;
  if (has_bit(word, 40)) request.flags |= RTE_MBUF_F_TX_IP_CKSUM;
  if (has_bit(word, 41)) request.flags |= RTE_MBUF_F_TX_TCP_CKSUM;
  if (request.flags != 0) {
    request.flags |= has_bit(context[1], 10) ? RTE_MBUF_F_TX_IPV4 : RTE_MBUF_F_TX_IPV6;
    request.ip_bytes = field(context[0], 0, 9);
    request.ethernet_bytes = field(context[0], 9, 7);
    request.tcp_bytes = field(context[1], 40, 8);
  }
  if (has_bit(word, 31)) request_tso(request, field(context[1], 48, 16), length);
  return send_buffer{entry[0], field(word, 0, 16), has_bit(word, 24), has_bit(word, 27), request};
}

std::optional<send_buffer> send_decoder::read_i40e(const send_descriptor& entry) {
  const std::uint64_t word = entry[1];
  constexpr unsigned context_type = 1;
  if (field(word, 0, 4) == context_type) {
    contexts_[0] = entry;
    return std::nullopt;
  }
  constexpr std::array<std::uint64_t, 4> ip_types{0, RTE_MBUF_F_TX_IPV6, RTE_MBUF_F_TX_IPV4,
                                                  RTE_MBUF_F_TX_IPV4 | RTE_MBUF_F_TX_IP_CKSUM};
  send_request request;
  request.flags = ip_types[field(word, 9, 2)];
  if (field(word, 12, 2) == 1) request.flags |= RTE_MBUF_F_TX_TCP_CKSUM;
  request.ethernet_bytes = static_cast<std::uint16_t>(2 * field(word, 16, 7));
  request.ip_bytes = static_cast<std::uint16_t>(4 * field(word, 23, 7));
  request.tcp_bytes = static_cast<std::uint16_t>(4 * field(word, 30, 4));
  if (const std::uint64_t context = contexts_[0][1]; has_bit(context, 4))
    request_tso(request, field(context, 50, 14), field<std::uint32_t>(context, 30, 18));
  contexts_[0] = {};
  return send_buffer{entry[0], field(word, 34, 14), has_bit(word, 4), has_bit(word, 5), request};
}

void send_decoder::mark_done(send_descriptor& entry) const {
  entry[1] = format_ == family::ixgbe ? std::uint64_t{1} << 32 : 0xf;
}

void write_back(family format, const received_frame& frame, std::uint64_t* descriptor) {
  constexpr std::uint64_t done_and_last = 3;
  const std::uint64_t size = frame.size;
  const std::uint64_t hash = frame.hash.value_or(0);
  const bool has_hash = frame.hash.has_value();
  const bool is_checked = frame.checksum_flags != 0;
  const bool has_bad_ip = (frame.checksum_flags & RTE_MBUF_F_RX_IP_CKSUM_BAD) != 0;
  const bool has_bad_tcp = (frame.checksum_flags & RTE_MBUF_F_RX_L4_CKSUM_BAD) != 0;
  if (format == family::ixgbe) {
    descriptor[0] = hash << 32 | bit_if(has_hash, 0);
    descriptor[1] = size << 32 | bit_if(has_bad_ip, 31) | bit_if(has_bad_tcp, 30) |
                    bit_if(is_checked, 6) | bit_if(is_checked, 5) | done_and_last;
  } else if (format == family::i40e) {
    descriptor[0] = hash << 32;
    descriptor[2] = descriptor[3] = 0;
    descriptor[1] = size << 38 | bit_if(has_bad_tcp, 23) | bit_if(has_bad_ip, 22) |
                    bit_if(has_hash, 13) | bit_if(has_hash, 12) | bit_if(is_checked, 3) |
                    done_and_last;
  } else {
    constexpr std::uint64_t profile_id = 22;  // ICE_RXDID_COMMS_OVS
    constexpr std::uint64_t no_flow_id = 0xffff'ffff;
    descriptor[0] = size << 32 | profile_id;
    descriptor[2] = 0;
    descriptor[3] = hash;
    descriptor[1] = no_flow_id << 32 | bit_if(has_hash, 12) | bit_if(has_bad_tcp, 5) |
                    bit_if(has_bad_ip, 4) | bit_if(is_checked, 3) | done_and_last;
  }
}

}  // namespace wirebird::fake::intel

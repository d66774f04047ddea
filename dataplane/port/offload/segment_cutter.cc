#include "dataplane/port/offload/segment_cutter.hh"

#include "dataplane/port/offload/vlan_tag.hh"

#include <algorithm>
#include <cstring>

namespace wirebird::port {

segment_cutter::segment_cutter(byte_view large, std::uint32_t segment_bytes) noexcept
    : large_(large), tag_bytes_(vlan_tag::bytes_in(large)), segment_bytes_(segment_bytes) {
  if (segment_bytes > 0) layout_ = tcp_layout_of(large.subspan(tag_bytes_)).value_or(tcp_layout{});
}

void segment_cutter::cut_next(frame& into) noexcept {
  const std::uint32_t headers = tag_bytes_ + layout_.payload_at;
  const std::uint32_t size =
      std::min({segment_bytes_, layout_.payload_bytes - cut_bytes_, into.tailroom() - headers});
  const mutable_bytes bytes = into.append(headers + size);
  std::memcpy(bytes.data(), large_.data(), headers);
  std::memcpy(&bytes[headers], &large_[headers + cut_bytes_], size);
  finish_ip_header(bytes.subspan(tag_bytes_), layout_.with_payload(size));

  std::uint8_t* const tcp = &bytes[tag_bytes_ + layout_.tcp_at];
  store_be32(tcp + field::tcp_sequence, load_be32(tcp + field::tcp_sequence) + cut_bytes_);
  cut_bytes_ += size;
  constexpr auto not_of_the_end = static_cast<std::uint8_t>(~(tcp_flag::fin | tcp_flag::psh));
  if (!is_done()) tcp[field::tcp_flags] &= not_of_the_end;
}

}  // namespace wirebird::port

#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/sending/sender.hh"

#include <algorithm>

// The size of segments: path MTU (RFC 1191) and black holes (RFC 2923 2.1).
namespace wirebird::tcp {

std::uint32_t sender::packet_bytes() const noexcept {
  const bool v4 = tuple_.remote.address.is_v4();
  const std::uint32_t headers = v4 ? limits::headers_v4 : limits::headers_v6;
  return snd_.mss + headers + (agreed_.stamps ? timestamps_bytes : 0);
}

void sender::set_packet_bytes(std::uint32_t size) noexcept {
  snd_.mss = snd_.mss + size - packet_bytes();
  losses_.set_mss(snd_.mss);
}

bool sender::on_too_big(std::uint32_t mtu, instant now) noexcept {
  if (mtu == 0)
    for (const std::uint32_t plateau : limits::path_mtu_plateaus)
      if (mtu == 0 && plateau < packet_bytes()) mtu = plateau;
  if (!shrink_to(mtu, env_.counts.path_mtu_lowered, now)) return false;
  env_.path_mtus.remember({tuple_.remote.address, path_mtu_until_, packet_bytes()});
  return true;
}

void sender::recall_path_mtu(instant now) noexcept {
  const path_mtu_cache::entry* const known = env_.path_mtus.find(tuple_.remote.address, now);
  if (known == nullptr || known->mtu >= packet_bytes()) return;
  set_packet_bytes(known->mtu);
  path_mtu_until_ = known->until;
}

bool sender::shrink_to(std::uint32_t mtu, counter& reason, instant now) noexcept {
  if (const std::uint32_t size = black_hole_.stop(); size != 0) set_packet_bytes(size);
  const std::uint32_t wanted = std::max(mtu, limits::path_mtu_floor);
  if (wanted >= packet_bytes()) {
    env_.counts.path_errors_ignored.add();
    return false;
  }
  reason.add();
  set_packet_bytes(wanted);
  path_mtu_until_ = now + limits::path_mtu_ages;
  // What is in flight was too big, so it goes again at once. That is no sign of congestion, and no
  // more goes than the congestion window allows (RFC 1191 6.4).
  losses_.send_again();
  return true;
}

void sender::suspect_black_hole(instant now) noexcept {
  if (!is_open_ || snd_.wnd == 0) return;
  const std::uint32_t text = std::min({snd_.mss, snd_.wnd, bytes_between(snd_.una, data_end())});
  const std::uint32_t full = packet_bytes();
  const auto next = black_hole_.on_timeout(snd_.una, full - snd_.mss + text, full, timeouts_);
  if (next.is_known)
    static_cast<void>(shrink_to(next.size, env_.counts.path_mtu_black_holes, now));
  else if (next.size != 0)
    set_packet_bytes(next.size);
}

// Perhaps the path is wider by now; a larger segment will tell.
void sender::forget_path_mtu() noexcept {
  path_mtu_until_ = never;
  black_hole_.stop();
  snd_.mss = full_segment(agreed_);
  losses_.set_mss(snd_.mss);
}

}  // namespace wirebird::tcp

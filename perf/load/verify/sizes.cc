#include "perf/load/verify/sizes.hh"

#include <algorithm>
#include <initializer_list>
#include <string>

namespace wirebird::load {

namespace {

using size_list = std::initializer_list<std::size_t>;

/// Exceeds three segments at any MTU up to 1500, and two buffers of 2 KiB.
constexpr std::size_t every_size_max = 4608;
constexpr std::size_t tso_bytes_max = 65'535;
constexpr std::size_t mbuf_bytes = 2048;
constexpr std::size_t ethernet_header_bytes = 14;

std::vector<std::size_t> boundaries_up_to(std::size_t own_mtu, std::size_t size_max) {
  std::vector<std::size_t> all{size_max};
  // IPv4 and IPv6, without and with TCP timestamps.
  for (const std::size_t headers : size_list{40, 52, 60, 72}) {
    for (const std::size_t mtu : size_list{1280, 1450, 1460, 1500, 8896, 9000, 9001, own_mtu}) {
      const std::size_t mss = mtu - headers;
      const std::size_t most = (tso_bytes_max - headers) / mss;
      for (const std::size_t segments : size_list{1, 2, 3, most, most + 1})
        all.push_back(segments * mss);
    }
    all.push_back(tso_bytes_max - headers);
    for (const std::size_t frame : size_list{6144, 8192, 16'384, 32'768, tso_bytes_max})
      all.push_back(frame - headers - ethernet_header_bytes);
  }
  for (std::size_t size = mbuf_bytes; size <= tso_bytes_max; size += mbuf_bytes)
    all.push_back(size);
  for (std::size_t size = tso_bytes_max + 1; size <= size_max; size *= 2) all.push_back(size);
  return all;
}

}  // namespace

std::vector<std::size_t> boundary_sizes(std::size_t subject_bytes, std::size_t mtu,
                                        std::size_t size_max) {
  std::vector<std::size_t> sizes;
  for (std::size_t size = 0; size <= every_size_max; ++size) sizes.push_back(size);
  for (const std::size_t boundary : boundaries_up_to(mtu, size_max)) {
    const std::size_t around_pub =
        subject_bytes + ("PUB  " + std::to_string(boundary) + "\r\n\r\n").size();
    const std::size_t around_msg = around_pub + 2;  // the sid
    for (const std::size_t framing : size_list{0, around_pub, around_msg})
      for (std::size_t i = 0; i < 3 && boundary > framing; ++i)
        sizes.push_back(boundary - framing - 1 + i);
  }
  std::erase_if(sizes, [size_max](std::size_t size) { return size > size_max; });
  std::sort(sizes.begin(), sizes.end());
  sizes.erase(std::unique(sizes.begin(), sizes.end()), sizes.end());
  return sizes;
}

}  // namespace wirebird::load

#include "dataplane/port/xdp/xdp_sockets.hh"

#include "dataplane/port/xdp/bpf.hh"

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>

#include <linux/if_xdp.h>
#include <sys/socket.h>

namespace wirebird::port {

namespace {

bool is_xdp_socket(int descriptor) {
  int domain = 0;
  socklen_t size = sizeof(domain);
  return getsockopt(descriptor, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_XDP;
}

bool is_sockets_map(int descriptor) {
  std::error_code ignored;
  const std::filesystem::path link = "/proc/self/fd/" + std::to_string(descriptor);
  bpf_map_info info{};
  return std::filesystem::read_symlink(link, ignored) == "anon_inode:bpf-map" &&
         read_bpf_info(descriptor, info) && info.type == BPF_MAP_TYPE_XSKMAP;
}

/// returns: the descriptors of this process that pass the test, in ascending order.
std::vector<int> own_descriptors(bool (*is_wanted)(int), const std::vector<int>& except) {
  std::vector<int> found;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored)) {
    const int descriptor = std::stoi(entry.path().filename());
    if (is_wanted(descriptor) && std::ranges::count(except, descriptor) == 0)
      found.push_back(descriptor);
  }
  std::ranges::sort(found);
  return found;
}

}  // namespace

xdp_descriptors own_xdp_descriptors(const xdp_descriptors& earlier) {
  return {own_descriptors(is_xdp_socket, earlier.sockets),
          own_descriptors(is_sockets_map, earlier.maps)};
}

bool is_zero_copy(int xdp_socket) noexcept {
  xdp_options options{};
  socklen_t size = sizeof(options);
  return getsockopt(xdp_socket, SOL_XDP, XDP_OPTIONS, &options, &size) == 0 &&
         (options.flags & XDP_OPTIONS_ZEROCOPY) != 0;
}

device_losses losses_of(int xdp_socket) noexcept {
  xdp_statistics said{};
  socklen_t size = sizeof(said);
  if (getsockopt(xdp_socket, SOL_XDP, XDP_STATISTICS, &said, &size) != 0) return {};
  return {.missed = said.rx_ring_full,
          .receive_errors = said.rx_dropped + said.rx_invalid_descs,
          .no_frame = said.rx_fill_ring_empty_descs,
          .send_errors = said.tx_invalid_descs};
}

}  // namespace wirebird::port

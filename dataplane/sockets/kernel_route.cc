#include "dataplane/sockets/kernel_route.hh"

#include "protocol/netlink.hh"

#include <sys/socket.h>

namespace wirebird::sockets {

kernel_route find_kernel_route(const ip_address& to) noexcept {
  const std::string address(as_text(byte_view(to.octets).last(to.is_v4() ? 4 : 16)));
  rtmsg wanted{};
  wanted.rtm_family = to.is_v4() ? AF_INET : AF_INET6;
  wanted.rtm_dst_len = static_cast<std::uint8_t>(8 * address.size());
  wanted.rtm_flags = RTM_F_FIB_MATCH;
  const auto answer = netlink::route_socket().get(
      {RTM_GETROUTE, netlink::bytes_of(wanted) + netlink::encoded({RTA_DST, address})});
  if (!answer) return kernel_route::none;
  const auto route = netlink::header_in<rtmsg>(answer->body);
  if (route.rtm_type == RTN_LOCAL) return kernel_route::direct;
  if (route.rtm_type != RTN_UNICAST) return kernel_route::none;
  const bool names_router =
      !netlink::attributes_of<rtmsg>(*answer, {RTA_GATEWAY, RTA_VIA, RTA_MULTIPATH}).empty();
  return route.rtm_dst_len == 0 || names_router ? kernel_route::through_router
                                                : kernel_route::direct;
}

}  // namespace wirebird::sockets

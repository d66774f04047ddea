#include "dataplane/sockets/kernel_route.hh"

#include "dataplane/base/owned_descriptor.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>

#include <linux/rtnetlink.h>
#include <sys/socket.h>

namespace wirebird::sockets {

namespace {

/// See rtnetlink(7).
struct route_message {
  nlmsghdr head;
  rtmsg route;
  std::array<std::uint8_t, 1024> attributes;
};
constexpr std::size_t route_head_bytes = offsetof(route_message, attributes);

route_message route_request(const ip_address& to) noexcept {
  const byte_view address = byte_view(to.octets).last(to.is_v4() ? 4 : 16);
  const rtattr destination{static_cast<std::uint16_t>(sizeof(rtattr) + address.size()), RTA_DST};
  route_message request{};
  request.head.nlmsg_len = static_cast<std::uint32_t>(route_head_bytes + destination.rta_len);
  request.head.nlmsg_type = RTM_GETROUTE;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.route.rtm_family = to.is_v4() ? AF_INET : AF_INET6;
  request.route.rtm_dst_len = static_cast<std::uint8_t>(8 * address.size());
  request.route.rtm_flags = RTM_F_FIB_MATCH;
  std::memcpy(request.attributes.data(), &destination, sizeof destination);
  std::memcpy(request.attributes.data() + sizeof destination, address.data(), address.size());
  return request;
}

bool names_router(byte_view attributes) noexcept {
  rtattr each{};
  for (std::size_t at = 0; at + sizeof each <= attributes.size();
       at += std::max<std::size_t>(sizeof each, RTA_ALIGN(each.rta_len))) {
    std::memcpy(&each, attributes.data() + at, sizeof each);
    if (each.rta_type == RTA_GATEWAY || each.rta_type == RTA_VIA || each.rta_type == RTA_MULTIPATH)
      return true;
  }
  return false;
}

}  // namespace

kernel_route find_kernel_route(const ip_address& to) noexcept {
  const owned_descriptor kernel(
      socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
  route_message message = route_request(to);
  if (!kernel || send(kernel.get(), &message, message.head.nlmsg_len, 0) < 0)
    return kernel_route::none;
  // The kernel has answered within send().
  const ssize_t size = recv(kernel.get(), &message, sizeof message, 0);
  if (size < static_cast<ssize_t>(route_head_bytes) || message.head.nlmsg_type != RTM_NEWROUTE)
    return kernel_route::none;
  if (message.route.rtm_type == RTN_LOCAL) return kernel_route::direct;
  if (message.route.rtm_type != RTN_UNICAST) return kernel_route::none;
  const byte_view attributes(message.attributes.data(),
                             static_cast<std::size_t>(size) - route_head_bytes);
  return message.route.rtm_dst_len == 0 || names_router(attributes) ? kernel_route::through_router
                                                                    : kernel_route::direct;
}

}  // namespace wirebird::sockets

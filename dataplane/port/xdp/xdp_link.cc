#include "dataplane/port/xdp/xdp_link.hh"

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/xdp/bpf.hh"
#include "dataplane/port/xdp/xdp_sockets.hh"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include <linux/if_link.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

int link_program(int program, unsigned interface_index, std::uint32_t flags) {
  bpf_attr arguments = no_bpf_arguments();
  arguments.link_create.prog_fd = static_cast<std::uint32_t>(program);
  arguments.link_create.target_ifindex = interface_index;
  arguments.link_create.attach_type = BPF_XDP;
  arguments.link_create.flags = flags;
  return bpf(BPF_LINK_CREATE, arguments);
}

/// RTM_SETLINK with IFLA_XDP { IFLA_XDP_FD -1, IFLA_XDP_FLAGS }: takes the program off.
struct detach_request {
  nlmsghdr header;
  ifinfomsg link;
  rtattr xdp;
  rtattr descriptor_head;
  std::int32_t descriptor;
  rtattr flags_head;
  std::uint32_t flags;
};

int detach(unsigned interface_index, std::uint32_t flags) {
  const owned_descriptor descriptor(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
  if (!descriptor) return errno;
  detach_request request{};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = RTM_SETLINK;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
  request.link.ifi_family = AF_UNSPEC;
  request.link.ifi_index = static_cast<int>(interface_index);
  request.xdp = {sizeof(request) - offsetof(detach_request, xdp), IFLA_XDP | NLA_F_NESTED};
  request.descriptor_head = {RTA_LENGTH(sizeof(request.descriptor)), IFLA_XDP_FD};
  request.descriptor = -1;
  request.flags_head = {RTA_LENGTH(sizeof(request.flags)), IFLA_XDP_FLAGS};
  request.flags = flags;
  std::array<std::uint8_t, 4096> answer{};
  ssize_t size = send(descriptor.get(), &request, sizeof(request), 0);
  if (size > 0) size = recv(descriptor.get(), answer.data(), answer.size(), 0);
  const int error = size < 0 ? errno : 0;
  if (error != 0) return error;
  nlmsgerr result{};
  if (static_cast<std::size_t>(size) < NLMSG_LENGTH(sizeof(result.error))) return EPROTO;
  std::memcpy(&result.error, answer.data() + NLMSG_HDRLEN, sizeof(result.error));
  return -result.error;
}

}  // namespace

result<std::unique_ptr<xdp_link>> xdp_link::take_over(const std::string& interface,
                                                      const own_traffic& wanted) {
  const auto failure = [&](const std::string& what) {
    return error_result("interface " + interface + ": " + what);
  };
  const auto facts = facts_of_interface(interface);
  if (!facts || facts->xdp_program == 0) return failure("the driver's XDP program is gone");
  const int sockets = own_sockets_map();
  if (sockets < 0) return failure("cannot find the driver's map of sockets: is /proc mounted?");
  auto program = xdp_program::load(sockets, wanted);
  if (!program) return failure(program.error);

  const bool native = facts->xdp_mode == XDP_ATTACHED_DRV;
  const std::uint32_t flags = native ? XDP_FLAGS_DRV_MODE : XDP_FLAGS_SKB_MODE;
  int error = detach(facts->index, flags);
  int link = -1;
  if (error == 0) {
    link = link_program(program.value->descriptor(), facts->index, flags);
    if (link < 0) error = errno;
  }
  if (link < 0)
    return failure(std::string("cannot tie our XDP program to it: ") + std::strerror(error));
  return {std::unique_ptr<xdp_link>(new xdp_link(std::move(program.value), link, native))};
}

}  // namespace wirebird::port

#include "dataplane/port/xdp/xdp_link.hh"

#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/xdp/bpf.hh"
#include "protocol/netlink.hh"

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include <linux/if_link.h>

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

/// Takes the XDP program off an interface. returns: errno, or 0.
int detach(unsigned interface_index, std::uint32_t flags) {
  using netlink::bytes_of, netlink::encoded;
  ifinfomsg link{};
  link.ifi_index = static_cast<int>(interface_index);
  const std::string xdp =
      encoded({IFLA_XDP_FD, bytes_of(-1)}) + encoded({IFLA_XDP_FLAGS, bytes_of(flags)});
  return netlink::route_socket().create(
      {RTM_SETLINK, bytes_of(link) + encoded({IFLA_XDP | NLA_F_NESTED, xdp})});
}

}  // namespace

result<std::unique_ptr<xdp_link>> xdp_link::take_over(const std::string& interface,
                                                      const own_traffic& wanted, int sockets) {
  const auto failure = [&](const std::string& what) {
    return std::unexpected("interface " + interface + ": " + what);
  };
  const auto facts = facts_of_interface(interface);
  if (!facts || facts->xdp_program == 0) return failure("the driver's XDP program is gone");
  if (sockets < 0) return failure("cannot find the driver's map of sockets: is /proc mounted?");
  auto program = xdp_program::load(sockets, wanted);
  if (!program) return failure(program.error());

  const bool native = facts->xdp_mode == XDP_ATTACHED_DRV;
  const std::uint32_t flags = native ? XDP_FLAGS_DRV_MODE : XDP_FLAGS_SKB_MODE;
  int error = detach(facts->index, flags);
  int link = -1;
  if (error == 0) {
    link = link_program((*program)->descriptor(), facts->index, flags);
    if (link < 0) error = errno;
  }
  if (link < 0)
    return failure(std::string("cannot tie our XDP program to it: ") + std::strerror(error));
  return std::unique_ptr<xdp_link>(new xdp_link(std::move(*program), link, native));
}

}  // namespace wirebird::port

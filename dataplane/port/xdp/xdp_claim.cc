#include "dataplane/port/xdp/xdp_claim.hh"

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/xdp/xdp_rights.hh"

#include <cerrno>
#include <cstddef>
#include <cstring>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

std::string why_no_sockets() {
  if (std::string missing = missing_xdp_capabilities(); !missing.empty()) return missing;
  const owned_descriptor descriptor(socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0));
  if (descriptor) return {};
  if (errno == EAFNOSUPPORT)
    return "this kernel has no AF_XDP sockets (CONFIG_XDP_SOCKETS), or the service manager forbids "
           "them (systemd: add AF_XDP to RestrictAddressFamilies)";
  return std::string("cannot open an AF_XDP socket: ") + std::strerror(errno);
}

/// Whether root or our own user listens at the name: only such a process can read an interface. Any
/// other may take the name, too, and must not keep us out by that. In doubt the XDP program tells.
bool is_held_by_a_reader(int descriptor, const sockaddr* address, socklen_t size) {
  ucred holder{};
  socklen_t holder_size = sizeof holder;
  return connect(descriptor, address, size) == 0 &&
         getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &holder, &holder_size) == 0 &&
         (holder.uid == 0 || holder.uid == geteuid());
}

/// Takes the name for this interface. returns: a descriptor, which holds it unless a process
/// without rights does; or -1.
int hold_name(unsigned interface_index) {
  owned_descriptor descriptor(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!descriptor) return -1;
  const std::string name = "wirebird-af_xdp-" + std::to_string(interface_index);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path + 1, sizeof(address.sun_path) - 2);  // a leading 0: abstract
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  const auto* const at = reinterpret_cast<const sockaddr*>(&address);
  if (bind(descriptor.get(), at, size) == 0 ? listen(descriptor.get(), SOMAXCONN) == 0
                                            : !is_held_by_a_reader(descriptor.get(), at, size))
    return descriptor.release();
  return -1;
}

/// returns: why an interface with `there` receive queues would lose packets, or an empty text.
std::string advice_on_queues(const nic_spec& spec, unsigned there, unsigned queues) {
  if (there <= queues || spec.queues_chosen) return {};
  return "interface " + spec.name + " has " + std::to_string(there) + " receive queues and " +
         std::to_string(queues) + " would be read: ethtool -L " + spec.name + " combined " +
         std::to_string(queues) + ", or steer with ethtool -N and say queue=N";
}

/// What is in the way of reading `queues` of this interface, or an empty text.
std::string obstacle(const nic_spec& spec, const interface_facts& facts, unsigned queues) {
  const std::string& name = spec.name;
  if (!facts.up) return "interface " + name + " is down: ip link set " + name + " up";
  if (facts.xdp_program != 0)
    return "interface " + name + " has an XDP program already (id " +
           std::to_string(facts.xdp_program) +
           "): another program serves it, or left that behind and `ip link set dev " + name +
           " xdp off` removes it";
  const unsigned there = receive_queues_of(name);
  if (spec.first_queue + queues > there)
    return "interface " + name + " has " + std::to_string(there) + " receive queues, and queue " +
           std::to_string(spec.first_queue + queues - 1) + " is asked for";
  return advice_on_queues(spec, there, queues);
}

}  // namespace

result<std::unique_ptr<xdp_claim>> xdp_claim::take(const nic_spec& spec, unsigned queues) {
  const auto facts = facts_of_interface(spec.name);
  if (!facts)
    return std::unexpected("there is no interface " + spec.name + " in this network namespace");
  if (std::string why = why_no_sockets(); !why.empty())
    return std::unexpected("interface " + spec.name + ": " + why);
  const int descriptor = hold_name(facts->index);
  if (descriptor < 0)
    return std::unexpected("interface " + spec.name + " is in use by another process");
  std::unique_ptr<xdp_claim> claim(new xdp_claim(descriptor, spec, queues));
  if (std::string why = obstacle(spec, *facts, queues); !why.empty())
    return std::unexpected(std::move(why));
  return claim;
}

void xdp_claim::count_unread_queues(nic_health& health) const {
  const unsigned there = receive_queues_of(spec_.name);
  health.queue_advice = advice_on_queues(spec_, there, queues_);
  health.unread_queues = health.queue_advice.empty() ? 0 : there - queues_;
}

}  // namespace wirebird::port

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/port/device/device_watch.hh"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

/// returns: a socket that hears of every change to an interface; -1 when there is none to be had.
int listen_to_links() noexcept {
  owned_descriptor made(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE));
  sockaddr_nl address{};
  address.nl_family = AF_NETLINK;
  address.nl_groups = RTMGRP_LINK;
  if (!made || bind(made.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return made.release();
  return -1;
}

class interface_watch final : public device_watch {
 public:
  explicit interface_watch(const std::string& name) noexcept
      : descriptor_(listen_to_links()), index_(if_nametoindex(name.c_str())), gone_(index_ == 0) {}
  interface_watch(const interface_watch&) = delete;
  interface_watch& operator=(const interface_watch&) = delete;

  [[nodiscard]] int descriptor() const noexcept override { return descriptor_.get(); }

  [[nodiscard]] bool is_gone() noexcept override {
    if (gone_) return true;
    // The kernel sends one notice a datagram; only its front matters here.
    alignas(nlmsghdr) std::array<std::uint8_t, 256> notice{};
    ssize_t size = 0;
    while ((size = recv(descriptor_.get(), notice.data(), notice.size(), 0)) > 0)
      if (says_deleted(notice, static_cast<std::size_t>(size))) return gone_ = true;
    if (errno != EAGAIN) gone_ = !exists();  // notices were lost, or there are none
    return gone_;
  }

 private:
  [[nodiscard]] bool says_deleted(const std::array<std::uint8_t, 256>& notice,
                                  std::size_t size) const noexcept {
    if (size < NLMSG_LENGTH(sizeof(ifinfomsg))) return false;
    nlmsghdr header;
    ifinfomsg link;
    std::memcpy(&header, notice.data(), sizeof header);
    std::memcpy(&link, notice.data() + NLMSG_HDRLEN, sizeof link);
    // A bridge says the same, in its own family, of a port that leaves it.
    return header.nlmsg_type == RTM_DELLINK && link.ifi_family == AF_UNSPEC &&
           static_cast<unsigned>(link.ifi_index) == index_;
  }

  [[nodiscard]] bool exists() const noexcept {
    std::array<char, IF_NAMESIZE> name{};
    return if_indextoname(index_, name.data()) != nullptr;
  }

  owned_descriptor descriptor_;
  unsigned index_;
  bool gone_;
};

}  // namespace

std::string interface_of(const nic_spec& spec) {
  if (spec.kind == nic_kind::tap || spec.kind == nic_kind::af_xdp) return spec.name;
  if (spec.is_hardware() || spec.name.starts_with("net_vhost")) return {};  // that names a socket
  // The virtual devices that stand on an interface all name it so.
  const std::string arguments = "," + spec.arguments;
  constexpr std::string_view key = ",iface=";
  const std::size_t at = arguments.find(key);
  if (at == std::string::npos) return {};
  const std::size_t begin = at + key.size();
  return arguments.substr(begin, arguments.find(',', begin) - begin);
}

std::unique_ptr<device_watch> watch_interface(const std::string& name) {
  return std::make_unique<interface_watch>(name);
}

}  // namespace wirebird::port

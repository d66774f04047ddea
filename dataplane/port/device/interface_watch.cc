#include "dataplane/port/device/device_watch.hh"
#include "protocol/netlink.hh"

#include <array>
#include <cerrno>

#include <net/if.h>
#include <sys/socket.h>

namespace wirebird::port {

namespace {

class interface_watch final : public device_watch {
 public:
  explicit interface_watch(const std::string& name) noexcept
      : index_(if_nametoindex(name.c_str())), gone_(index_ == 0) {}
  interface_watch(const interface_watch&) = delete;
  interface_watch& operator=(const interface_watch&) = delete;

  [[nodiscard]] int descriptor() const noexcept override { return socket_.descriptor(); }

  [[nodiscard]] bool is_gone() noexcept override {
    if (gone_) return true;
    netlink::link_messages notices;
    const int error = socket_.receive(notices);
    for (const netlink::link_message& notice : notices)
      if (says_deleted(notice)) return gone_ = true;
    if (error != EAGAIN) gone_ = !exists();  // notices were lost, or there are none
    return gone_;
  }

 private:
  [[nodiscard]] bool says_deleted(const netlink::link_message& notice) const noexcept {
    const auto link = netlink::header_in<ifinfomsg>(notice.body);
    // A bridge says the same, in its own family, of a port that leaves it.
    return notice.type == RTM_DELLINK && link.ifi_family == AF_UNSPEC &&
           static_cast<unsigned>(link.ifi_index) == index_;
  }

  [[nodiscard]] bool exists() const noexcept {
    std::array<char, IF_NAMESIZE> name{};
    return if_indextoname(index_, name.data()) != nullptr;
  }

  netlink::route_socket socket_{RTMGRP_LINK};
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

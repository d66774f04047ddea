#include "protocol/netlink.hh"

#include <array>
#include <cerrno>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <libmnl/libmnl.h>

namespace wirebird::netlink {

std::string_view after(std::string_view bytes, std::size_t length) {
  return bytes.substr(std::min<std::size_t>(NLMSG_ALIGN(length), bytes.size()));
}

std::string with_header(const link_message& message, int flags) {
  const std::size_t size = mnl_nlmsg_size(message.body.size());
  std::string bytes(NLMSG_ALIGN(size), '\0');
  nlmsghdr* const header = mnl_nlmsg_put_header(bytes.data());
  header->nlmsg_len = static_cast<std::uint32_t>(size);
  header->nlmsg_type = message.type;
  header->nlmsg_flags = static_cast<std::uint16_t>(flags);
  std::ranges::copy(message.body, static_cast<char*>(mnl_nlmsg_get_payload(header)));
  return bytes;
}

link_messages messages_in(std::string_view bytes) {
  link_messages messages;
  int left = static_cast<int>(bytes.size());
  for (const auto* each = static_cast<const nlmsghdr*>(static_cast<const void*>(bytes.data()));
       left > 0; each = mnl_nlmsg_next(each, &left)) {
    // libmnl 1.0.4 takes a length above 2 GiB for a negative one, and accepts it.
    if (!mnl_nlmsg_ok(each, left) || each->nlmsg_len > bytes.size())
      throw std::runtime_error("the saved state of an interface is damaged");
    messages.push_back(
        {each->nlmsg_type,
         {static_cast<const char*>(mnl_nlmsg_get_payload(each)), mnl_nlmsg_get_payload_len(each)}});
  }
  return messages;
}

std::vector<attribute> attributes_in(std::string_view bytes) {
  const auto add = [](const nlattr* each, void* list) {
    static_cast<std::vector<attribute>*>(list)->push_back(
        {each->nla_type,
         {static_cast<const char*>(mnl_attr_get_payload(each)), mnl_attr_get_payload_len(each)}});
    return MNL_CB_OK;
  };
  std::vector<attribute> all;
  mnl_attr_parse_payload(bytes.data(), bytes.size(), add, &all);
  return all;
}

std::string encoded(const attribute& one) {
  std::string bytes(sizeof(nlmsghdr) + RTA_SPACE(one.value.size()), '\0');
  mnl_attr_put(mnl_nlmsg_put_header(bytes.data()), one.type, one.value.size(), one.value.data());
  return bytes.substr(sizeof(nlmsghdr));
}

std::string only(std::string_view attributes, std::initializer_list<int> types) {
  return edited(attributes, [types](const attribute& one) {
    return std::ranges::count(types, one.kind()) > 0;
  });
}

std::string value_in(std::string_view attributes, int type) {
  for (attribute& each : attributes_in(attributes))
    if (each.kind() == type) return std::move(each.value);
  return "";
}

route_socket::route_socket(unsigned groups) noexcept
    : socket_(mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC | SOCK_NONBLOCK), mnl_socket_close) {
  if (socket_ && (groups == 0 || mnl_socket_bind(socket_.get(), groups, MNL_SOCKET_AUTOPID) == 0))
    return;
  open_error_ = errno;
  socket_.reset();
}

int route_socket::descriptor() const noexcept {
  return socket_ ? mnl_socket_get_fd(socket_.get()) : -1;
}

int route_socket::receive(link_messages& received) const {
  if (!socket_) return open_error_;
  alignas(nlmsghdr) std::array<char, std::size_t{1} << 16> buffer;
  for (;;) {
    const ssize_t size = mnl_socket_recvfrom(socket_.get(), buffer.data(), buffer.size());
    if (size < 0) return errno;
    for (link_message& each : messages_in({buffer.data(), static_cast<std::size_t>(size)})) {
      if (each.type == NLMSG_DONE || each.type == NLMSG_ERROR) return -header_in<int>(each.body);
      received.push_back(std::move(each));
    }
  }
}

int route_socket::ask(const link_message& request, int flags, link_messages& answers) const {
  if (!socket_) return open_error_;
  const std::string sent = with_header(request, NLM_F_REQUEST | flags);
  return mnl_socket_sendto(socket_.get(), sent.data(), sent.size()) < 0 ? errno : receive(answers);
}

std::optional<link_message> route_socket::get(const link_message& request) const {
  link_messages answers;
  ask(request, NLM_F_ACK, answers);
  if (answers.empty()) return std::nullopt;
  return std::move(answers.front());
}

link_messages route_socket::dump_of(const link_message& request) const {
  link_messages answers;
  const int error = ask(request, NLM_F_DUMP, answers);
  if (error != 0 && error != EOPNOTSUPP)
    throw std::system_error(error, std::generic_category(), "cannot read the network's state");
  return answers;
}

int route_socket::create(const link_message& request, int flags) const {
  link_messages answers;
  return ask(request, NLM_F_ACK | NLM_F_CREATE | flags, answers);
}

}  // namespace wirebird::netlink

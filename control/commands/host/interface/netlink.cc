#include "control/commands/host/interface/netlink.hh"

#include <cerrno>
#include <stdexcept>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::commands::host {

std::string_view after(std::string_view bytes, std::size_t length) {
  return bytes.substr(std::min<std::size_t>(NLMSG_ALIGN(length), bytes.size()));
}

std::string with_header(const link_message& message, int flags) {
  nlmsghdr header{};
  header.nlmsg_len = static_cast<std::uint32_t>(sizeof header + message.body.size());
  header.nlmsg_type = message.type;
  header.nlmsg_flags = static_cast<std::uint16_t>(flags);
  std::string bytes = bytes_of(header) + message.body;
  bytes.resize(NLMSG_ALIGN(bytes.size()));
  return bytes;
}

link_messages messages_in(std::string_view bytes) {
  link_messages messages;
  while (!bytes.empty()) {
    const auto header = header_in<nlmsghdr>(bytes);
    if (header.nlmsg_len < sizeof header || header.nlmsg_len > bytes.size())
      throw std::runtime_error("the saved state of an interface is damaged");
    messages.push_back({header.nlmsg_type, std::string(bytes.substr(
                                               sizeof header, header.nlmsg_len - sizeof header))});
    bytes = after(bytes, header.nlmsg_len);
  }
  return messages;
}

std::vector<attribute> attributes_in(std::string_view bytes) {
  std::vector<attribute> all;
  while (!bytes.empty()) {
    const auto header = header_in<rtattr>(bytes);
    if (header.rta_len < sizeof header || header.rta_len > bytes.size()) break;
    all.push_back({header.rta_type,
                   std::string(bytes.substr(sizeof header, header.rta_len - sizeof header))});
    bytes = after(bytes, header.rta_len);
  }
  return all;
}

std::string encoded(const attribute& one) {
  const auto length = static_cast<std::uint16_t>(sizeof(rtattr) + one.value.size());
  std::string bytes = bytes_of(rtattr{length, one.type}) + one.value;
  bytes.resize(NLMSG_ALIGN(bytes.size()));
  return bytes;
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

route_socket::route_socket()
    : socket_(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE)) {}

int route_socket::ask(const link_message& request, int flags, link_messages& answers) const {
  const std::string sent = with_header(request, NLM_F_REQUEST | flags);
  if (send(socket_.get(), sent.data(), sent.size(), 0) < 0) return errno;
  std::string buffer(std::size_t{1} << 16, '\0');
  for (;;) {
    const ssize_t size = recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (size < 0) return errno;
    for (link_message& answer : messages_in({buffer.data(), static_cast<std::size_t>(size)})) {
      if (answer.type == NLMSG_DONE || answer.type == NLMSG_ERROR)
        return -header_in<int>(answer.body);
      answers.push_back(std::move(answer));
    }
  }
}

int route_socket::create(const link_message& request, int flags) const {
  link_messages answers;
  return ask(request, NLM_F_ACK | NLM_F_CREATE | flags, answers);
}

}  // namespace wirebird::commands::host

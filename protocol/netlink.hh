#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <linux/netlink.h>
#include <linux/rtnetlink.h>

struct mnl_socket;

/// rtnetlink through libmnl. Messages are strings of bytes, so that `host setup` can save what the
/// kernel reports, and send it back later, without knowing every attribute.
namespace wirebird::netlink {

template <typename Header>
[[nodiscard]] Header header_in(std::string_view bytes) {
  Header header{};
  if (!bytes.empty())
    std::memcpy(static_cast<void*>(&header), bytes.data(), std::min(sizeof header, bytes.size()));
  return header;
}

template <typename Header>
[[nodiscard]] std::string bytes_of(const Header& header) {
  return {reinterpret_cast<const char*>(&header), sizeof header};
}

/// What follows the first `length` bytes and their padding.
[[nodiscard]] std::string_view after(std::string_view bytes, std::size_t length);

/// A message without its netlink header.
struct link_message {
  std::uint16_t type = 0;
  std::string body;
};
using link_messages = std::vector<link_message>;

[[nodiscard]] std::string with_header(const link_message&, int flags);
/// Throws if the lengths do not add up.
[[nodiscard]] link_messages messages_in(std::string_view bytes);

struct attribute {
  std::uint16_t type = 0;  ///< with flags such as NLA_F_NESTED
  std::string value;

  [[nodiscard]] int kind() const { return type & NLA_TYPE_MASK; }
};

[[nodiscard]] std::vector<attribute> attributes_in(std::string_view bytes);
[[nodiscard]] std::string encoded(const attribute&);
/// The attributes of these types, with their headers.
[[nodiscard]] std::string only(std::string_view attributes, std::initializer_list<int> types);
/// returns: an empty string if there is no attribute of this type.
[[nodiscard]] std::string value_in(std::string_view attributes, int type);

/// Calls `edit` with each attribute. returns: the edited attributes for which it returned true.
template <typename Edit>
[[nodiscard]] std::string edited(std::string_view attributes, Edit edit) {
  std::string kept;
  for (attribute& each : attributes_in(attributes))
    if (edit(each)) kept += encoded(each);
  return kept;
}

/// The attributes of these types that follow a header of `Header`, with their own headers.
template <typename Header>
[[nodiscard]] std::string attributes_of(const link_message& message,
                                        std::initializer_list<int> types) {
  return only(after(message.body, sizeof(Header)), types);
}

template <typename Header>
[[nodiscard]] std::string attribute_value(const link_message& message, int type) {
  return value_in(after(message.body, sizeof(Header)), type);
}

/// No call waits, because the kernel answers within send() and recv().
class route_socket {
 public:
  /// `groups`: the notifications to receive, such as RTMGRP_LINK.
  explicit route_socket(unsigned groups = 0) noexcept;

  /// returns: -1 if the socket could not be opened.
  [[nodiscard]] int descriptor() const noexcept;
  /// Adds messages to `received` until an answer ends. returns: 0, or errno, which is EAGAIN after
  /// the last notification.
  int receive(link_messages& received) const;
  /// Adds the answers to `answers`. returns: errno, or 0.
  int ask(const link_message& request, int flags, link_messages& answers) const;
  /// returns: the one object that the request names, if it exists.
  [[nodiscard]] std::optional<link_message> get(const link_message& request) const;
  /// Creates or changes an object. returns: errno, or 0.
  [[nodiscard]] int create(const link_message& request, int flags = 0) const;

  /// Throws std::system_error. returns: nothing if the kernel was built without such objects.
  template <typename Header>
  [[nodiscard]] link_messages dump(std::uint16_t type, const Header& header = {}) const {
    return dump_of({type, bytes_of(header)});
  }

 private:
  [[nodiscard]] link_messages dump_of(const link_message& request) const;

  std::unique_ptr<mnl_socket, int (*)(mnl_socket*)> socket_;
  int open_error_ = 0;
};

}  // namespace wirebird::netlink

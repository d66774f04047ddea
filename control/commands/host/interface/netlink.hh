#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include <linux/netlink.h>
#include <linux/rtnetlink.h>

/// rtnetlink messages as strings of bytes, so that what the kernel reports can be saved and sent
/// back to it without knowing every attribute.
namespace wirebird::commands::host {

template <typename Header>
[[nodiscard]] Header header_in(std::string_view bytes) {
  Header header{};
  if (!bytes.empty()) std::memcpy(&header, bytes.data(), std::min(sizeof header, bytes.size()));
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

class route_socket {
 public:
  route_socket();
  route_socket(const route_socket&) = delete;
  route_socket& operator=(const route_socket&) = delete;

  /// Adds the answers to `answers`. returns: errno, or 0.
  int ask(const link_message& request, int flags, link_messages& answers) const;
  /// Creates an object. returns: errno, or 0.
  [[nodiscard]] int create(const link_message& request, int flags = 0) const;

  /// returns: nothing if the kernel was built without such objects.
  template <typename Header>
  [[nodiscard]] link_messages dump(std::uint16_t type, const Header& header = {}) const {
    link_messages answers;
    const int error = ask({type, bytes_of(header)}, NLM_F_DUMP, answers);
    if (error != 0 && error != EOPNOTSUPP)
      throw std::system_error(error, std::generic_category(), "cannot read the network's state");
    return answers;
  }

 private:
  owned_descriptor socket_;
};

}  // namespace wirebird::commands::host

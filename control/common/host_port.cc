#include "control/common/host_port.hh"

#include "protocol/authority.hh"

#include <array>
#include <charconv>

#include <arpa/inet.h>

namespace wirebird::control {

host_port host_port::parse(std::string_view text) {
  if (const std::size_t scheme = text.find("://"); scheme != text.npos)
    text.remove_prefix(scheme + 3);
  text = text.substr(0, text.find('/'));
  if (const std::size_t user = text.rfind('@'); user != text.npos) text.remove_prefix(user + 1);
  const auto [host, digits] = protocol::split_authority(text);
  host_port endpoint{.host = std::string(host)};
  const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), endpoint.port);
  if (parsed.ec != std::errc{} || parsed.ptr != digits.data() + digits.size()) return {};
  return endpoint;
}

std::string join_host_port(std::string_view host, std::uint16_t port) {
  const bool has_colons = host.find(':') != host.npos && !host.starts_with('[');
  std::string text = has_colons ? "[" : "";
  text.append(host).append(has_colons ? "]:" : ":");
  return text + std::to_string(port);
}

bool host_port::is_address() const {
  std::array<unsigned char, sizeof(in6_addr)> octets{};
  return inet_pton(AF_INET, host.c_str(), octets.data()) == 1 ||
         inet_pton(AF_INET6, host.c_str(), octets.data()) == 1;
}

bool host_port::is_unspecified() const {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace wirebird::control

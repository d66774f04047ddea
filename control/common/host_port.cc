#include "control/common/host_port.hh"

#include "protocol/url.hh"

#include <array>
#include <charconv>

#include <arpa/inet.h>

namespace wirebird::control {

host_port host_port::parse(std::string_view text) {
  const protocol::authority parts = protocol::split_authority(protocol::split_url(text).authority);
  const std::string_view digits = parts.port.value_or("");
  host_port endpoint{.host = std::string(parts.host)};
  const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), endpoint.port);
  if (parsed.ec != std::errc{} || parsed.ptr != digits.data() + digits.size()) return {};
  return endpoint;
}

std::string host_port::text() const {
  return protocol::join_host_port(host, port);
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

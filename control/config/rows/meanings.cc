#include "control/config/rows/meanings.hh"

#include <filesystem>
#include <system_error>

namespace wirebird::config {

std::string canonical_host(const std::string& host) {
  const std::optional<ip_address> address = parse_ip(host);
  if (!address) return lower_case(host);
  return to_string(*address == ip_address{} ? ip_address::from_v4(0) : *address);
}

std::string canonical_path(const std::string& path) {
  if (path.empty()) return "";
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  if (error) return path;
  std::filesystem::path canonical;
  // `..` stays, because its meaning depends on symbolic links.
  for (const std::filesystem::path& part : absolute)
    if (!part.empty() && part != ".") canonical /= part;
  return canonical.string();
}

std::set<std::string> canonical_networks(const std::vector<std::string>& networks) {
  constexpr unsigned address_bits = 128, v4_offset = 96;
  std::set<std::string> all;
  for (const std::string& text : networks) {
    const std::optional<interface_address> network = parse_interface_address(text);
    ip_address address = network ? network->address : parse_ip(text).value_or(ip_address{});
    const unsigned offset = address.is_v4() ? v4_offset : 0;
    const unsigned length = network ? network->prefix_length : address_bits - offset;
    for (unsigned bit = offset + length; bit < address_bits; ++bit)
      address.octets[bit / 8] &= static_cast<std::uint8_t>(~(0x80U >> bit % 8));
    all.insert(to_string(address) + "/" + std::to_string(length));
  }
  return all;
}

bool has_every_address(const std::vector<std::string>& networks) {
  const std::set<std::string> all = canonical_networks(networks);
  return all.contains("0.0.0.0/0") && all.contains(to_string(ip_address{}) + "/0");
}

}  // namespace wirebird::config

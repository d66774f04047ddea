#include "control/os/dial_ports.hh"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

#include <netinet/in.h>

namespace wirebird::dial_ports {

namespace {

struct port_range {
  unsigned low = 0;
  unsigned high = 0;

  [[nodiscard]] bool has(unsigned port) const { return low <= port && port <= high; }
  [[nodiscard]] std::string text() const {
    return std::to_string(low) + (low == high ? "" : "-" + std::to_string(high));
  }
};

constexpr port_range taken_range{first, last};

/// The file has a list such as `8080,9000-9010`.
std::vector<port_range> read_reserved_ports(const std::filesystem::path& proc) {
  std::ifstream file(proc / "sys/net/ipv4/ip_local_reserved_ports");
  std::vector<port_range> ranges;
  for (port_range next; file >> next.low; file.ignore()) {
    next.high = next.low;
    if (file.peek() == '-') file.ignore() >> next.high;
    ranges.push_back(next);
  }
  return ranges;
}

std::uint32_t value_of_hex(std::string_view digits) {
  std::uint32_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
  return value;
}

/// `address` is in the notation of /proc/net/tcp or tcp6, which print each 32-bit word as a number.
bool receives_at(std::string_view address, std::optional<std::uint32_t> shared) {
  constexpr std::size_t word_digits = 8;
  if (address.find_first_not_of('0') == std::string_view::npos) return true;
  if (address.size() == 4 * word_digits) {
    const bool is_mapped_ipv4 =
        address.find_first_not_of('0') >= 2 * word_digits &&
        ntohl(value_of_hex(address.substr(2 * word_digits, word_digits))) == 0xFFFF;
    if (!is_mapped_ipv4) return false;
    address.remove_prefix(3 * word_digits);
  }
  const std::uint32_t ipv4 = ntohl(value_of_hex(address));
  return shared ? ipv4 == *shared : ipv4 >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;
}

void add_listening_ports(const std::filesystem::path& table, std::optional<std::uint32_t> shared,
                         std::set<unsigned>& ports) {
  constexpr std::string_view listening = "0A";
  // The kernel lists listeners first, so this limit only leaves out connections.
  constexpr unsigned connections_max = 100;
  std::ifstream file(table);
  unsigned connections = 0;
  for (std::string line; connections < connections_max && std::getline(file, line);) {
    std::string ignored;
    std::string local;
    std::string state;
    std::istringstream(line) >> ignored >> local >> ignored >> state;
    const std::size_t colon = local.find(':');
    if (state != listening || colon == std::string::npos) {
      ++connections;
      continue;
    }
    const unsigned port = value_of_hex(local.substr(colon + 1));
    if (taken_range.has(port) && receives_at(local.substr(0, colon), shared)) ports.insert(port);
  }
}

}  // namespace

std::optional<conflict> ephemeral_conflict(const std::filesystem::path& proc) {
  port_range ephemeral;
  std::ifstream(proc / "sys/net/ipv4/ip_local_port_range") >> ephemeral.low >> ephemeral.high;
  const std::vector<port_range> reserved = read_reserved_ports(proc);
  const auto is_exposed = [&](unsigned port) {
    return ephemeral.has(port) &&
           std::ranges::none_of(reserved, [port](const port_range& one) { return one.has(port); });
  };
  unsigned port = first;
  while (port <= last && !is_exposed(port)) ++port;
  if (port > last) return std::nullopt;
  // Writing the setting replaces its whole list.
  std::string list;
  for (const port_range& each : reserved)
    if (each.low < first) list += each.text() + ",";
  return conflict{"net.ipv4.ip_local_port_range (" + ephemeral.text() + ") overlaps the ports " +
                      taken_range.text() +
                      " from which the server dials, so some connections of other programs hang",
                  "sysctl net.ipv4.ip_local_reserved_ports=" + list + taken_range.text()};
}

std::optional<conflict> listener_conflict(const std::filesystem::path& proc,
                                          std::optional<std::uint32_t> shared) {
  std::set<unsigned> ports;
  for (const char* const table : {"net/tcp", "net/tcp6"})
    add_listening_ports(proc / table, shared, ports);
  if (ports.empty()) return std::nullopt;
  constexpr std::size_t named_max = 8;
  std::string list;
  std::size_t named = 0;
  for (auto port = ports.begin(); port != ports.end() && named < named_max; ++port, ++named)
    list += (list.empty() ? "" : ", ") + std::to_string(*port);
  if (named < ports.size()) list += " and " + std::to_string(ports.size() - named) + " more";
  return conflict{"other machines cannot reach the program that listens on port " + list +
                      ", because the server dials from the ports " + taken_range.text(),
                  "ss -ltnp 'sport >= :" + std::to_string(first) +
                      "'  # move that program to a lower port, or give the server an --ip of its "
                      "own"};
}

}  // namespace wirebird::dial_ports

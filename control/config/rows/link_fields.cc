#include "control/config/rows/link_fields.hh"

#include "control/config/host_port.hh"
#include "control/config/url.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::config {

std::optional<route_url> read_link_url(reading& to, const position& where, std::string written,
                                       std::string_view kind) {
  const auto is_blank = [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); };
  written.erase(written.begin(), std::ranges::find_if_not(written, is_blank));
  while (!written.empty() && is_blank(written.back())) written.pop_back();
  const url read = parse_url(written);
  if (!read.error.empty()) {
    const bool has_scheme = written.find("://") != written.npos;
    to.error(where, "error parsing " + std::string(kind) + " url [" + quoted(written) + "]" +
                        (has_scheme || kind == "route" ? "" : ": write nats://HOST:PORT"));
    return std::nullopt;
  }
  route_url parsed_url;
  parsed_url.text = read.has_user ? read.scheme + "://" + read.host : written;
  parsed_url.user = read.user;
  parsed_url.password = auth::secret(read.password.value_or(""));
  const auto parts = split_host_port(read.host);
  if (!parts) return parsed_url;
  parsed_url.host = parts->host;
  parsed_url.port = parse_number<std::uint16_t>(parts->port.value_or("")).value_or(0);
  return parsed_url;
}

value link_url_value(const route_url& of, std::string variable) {
  if (of.user.empty() && of.password.empty()) return {of.text};
  return {std::move(variable), {}, true};
}

bool is_same_url(const route_url& one, const route_url& other) {
  return one.text == other.text && one.user == other.user &&
         one.password.reveal() == other.password.reveal();
}

void read_link_backoff(reading& to, const entry& one, duration& longest) {
  if (const auto* truth = one.content.as<bool>())
    longest = *truth ? std::chrono::seconds(30) : duration::zero();
  else if (const auto length = to.length(one))
    longest = *length;
  if (longest < duration::zero())
    to.error(one.content.where, "connect_backoff needs to be positive");
}

result<> check_advertise(const std::string& address, const std::string& kind,
                         const std::string& field) {
  const std::string fault = address_fault(address);
  if (fault.empty() || fault.ends_with("missing port in address")) return {};
  return std::unexpected("Error setting " + kind + " INFO with " + field + ".Advertise value of " +
                         address + ", err=" + fault);
}

}  // namespace wirebird::config

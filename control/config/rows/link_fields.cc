#include "control/config/rows/link_fields.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::config {

std::string url_name(std::string_view kind, std::size_t number) {
  return std::string(kind) + " url " + std::to_string(number);
}

std::string url_fault(const protocol::url& read) {
  // Go takes the beginning of such a login for the host, which would then appear in the log.
  if (!read.rest.contains('@')) return read.error;
  return "an @ follows the host; write SCHEME://LOGIN@HOST:PORT, with %XX for / ? # and commas";
}

std::optional<route_url> read_link_url(reading& to, const position& where, std::string written,
                                       const std::string& name) {
  const auto is_blank = [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); };
  written.erase(written.begin(), std::ranges::find_if_not(written, is_blank));
  while (!written.empty() && is_blank(written.back())) written.pop_back();
  const protocol::url read = protocol::parse_url(written);
  if (const std::string fault = url_fault(read); !fault.empty()) {
    const bool lacks_scheme = !read.error.empty() && !written.contains("://");
    to.error(where,
             "error parsing " + name + ": " + (lacks_scheme ? "write nats://HOST:PORT" : fault));
    return std::nullopt;
  }
  route_url parsed_url;
  parsed_url.text = read.has_user ? read.scheme + "://" + read.host : written;
  parsed_url.user = read.user;
  parsed_url.password = auth::secret(read.password.value_or(""));
  const auto parts = protocol::split_authority(read.host);
  if (!parts.error.empty()) return parsed_url;
  parsed_url.host = parts.host;
  parsed_url.port = parse_number<std::uint16_t>(parts.port.value_or("")).value_or(0);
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
  const auto parts = protocol::split_authority(address);
  if (parts.error.empty() || parts.error == "missing port in address") return {};
  return std::unexpected("Error setting " + kind + " INFO with " + field + ".Advertise value of " +
                         address + ", err=address " + address + ": " + std::string(parts.error));
}

}  // namespace wirebird::config

#include "protocol/url.hh"

#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <cstddef>
#include <stdexcept>
#include <utility>

namespace wirebird::protocol {

namespace {

constexpr std::string_view url_letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr std::string_view url_digits = "0123456789";

struct malformed_url : std::runtime_error {
  using std::runtime_error::runtime_error;
};

bool is_alphanumeric_or(std::string_view marks, char one) noexcept {
  return url_letters.contains(one) || url_digits.contains(one) || marks.contains(one);
}

std::string lower_case_scheme(std::string_view text) {
  std::string scheme(text);
  for (char& one : scheme)
    if (one >= 'A' && one <= 'Z') one = static_cast<char>(one - 'A' + 'a');
  return scheme;
}

url_parts split_after_scheme(std::string_view text) {
  url_parts parts{.after_scheme = text};
  if (const std::size_t at = text.substr(0, text.find('/')).rfind('@'); at != text.npos) {
    parts.login = text.substr(0, at);
    text.remove_prefix(at + 1);
  }
  parts.authority = text.substr(0, text.find_first_of("/?#"));
  parts.rest = text.substr(parts.authority.size());
  return parts;
}

/// Takes `scheme:` off the text, if there is one.
std::string take_scheme(std::string_view& text) {
  if (text.starts_with(':')) throw malformed_url("missing protocol scheme");
  const std::string_view scheme = text.substr(0, text.find(':'));
  if (scheme.size() == text.size() || !url_letters.contains(scheme.front()) ||
      !std::ranges::all_of(scheme, [](char one) { return is_alphanumeric_or("+-.", one); }))
    return "";
  text.remove_prefix(scheme.size() + 1);
  return lower_case_scheme(scheme);
}

std::string decoded_url_part(std::string_view text) {
  std::optional<std::string> decoded = percent_decoded(text);
  if (!decoded) throw malformed_url("invalid URL escape");
  return std::move(*decoded);
}

std::string read_url_host(std::string_view text) {
  std::size_t end = text.rfind(':');
  if (text.starts_with('[')) {
    if (!text.contains(']')) throw malformed_url("missing ']' in host");
    end = text.rfind(']') + 1;
  }
  if (end < text.size() &&
      (text[end] != ':' || text.find_first_not_of(url_digits, end + 1) != text.npos))
    throw malformed_url("invalid port after host");
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (static_cast<unsigned char>(text[i]) >= 0x80) continue;
    if (!is_alphanumeric_or("%-_.~!$&'()*+,;=:[]<>\"", text[i]))
      throw malformed_url("invalid character in host name");
    // A host has no escaped ASCII characters, except for the `%` of an IPv6 zone.
    if (text[i] == '%' && text.substr(i, 2) < "%8" && text.substr(i, 3) != "%25")
      throw malformed_url("invalid URL escape");
  }
  return decoded_url_part(text);
}

void read_url_login(std::string_view text, url& into) {
  const auto is_allowed = [](char one) { return is_alphanumeric_or("-._:~!$&'()*+,;=%@", one); };
  if (!std::ranges::all_of(text, is_allowed)) throw malformed_url("net/url: invalid userinfo");
  const std::size_t colon = text.find(':');
  into.has_user = true;
  into.user = decoded_url_part(text.substr(0, colon));
  if (colon != text.npos) into.password = decoded_url_part(text.substr(colon + 1));
}

url read_url(std::string_view whole) {
  if (std::ranges::any_of(whole, [](unsigned char one) { return one < ' ' || one == 0x7f; }))
    throw malformed_url("net/url: invalid control character in URL");
  std::string_view text = whole.substr(0, whole.find_first_of("?#"));
  whole.remove_prefix(text.size());
  url read{.scheme = take_scheme(text)};
  if (read.scheme.empty() && text.substr(0, text.find('/')).contains(':'))
    throw malformed_url("first path segment in URL cannot contain colon");
  const bool is_opaque = !read.scheme.empty() && !text.starts_with('/');
  if (text.starts_with("//") && (!read.scheme.empty() || !text.starts_with("///"))) {
    const url_parts parts = split_after_scheme(text.substr(2));
    read.host = read_url_host(parts.authority);
    if (parts.login) read_url_login(*parts.login, read);
    text = parts.rest;
  }
  if (!is_opaque) decoded_url_part(text);  // Go checks the escapes of a path.
  read.rest = std::string(text).append(whole);
  return read;
}

}  // namespace

authority split_authority(std::string_view text) noexcept {
  authority parts{.host = text};
  if (const std::size_t colon = text.rfind(':');
      colon != text.npos && !text.substr(colon).contains(']'))
    parts = {text.substr(0, colon), text.substr(colon + 1)};
  const std::string_view host = parts.host;
  if (host.starts_with('[') && host.find(']') == host.size() - 1)
    parts.host = host.substr(1, host.size() - 2);
  else if (host.starts_with('[') && !host.contains("]:"))
    parts.error = host.contains(']') ? "missing port in address" : "missing ']' in address";
  else if (host.contains(':'))
    parts.error = "too many colons in address";
  return parts;
}

std::string join_host_port(std::string_view host, std::uint16_t port) {
  const bool needs_brackets = host.contains(':') && !host.starts_with('[');
  std::string text = needs_brackets ? "[" : "";
  return text.append(host).append(needs_brackets ? "]:" : ":").append(std::to_string(port));
}

url_parts split_url(std::string_view text) {
  const std::size_t end = text.find("://");
  if (end == text.npos) return split_after_scheme(text);
  url_parts parts = split_after_scheme(text.substr(end + 3));
  parts.scheme = lower_case_scheme(text.substr(0, end));
  return parts;
}

url parse_url(std::string_view text) {
  try {
    return read_url(text);
  } catch (const malformed_url& fault) {
    return {.error = fault.what()};
  }
}

std::string without_credentials(std::string_view text) {
  const url read = parse_url(text);
  if (!read.error.empty() || read.rest.contains('@')) return "[REDACTED]";
  return read.has_user ? read.scheme + "://" + read.host + read.rest : std::string(text);
}

}  // namespace wirebird::protocol

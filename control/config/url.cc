#include "control/config/url.hh"

#include "control/config/file/value.hh"
#include "control/config/letters.hh"
#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <cstddef>
#include <stdexcept>

namespace wirebird::config {

namespace {

struct malformed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

bool is_letter(char one) noexcept {
  return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z');
}

/// Takes `scheme:` off the text, if there is one.
std::string take_scheme(std::string_view& text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (is_letter(text[i])) continue;
    if (text[i] == ':') {
      if (i == 0) throw malformed("missing protocol scheme");
      std::string scheme(text.substr(0, i));
      for (char& one : scheme) one = is_letter(one) ? static_cast<char>(one | 0x20) : one;
      text.remove_prefix(i + 1);
      return scheme;
    }
    if (i == 0 || !(is_digit(text[i]) || std::string_view("+-.").contains(text[i]))) break;
  }
  return "";
}

enum class part { host, other };

/// Replaces `%XX`.
std::string unescape(std::string_view text, part of) {
  constexpr std::string_view host_marks = "-_.~!$&'()*+,;=:[]<>\"";
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char one = text[i];
    if (one == '%') {
      const auto byte = protocol::read_percent_escape(text.substr(i));
      // A host has no escaped ASCII characters, except for the `%` of an IPv6 zone.
      if (!byte || (of == part::host && static_cast<unsigned char>(*byte) < 0x80 && *byte != '%'))
        throw malformed("invalid URL escape " + quoted(text.substr(i, 3)));
      result += *byte;
      i += 2;
      continue;
    }
    const bool is_plain = static_cast<unsigned char>(one) >= 0x80 || is_letter(one) ||
                          is_digit(one) || host_marks.contains(one);
    if (of == part::host && !is_plain)
      throw malformed("invalid character " + quoted(std::string_view(&one, 1)) + " in host name");
    result += one;
  }
  return result;
}

std::string read_host(std::string_view text) {
  std::size_t end = text.rfind(':');
  if (text.starts_with('[')) {
    const auto bracket = text.rfind(']');
    if (bracket == std::string_view::npos) throw malformed("missing ']' in host");
    end = bracket + 1;
  }
  const std::string_view port = text.substr(std::min(end, text.size()));
  if (!port.empty() && (port[0] != ':' || !std::ranges::all_of(port.substr(1), is_digit)))
    throw malformed("invalid port " + quoted(port) + " after host");
  return unescape(text, part::host);
}

void read_user(std::string_view text, url& into) {
  const bool is_good = std::ranges::all_of(text, [](char one) {
    return is_letter(one) || is_digit(one) || std::string_view("-._:~!$&'()*+,;=%@").contains(one);
  });
  if (!is_good) throw malformed("net/url: invalid userinfo");
  const auto colon = text.find(':');
  into.has_user = true;
  into.user = unescape(text.substr(0, colon), part::other);
  if (colon != std::string_view::npos)
    into.password = unescape(text.substr(colon + 1), part::other);
}

void read_parts(std::string_view text, url& into) {
  if (std::ranges::any_of(text, [](char one) { return (one >= 0 && one < ' ') || one == '\x7f'; }))
    throw malformed("net/url: invalid control character in URL");
  text = text.substr(0, text.find('#'));
  into.scheme = take_scheme(text);
  text = text.substr(0, text.find('?'));
  if (!text.starts_with('/')) {
    if (!into.scheme.empty()) return;
    if (text.substr(0, text.find('/')).contains(':'))
      throw malformed("first path segment in URL cannot contain colon");
  }
  if (text.starts_with("//") && (!into.scheme.empty() || !text.starts_with("///"))) {
    const std::string_view authority = text.substr(2, text.find('/', 2) - 2);
    text.remove_prefix(2 + authority.size());
    const auto at = authority.rfind('@');
    into.host = read_host(authority.substr(at == std::string_view::npos ? 0 : at + 1));
    if (at != std::string_view::npos) read_user(authority.substr(0, at), into);
  }
  static_cast<void>(unescape(text, part::other));  // the path
}

}  // namespace

url parse_url(std::string_view text) {
  url result;
  try {
    read_parts(text, result);
  } catch (const malformed& fault) {
    result = url();
    result.error = "parse " + quoted(text) + ": " + fault.what();
  }
  return result;
}

std::string without_credentials(std::string_view text) {
  const std::size_t scheme_end = text.find("://");
  if (scheme_end == std::string_view::npos) return std::string(text);
  const std::size_t begin = scheme_end + 3;
  const std::size_t at = text.substr(0, text.find_first_of("/?#", begin)).rfind('@');
  if (at == std::string_view::npos || at < begin) return std::string(text);
  return std::string(text.substr(0, begin)).append(text.substr(at + 1));
}

}  // namespace wirebird::config

#include "control/commands/bundle/redactor.hh"

#include "protocol/json_access.hh"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::commands {

namespace json = boost::json;

namespace {

/// Calls `length_at` for each occurrence of `mark`, and redacts that many bytes from `skipped`
/// bytes behind its start.
template <typename Length>
void redact_at(std::string& text, std::string_view mark, std::size_t skipped, Length length_at) {
  std::string kept;
  std::size_t done = 0;
  for (std::size_t at = 0; (at = text.find(mark, at)) != text.npos;) {
    const std::size_t length = length_at(std::string_view(text), at + skipped);
    if (length == 0) {
      ++at;
      continue;
    }
    kept.append(text, done, at + skipped - done).append(redacted);
    at = done = at + skipped + length;
  }
  if (done > 0) text = kept.append(text, done);
}

/// The start of `text` up to one of `ends`. It is limited, so that no search takes quadratic time.
std::string_view word_of(std::string_view text, std::string_view ends) {
  constexpr std::size_t bytes_max = 1024;
  text = text.substr(0, bytes_max);
  return text.substr(0, text.find_first_of(ends));
}

std::size_t url_login_length(std::string_view text, std::size_t at) {
  std::string_view word = word_of(text.substr(at), " \t\r\n");
  word = word.substr(0, word.find("://"));
  const std::size_t sign = word.rfind('@');
  return sign == word.npos ? 0 : sign;
}

std::size_t seed_length(std::string_view text, std::size_t at) {
  constexpr std::size_t size = 58;  // public keys and server IDs have 56
  const auto is_base32 = [](char one) {
    return (one >= 'A' && one <= 'Z') || (one >= '2' && one <= '7');
  };
  const std::string_view word = text.substr(at, size);
  return word.size() == size && std::ranges::all_of(word, is_base32) ? size : 0;
}

std::size_t jwt_length(std::string_view text, std::size_t at) {
  const std::string_view rest = text.substr(at);
  const auto end = std::ranges::find_if(rest, [](unsigned char one) {
    return std::isalnum(one) == 0 && one != '.' && one != '-' && one != '_';
  });
  // A name may contain the mark, and the header of a token alone is longer than this.
  constexpr std::ptrdiff_t size_min = 30;
  return end - rest.begin() >= size_min ? static_cast<std::size_t>(end - rest.begin()) : 0;
}

std::size_t bcrypt_length(std::string_view text, std::size_t at) {
  constexpr std::size_t size = 60;
  const std::string_view word = text.substr(at, size);
  return word.size() == size && word[3] == '$' && word[6] == '$' ? size : 0;
}

/// A start that fails prints `PROGRAM: ERROR` and further lines `FILE:LINE:COLUMN: ERROR`, which
/// reach the journal. returns: where the error begins, or npos for another line.
std::size_t start_error_in(std::string_view line) {
  const bool is_ours = line.starts_with("wirebird: ") || line.starts_with("nats-server: ");
  const std::size_t begin = is_ours ? line.find(' ') + 1 : 0;
  const std::string_view place = word_of(line.substr(begin), " ");
  if (place.find(".cc:") != place.npos || place.find(".hh:") != place.npos)
    return line.npos;  // a failed check() quotes only our source
  if (place.ends_with(':') && std::ranges::count(place, ':') == 3) return begin + place.size();
  return is_ours ? begin : line.npos;
}

}  // namespace

bool is_secret_name(std::string_view name) {
  std::string lower(name);
  for (char& each : lower) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  constexpr std::array<std::string_view, 6> whole{"pass",     "key",     "ek",
                                                  "prev_key", "prev_ek", "sig"};
  constexpr std::array<std::string_view, 11> endings{
      "password",   "token",   "secret", "seed",       "_pass",     "encryption_key",
      "passphrase", "api_key", "apikey", "access_key", "secret_key"};
  return std::ranges::count(whole, lower) > 0 ||
         std::ranges::any_of(endings,
                             [&lower](std::string_view one) { return lower.ends_with(one); });
}

void redactor::add_secret(const std::string& secret) {
  if (secret.empty()) return;
  std::string escaped;  // as the log quotes names
  for (const char each : secret) escaped.append(each == '"' || each == '\\' ? "\\" : "") += each;
  secrets_.insert({secret, escaped});
}

void redactor::add_logins_of_urls(std::string_view text) {
  for (std::size_t at = 0; (at = text.find("://", at)) != text.npos;) {
    at += 3;
    const std::string_view login = text.substr(at, url_login_length(text, at));
    add_secret(std::string(login.substr(login.find(':') + 1)));  // without a colon, all of it
  }
}

std::string redactor::clean_text(std::string text) const {
  redact_at(text, "://", 3, url_login_length);
  redact_at(text, "S", 0, seed_length);
  redact_at(text, "eyJ", 0, jwt_length);
  redact_at(text, "$2", 0, bcrypt_length);
  for (const std::string& secret : secrets_)
    redact_at(text, secret, 0, [&secret](std::string_view all, std::size_t at) {
      const auto is_letter = [all](std::size_t place) {
        return place < all.size() && std::isalnum(static_cast<unsigned char>(all[place])) != 0;
      };
      const bool is_word = (at == 0 || !is_letter(at - 1)) && !is_letter(at + secret.size());
      return is_word || secret.size() >= unique_size ? secret.size() : 0;
    });
  return text;
}

json::value redactor::clean_value(const json::value& value) const {
  if (value.is_string()) return json::value(clean_text(std::string(value.get_string())));
  if (value.is_array()) {
    json::array cleaned;
    for (const json::value& each : value.get_array()) cleaned.push_back(clean_value(each));
    return cleaned;
  }
  if (!value.is_object()) return value;
  json::object cleaned;
  for (const auto& [key, member] : value.get_object())
    cleaned[clean_text(key)] =
        member.is_string() && is_secret_name(key) ? json::value(redacted) : clean_value(member);
  return cleaned;
}

std::string redactor::clean_document(const std::string& text) const {
  boost::system::error_code error;
  const json::value document = json::parse(text, error);
  return error ? clean_text(text) : json::serialize(clean_value(document)) + '\n';
}

std::string redactor::clean_log_message(std::string message) const {
  constexpr std::string_view reload = "Failed to reload server configuration: ";
  if (const std::size_t at = message.find(reload); at != message.npos)
    message.replace(at + reload.size(), message.npos, redacted);
  return clean_text(std::move(message));
}

std::string redactor::clean_log(std::string_view lines) const {
  std::string kept;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    boost::system::error_code error;
    json::value entry = line.starts_with('{') ? json::parse(line, error) : json::value();
    if (line.find("[TRC]") != line.npos || line.find(R"("level":"trace")") != line.npos ||
        line.find(" - <<- ") != line.npos || line.find(" - ->> ") != line.npos)
      continue;
    if (entry.is_object()) {
      entry.get_object()["msg"] = clean_log_message(text_at(entry, "/msg"));
      kept += json::serialize(clean_value(entry));
    } else if (const std::size_t start = start_error_in(line); start != line.npos) {
      kept.append(clean_text(std::string(line.substr(0, start)))).append(redacted);
    } else {
      kept += clean_log_message(std::string(line));
    }
    kept += '\n';
  }
  return kept;
}

}  // namespace wirebird::commands

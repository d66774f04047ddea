#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include <boost/json/fwd.hpp>

namespace wirebird::commands {

inline constexpr std::string_view redacted = "[REDACTED]";

/// Whether an option or a JSON member with this name holds a secret.
[[nodiscard]] bool is_secret_name(std::string_view name);

/// Replaces secrets with `[REDACTED]`: those that it was told, and whatever looks like the login of
/// a URL, an nkey seed, a JWT or a bcrypt hash. The server does not print secrets in the first
/// place, but clients and operators put them into names, subjects and broken files.
class redactor {
 public:
  /// A shorter secret also occurs by chance, within other words.
  static constexpr std::size_t unique_size = 8;

  void add_secret(const std::string&);
  /// Adds the password or token of each URL in `text`.
  void add_logins_of_urls(std::string_view text);

  [[nodiscard]] std::string clean_text(std::string) const;
  /// JSON stays valid; anything else is treated as text.
  [[nodiscard]] std::string clean_document(const std::string&) const;
  /// Also drops the protocol trace, which has payloads, and errors that quote a configuration.
  [[nodiscard]] std::string clean_log(std::string_view lines) const;

 private:
  [[nodiscard]] boost::json::value clean_value(const boost::json::value&) const;
  [[nodiscard]] std::string clean_log_message(std::string) const;

  std::set<std::string, std::greater<>> secrets_;  ///< each in front of its own prefixes
};

}  // namespace wirebird::commands

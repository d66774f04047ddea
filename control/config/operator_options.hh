#pragma once

#include "dataplane/base/time.hh"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::config {

enum class resolver_kind : std::uint8_t { none, memory, url, cache, full };

/// Where account tokens come from.
struct resolver_options {
  resolver_kind kind = resolver_kind::none;
  std::string url;
  std::string directory;
  bool allows_delete = false;
  bool deletes_files = false;                          ///< otherwise they are renamed
  std::uint64_t limit = 0;                             ///< of stored tokens; 0: the default
  duration interval = std::chrono::minutes(1);         ///< between comparisons with a peer
  duration ttl{};                                      ///< of a cached token; 0: for ever
  duration timeout = std::chrono::milliseconds(1900);  ///< of one lookup

  [[nodiscard]] bool has_directory() const noexcept {
    return kind == resolver_kind::cache || kind == resolver_kind::full;
  }
  [[nodiscard]] bool operator==(const resolver_options&) const = default;
};

/// For a resolver with an `https` URL.
struct resolver_tls {
  std::string ca_file;  ///< empty: the authorities of the system
  std::string cert_file;
  std::string key_file;
  bool is_insecure = false;
  std::vector<std::string> pins{};  ///< as in tls::settings
  [[nodiscard]] bool operator==(const resolver_tls&) const = default;
};

struct preloaded_token {
  std::string key;
  std::shared_ptr<const std::string> token;  ///< never null; the resolver shares it
  [[nodiscard]] bool operator==(const preloaded_token& other) const noexcept {
    return key == other.key && *token == *other.token;
  }
};

/// An operator token whose signature is valid.
struct trusted_operator {
  std::string token;
  std::string key;
  std::vector<std::string> signing_keys;
  bool is_strict = false;  ///< only signing keys may sign accounts and users
  [[nodiscard]] bool operator==(const trusted_operator&) const = default;
};

/// Operator mode: accounts and users are defined by signed tokens.
struct operator_options {
  std::vector<std::string> sources;          ///< as written: files, or the tokens themselves
  std::vector<trusted_operator> trusted;     ///< their content; see operators.hh
  std::vector<std::string> trusted_keys;     ///< keys that may sign accounts, without a token
  std::vector<std::string> pinned_accounts;  ///< sorted; if there are any, only these may log in
  resolver_options resolver;
  resolver_tls tls;
  /// Sorted by key; null without the option.
  std::shared_ptr<const std::vector<preloaded_token>> preloaded;

  [[nodiscard]] bool is_on() const noexcept { return !sources.empty() || !trusted_keys.empty(); }
};

}  // namespace wirebird::config

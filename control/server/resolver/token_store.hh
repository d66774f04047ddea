#pragma once

#include "control/server/resolver/account_trust.hh"
#include "control/server/resolver/token_directory.hh"
#include "protocol/credentials/nkey.hh"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

using token_digest = std::array<std::uint8_t, 32>;  ///< SHA-256

/// How a token has arrived.
enum class token_origin : std::uint8_t {
  pushed,    ///< by an administrator's request
  preload,   ///< in the configuration, at the start
  reloaded,  ///< in the configuration, at a reload
  edited,    ///< in the directory, while the server runs
  peer,      ///< by a lookup or a comparison with another server
};

/// The newest trusted token of each account, in a directory or in memory. With a directory, an
/// account costs about 140 bytes of memory. Keys may be any text. Times count from 1970. One thread
/// at a time.
class token_store {
 public:
  /// Both outlive it.
  token_store(const config::resolver_options&, const account_trust&);

  struct events {
    std::function<void(const jwt::account_claims&)> on_token;
    std::function<void(std::string)> on_warning;
  };
  /// Reads the directory, if there is one. returns: why it failed, or an empty text.
  [[nodiscard]] std::string open(const events&);

  struct outcome {
    bool is_new = false;  ///< the token differs from the one known before
    std::string error{};
  };
  /// Stores a verified token, unless it is older than the one known. A reloaded token replaces a
  /// token from the configuration whatever their ages.
  outcome put(const jwt::account_claims&, std::shared_ptr<const std::string> text, token_origin,
              duration now);
  /// returns: the text of the stored token, or an empty text with or without an error.
  [[nodiscard]] token_directory::file read(std::string_view key) const;
  /// returns: null if the tokens are kept in memory.
  [[nodiscard]] const token_directory* directory() const noexcept {
    return directory_ ? &*directory_ : nullptr;
  }
  /// Whether exactly this token is stored.
  [[nodiscard]] bool has(std::string_view key, std::string_view token) const;
  /// Whether some token of the account is known, even if the cache has dropped its file.
  [[nodiscard]] bool knows(std::string_view key) const;
  /// The account is in use: its age is remembered even after the cache has dropped its file.
  void keep(std::string_view key, duration now);
  /// returns: why it failed, or an empty text.
  [[nodiscard]] std::string remove(std::string_view key);
  /// Drops cached tokens whose time to live has passed. returns: those of accounts in use.
  std::vector<std::string> drop_stale(duration now);
  void on_new_ttl() noexcept {
    next_stale_ = options_.ttl == duration::zero() ? duration::max() : duration::zero();
  }
  /// When drop_stale() has work; duration::max() for never.
  [[nodiscard]] duration next_stale() const noexcept { return next_stale_; }

  /// returns: the next key after this one, or the first after an empty one, whose token is stored
  /// and not expired; an empty text at the end.
  [[nodiscard]] std::string key_after(std::string_view key, auth::unix_seconds now) const;
  /// The XOR of the digests of those tokens, by which servers compare their stores.
  [[nodiscard]] token_digest digest(auth::unix_seconds now) const noexcept;

 private:
  enum class state : std::uint8_t { stored, dropped, deleted };
  struct entry {
    token_digest digest{};
    std::array<std::uint8_t, 8> replaced{};  ///< the start of the previous token's digest
    auth::unix_seconds issued_at = 0;
    /// The latest issue time among the tokens that did not come from the configuration. It keeps
    /// their predecessors out after a reload has restored an older token.
    auth::unix_seconds replay_limit = 0;
    auth::unix_seconds expires = 0;
    std::uint32_t revocations = 0;
    state is = state::stored;
    bool is_in_use = false;
    bool is_configured = false;  ///< `resolver_preload` has or had this token

    [[nodiscard]] bool is_current(auth::unix_seconds now) const noexcept {
      return is == state::stored && (expires <= 0 || now <= expires);
    }
  };
  struct cache_times {
    duration stored{};
    duration used{};
  };
  using key_bytes = auth::public_key;

  [[nodiscard]] static entry entry_of(const jwt::account_claims&, std::string_view token);
  [[nodiscard]] static std::string refusal_of(const entry& known, const entry& offered,
                                              token_origin);
  [[nodiscard]] const entry* find(std::string_view key) const;
  [[nodiscard]] std::optional<entry> deleted_on_disk(std::string_view key) const;
  void note_stored(const key_bytes&, duration when);
  void drop(key_bytes);
  /// Drops files of a cache until `room` more fit.
  void drop_beyond_limit(std::size_t room);
  [[nodiscard]] bool is_cache() const noexcept {
    return options_.kind == config::resolver_kind::cache;
  }

  const config::resolver_options& options_;
  const account_trust& trust_;
  std::optional<token_directory> directory_;
  std::map<key_bytes, entry> entries_;
  std::map<key_bytes, std::shared_ptr<const std::string>> texts_;  ///< without a directory
  std::map<key_bytes, cache_times> cached_;                        ///< the files of a cache
  /// When the tokens go stale that are still in use, but whose files the limit has dropped.
  std::map<key_bytes, duration> evicted_;
  std::size_t stored_ = 0;
  duration next_stale_ = duration::max();
};

}  // namespace wirebird::agent

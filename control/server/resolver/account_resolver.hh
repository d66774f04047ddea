#pragma once

#include "control/config/operator_options.hh"
#include "control/server/log/log_record.hh"
#include "control/server/resolver/account_trust.hh"
#include "control/server/resolver/jetstream_accounts.hh"
#include "control/server/resolver/loaded_accounts.hh"
#include "control/server/resolver/resolver_clock.hh"
#include "control/server/resolver/token_store.hh"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// What the main thread has to apply, in the order of the members.
struct resolver_update {
  std::vector<std::pair<log_level, std::string>> lines;
  std::vector<accounts::account_change> changes;
  /// Accounts that logins have asked for, each with an error or an empty text. Only the system
  /// account can succeed without a token, so that its users can push the first one.
  std::vector<std::pair<std::string, std::string>> answers;
  std::optional<jetstream_accounts> jetstream;  ///< set if it has changed
  std::uint64_t jetstream_version = 0;
  unsigned reloads = 0;      ///< the calls of reload() whose effects this includes
  std::string reload_error;  ///< what the last of those has not applied

  [[nodiscard]] bool empty() const noexcept {
    return lines.empty() && changes.empty() && answers.empty() && !jetstream && reloads == 0;
  }
};

/// Decides which account tokens this server stores and uses, and when it asks for missing ones. An
/// account is loaded when a login, an importer or another server first needs it, and then follows
/// every newer token. It does no network I/O itself. One thread at a time.
class account_resolver {
 public:
  using preload = std::shared_ptr<const std::vector<config::preloaded_token>>;
  /// Begins to look for a token elsewhere; on_lookup() or on_absent() may follow.
  using lookup_sender = std::function<void(const std::string& key)>;

  account_resolver(const config::operator_options&, std::string system_account, resolver_clock);

  /// Reads the directory and the preloaded tokens. returns: why it failed, or an empty text.
  [[nodiscard]] std::string open(const preload&);
  void look_up_with(lookup_sender sender) { send_lookup_ = std::move(sender); }
  /// requires: the same kind and directory as before.
  void use(const config::resolver_options&);
  /// Applies the preloaded tokens of a new configuration, and files that were changed by hand.
  void reload(const preload&);
  /// Reports the account as changed if it is loaded, so that it gets new options of the server.
  void republish(const std::string& key);

  /// A login needs the account. An entry of resolver_update::answers follows within the timeout.
  void fetch(const std::string& key);
  /// Loads the account in the background, and tries again until it succeeds.
  void want(const std::string& key);

  struct offer_outcome {
    std::string account{};  ///< empty if the token cannot be decoded
    std::string error{};
    bool is_skipped = false;  ///< this resolver keeps only accounts that it needs
    bool is_new = false;
    bool concerns_jetstream = false;  ///< the account has it or had it
  };
  /// Verifies a token, stores it, and applies it if the account is in use. `key`: the account that
  /// it must describe; empty: any.
  offer_outcome offer(std::string_view token, std::string_view key, token_origin);
  /// returns: why the account could not be deleted, or an empty text.
  [[nodiscard]] std::string remove(const std::string& key);

  /// A lookup has produced this token, or else has failed for good.
  void on_lookup(const std::string& key, std::string_view token, const std::string& error);
  /// One of several servers does not have the account.
  void on_absent(std::string_view key);

  /// Does a bounded part of the work that is due. returns: all that has happened since the last
  /// call.
  [[nodiscard]] resolver_update run();
  [[nodiscard]] instant next_time() const;
  void report(log_level level, std::string text) {
    update_.lines.emplace_back(level, std::move(text));
  }

  [[nodiscard]] const config::resolver_options& options() const noexcept { return options_; }
  [[nodiscard]] const resolver_clock& clock() const noexcept { return clock_; }
  [[nodiscard]] const account_trust& trust() const noexcept { return trust_; }
  [[nodiscard]] const token_store& store() const noexcept { return store_; }
  /// After open(): the accounts with JetStream that the first run() will load.
  [[nodiscard]] const jetstream_accounts& jetstream() const noexcept { return jetstream_; }
  /// The first resolver_update::jetstream_version that has all changes so far.
  [[nodiscard]] std::uint64_t jetstream_version() const noexcept {
    return jetstream_version_ + (has_jetstream_changed_ ? 1 : 0);
  }
  [[nodiscard]] const std::string& system_account() const noexcept { return system_account_; }

 private:
  struct lookup {
    instant deadline;
    std::string_view error = "fetching jwt timed out";
  };
  struct login {
    instant deadline;
    std::string error{};
    bool is_loaded = false;  ///< it waits only for exporters
  };
  struct retry {
    instant due = never;
    duration pause{};  ///< zero: no attempt has failed yet
  };

  offer_outcome admit(std::shared_ptr<const std::string> token, std::string_view key, token_origin);
  /// returns: why a token was not applied at a reload, or an empty text.
  std::string apply_preload(const preload&, bool is_start);
  void review_directory();
  void adopt_file(std::string_view key);
  void note_jetstream(const jwt::account_claims&);
  [[nodiscard]] bool is_needed(std::string_view key) const;
  [[nodiscard]] bool awaits_first_token(const std::string& key) const;
  /// These two return why the account is not usable, or an empty text.
  std::string activate(jwt::account_claims);
  [[nodiscard]] std::string load_stored(const std::string& key);
  void resolve(const std::string& key);
  void need_at_once(const std::string& key);
  void on_failed(const std::string& key, const std::string& error);
  void schedule(const std::string& key, instant due);
  void forget_retry(const std::string& key);
  void answer_logins(instant now);

  resolver_clock clock_;
  config::resolver_options options_;
  std::string system_account_;
  account_trust trust_;
  token_store store_{options_, trust_};
  loaded_accounts loaded_;
  preload preloaded_;  ///< in place of a token that a reload has refused, it has the earlier one
  lookup_sender send_lookup_;
  jetstream_accounts jetstream_;
  std::uint64_t jetstream_version_ = 0;
  bool has_jetstream_changed_ = false;
  std::vector<std::string> unresolved_;  ///< needed at once
  std::map<std::string, lookup, std::less<>> lookups_;
  std::map<std::string, login, std::less<>> logins_;
  std::map<std::string, retry, std::less<>> wanted_;  ///< needed, but missing or stale
  std::set<std::pair<instant, std::string>> due_;     ///< of `wanted_`
  resolver_update update_;
};

}  // namespace wirebird::agent

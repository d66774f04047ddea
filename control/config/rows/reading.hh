#pragma once

#include "control/config/file/value.hh"
#include "control/config/letters.hh"
#include "control/config/options.hh"
#include "control/config/refusal.hh"
#include "dataplane/base/result.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::config {

/// Complaints about one configuration: all of them go into one line of the log.
inline constexpr std::size_t complaints_max = 100;

/// The users of one account.
struct user_list {
  position where;
  std::vector<auth::user> users;
};

/// The options that a configuration sets, and the complaints so far: each `FILE:LINE:COLUMN:
/// reason`, in nats-server's words where a test or an operator may look for them.
class reading {
 public:
  /// lifetime: both arguments outlive this object.
  reading(options& result, const map& source) noexcept : into(result), file(source) {}

  void error(const position&, const std::string& reason);
  /// Without a position.
  void error(std::string reason);
  /// The server starts all the same; a check of the file fails.
  void warning(const position&, const std::string& reason);
  /// The option is valid, but unsafe; see refusal_text(). `ignore_unsupported` does not excuse it.
  void refuse(const position&, std::string_view danger, std::initializer_list<cure>);
  /// `hint`: the end of the message.
  void unknown(const entry&, const std::string& hint);
  /// As unknown(), but the file stays valid. `context`: the start of the message.
  void note_unknown(std::string_view context, const entry&, const std::string& hint);
  /// Reports that the value does not have the type of `example`, and names its option.
  void wrong_type(const value& given, const value& example);
  /// An option of a missing feature; `ignore_unsupported` turns the error into a warning.
  void unsupported(const entry&);
  /// Likewise, but always an error: without it the server would be more open than its operator
  /// thinks.
  void unsupported_guard(const entry&);
  /// With `ignore_unsupported`, turns the errors from index `first` on into warnings that end with
  /// the `consequence`. It is for options that a release ignored unread.
  /// returns: whether there were any.
  bool ignore_errors_from(std::size_t first, std::string_view consequence);
  /// Turns the errors from index `first` on into notes which say that the default applies.
  void excuse_errors_from(std::size_t first);
  /// Logs that an option of nats-server changes nothing here, and why.
  void without_effect(const entry&, std::string_view reason);
  void note(std::string text) { into.notes.push_back(std::move(text)); }

  // The value where it has the type, or nothing and a complaint.
  [[nodiscard]] std::optional<std::string> text(const value&);
  [[nodiscard]] std::optional<std::int64_t> integer(const value&);
  [[nodiscard]] std::optional<bool> boolean(const value&);
  [[nodiscard]] const map* fields(const value&);
  /// Reports `expectation` and the actual type, if the value is not a `Type`.
  template <typename Type>
  [[nodiscard]] const Type* expect(const value& from, std::string_view expectation) {
    const Type* const found = from.as<Type>();
    if (found == nullptr)
      error(from.where, std::string(expectation) + ", got " + std::string(type_name(from)));
    return found;
  }
  [[nodiscard]] std::optional<duration> length(const entry&);

  options& into;
  const map& file;
  std::string_view option_name;  ///< the first name of the option that is being read
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  std::vector<std::string> refusals;
  bool has_noted_empty_list = false;      ///< of allowed subjects
  std::optional<unsigned> asked_workers;  ///< a count that was given
  bool asked_idle = false;                ///< a strategy was given
  bool limits_connections = false;        ///< a positive `max_connections` was given
  bool any_core = false;                  ///< workers may run on any core
  bool has_accounts = false;              ///< there is a block `accounts`, maybe an empty one
  bool has_empty_user_list = false;       ///< in an account
  bool no_system_account = false;         ///< the default system account is not wanted
  std::vector<user_list> account_users;
  std::string error_without_system_account;  ///< about an option that needs one; empty: none does
  position authorization_at;                 ///< of the block `authorization`
  bool nic_by_flag = false;                  ///< `--nic` has named a device
  bool routes_by_flag = false;               ///< `--routes` names servers
  bool has_cluster_permissions = false;      ///< the block `cluster` has permissions of its own
  bool has_cluster_login_time = false;       ///< its `authorization` has a timeout
  std::vector<std::string> gateway_errors;   ///< see settle_gateways()
  std::vector<std::string> leaf_errors;      ///< see settle_leaf_nodes()
  bool turns_tls_off = false;                ///< `--tls=false`
  std::optional<std::uint16_t> https_port;
  map login_flags;  ///< `--user`, `--pass`, `--auth`, as a block has them
  /// What settle_jetstream() interprets, once it is known whether JetStream is on.
  struct engine_entries {
    map jetstream;
    map store_dirs;
    map mqtt;
    map feature_flags;
    map accounts;  ///< the value of `jetstream` by the name of its account
  } for_engine;

 private:
  struct lack {
    position where;
    std::string name;
  };
  std::vector<lack> lacks_;

 public:
  /// Turns each unsupported() option into an error or a warning, once `ignore_unsupported` is
  /// known.
  void judge_unsupported();
};

/// Whether `name`, in any letter case, is one of the `names`.
[[nodiscard]] bool is_named(std::string_view names, std::string_view name) noexcept;

}  // namespace wirebird::config

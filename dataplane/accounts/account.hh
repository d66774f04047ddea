#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/auth/flow_rules.hh"
#include "dataplane/base/time.hh"
#include "protocol/mapping/subject_mappings.hh"
#include "protocol/mapping/subject_transform.hh"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::jwt {
struct account_claims;
}

/// What the configuration or a token says about one account. Plain data that refers to other
/// accounts by name only, so one account can be replaced without touching the others.
namespace wirebird::accounts {

/// The account of all clients whose login names no other one.
inline constexpr std::string_view global_name = "$G";
inline constexpr std::string_view default_system_name = "$SYS";

/// When the reply mapping of a request ends.
enum class response_type : std::uint8_t {
  singleton,  ///< with the first response
  streamed,   ///< with an empty response
  chunked,    ///< likewise
};
inline constexpr duration default_response_threshold = std::chrono::minutes(2);

struct latency_tracking {
  /// Percentage of requests, 1 to 100; 0: those that a tracing header marks as sampled.
  std::uint8_t sampling = 100;
  std::string subject;  ///< of the results, in the exporting account
  [[nodiscard]] bool operator==(const latency_tracking&) const = default;
};

/// Subjects that other accounts may import, as a stream or as a service.
struct export_rule {
  std::string subject;
  /// Names of the accounts that may import it; nothing: all may.
  std::optional<std::vector<std::string>> importers{};
  /// The token, counted from 1, that must be the importer's name. It replaces `importers`. 0: none.
  std::uint32_t account_token_position = 0;

  // For services only.
  response_type responses = response_type::singleton;
  duration response_threshold = default_response_threshold;
  std::optional<latency_tracking> latency{};
  bool allows_trace = false;

  /// Only an import with an activation may use it. It replaces `importers`.
  bool requires_activation = false;

  [[nodiscard]] bool operator==(const export_rule&) const = default;
};

/// Subjects of another account that appear in this one.
struct import_rule {
  std::string account;  ///< the exporter's name
  std::string subject;  ///< the pattern in the exporter's account
  /// Its source is the pattern in the importer's account, after `prefix` or `to`.
  protocol::subject_transform to_exporter;
  protocol::subject_transform to_importer{};  ///< for streams: the reverse
  bool shares = false;        ///< for services: requests describe their client in detail
  bool allows_trace = false;  ///< for streams
  bool is_activated = false;  ///< it has an activation token that the exporter accepts

  [[nodiscard]] const std::string& local() const noexcept { return to_exporter.source(); }
  [[nodiscard]] bool operator==(const import_rule&) const = default;
};

/// A limit without a value does not apply; 0 allows nothing.
struct account_limits {
  std::optional<std::uint32_t> connections{};    ///< clients in the whole cluster
  std::optional<std::uint32_t> subscriptions{};  ///< of each client
  std::optional<std::uint32_t> payload{};        ///< bytes of each message
  std::optional<std::uint32_t> leaf_nodes{};     ///< in the whole cluster
  [[nodiscard]] bool operator==(const account_limits&) const = default;
};

/// Where messages with a sampled `traceparent` header are traced to.
struct message_trace {
  std::string destination;  ///< empty: they are not traced
  std::uint8_t sampling = 100;
  [[nodiscard]] bool operator==(const message_trace&) const = default;
};

struct account {
  std::string name;
  std::string nkey{};
  std::vector<export_rule> stream_exports{};
  std::vector<export_rule> service_exports{};
  std::vector<import_rule> stream_imports{};
  std::vector<import_rule> service_imports{};
  protocol::subject_mappings mappings{};
  account_limits limits{};
  message_trace trace{};
  auth::flow_rules flow{};
  std::shared_ptr<const auth::account_logins> logins{};  ///< null unless a token defines it
  /// The token that it was made from, for the main thread; null for an account of the file.
  std::shared_ptr<const jwt::account_claims> claims{};
  bool is_expired = false;  ///< the token has expired, so it exports and imports nothing
  bool has_jetstream = false;
  /// `$JS.DOMAIN.API.` if the account has that domain's mapping only because it imports the API.
  std::string imported_api_prefix{};

  [[nodiscard]] bool operator==(const account&) const = default;
};

using account_list = std::vector<std::shared_ptr<const account>>;

}  // namespace wirebird::accounts

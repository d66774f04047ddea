#pragma once

#include "control/jwt/claims.hh"
#include "dataplane/auth/account_logins.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Account tokens, and the activation tokens in their imports.
namespace wirebird::jwt {

enum class export_kind : std::uint8_t { stream, service };
enum class response_kind : std::uint8_t { singleton, stream, chunked };

/// An exporter's permission for one importer, which is `subject`.
struct activation_claims : claims {
  std::string import_subject;
  export_kind kind = export_kind::stream;
  std::string issuer_account;  ///< set if a signing key issued the token
};

struct service_latency {
  std::uint8_t sampling = 0;  ///< percent; 0: by tracing headers
  std::string results;
};

struct export_claim {
  std::string name;
  std::string subject;
  export_kind kind = export_kind::stream;
  bool requires_token = false;
  std::vector<auth::revocation> revocations;  ///< of activations, by importer; sorted by key
  response_kind responses = response_kind::singleton;
  duration response_threshold{};  ///< 0: the default
  std::optional<service_latency> latency;
  std::uint32_t account_token_position = 0;
  bool is_advertised = false;
  bool allows_trace = false;
};

struct import_claim {
  std::string name;
  std::string account;  ///< the exporter's public key
  export_kind kind = export_kind::stream;
  /// In the exporter's account. A service import with the old key `to` is already turned round.
  std::string subject;
  std::string local_subject;  ///< may refer to wildcards as `$1`; empty: `prefix` and `subject`
  std::string prefix;         ///< the old key `to` of a stream import
  bool shares = false;
  bool allows_trace = false;
  /// Its signature is verified, and it names this importer, exporter and kind and covers `subject`.
  /// Still to check: its times, the export's revocations, and that the exporter owns the issuer.
  std::shared_ptr<const activation_claims> activation;
};

struct mapping_destination {
  std::string subject;
  std::uint8_t weight = 100;
  std::string cluster;
};

struct mapping_claim {
  std::string source;
  std::vector<mapping_destination> destinations;
};

struct jetstream_limits {
  std::int64_t memory_storage = 0, disk_storage = 0, streams = 0, consumers = 0;
  std::int64_t max_ack_pending = 0, memory_max_stream_bytes = 0, disk_max_stream_bytes = 0;
  bool max_bytes_required = false;
  [[nodiscard]] bool operator==(const jetstream_limits&) const = default;
};

/// A negative limit does not apply; an absent one is 0, which allows nothing.
struct account_limits {
  std::int64_t subscriptions = 0, data = 0, payload = 0;
  std::int64_t imports = 0, exports = 0, connections = 0, leaf_nodes = 0;
  bool wildcard_exports = false;
  jetstream_limits jetstream;
  std::vector<std::pair<std::string, jetstream_limits>> tiers;  ///< they replace `jetstream`

  [[nodiscard]] bool enables_jetstream() const noexcept;
};

struct account_claims : claims {
  std::string token;  ///< the text that was decoded
  account_limits limits;
  std::vector<import_claim> imports;
  std::vector<export_claim> exports;
  std::vector<mapping_claim> mappings;
  std::string trace_destination;  ///< empty: none
  std::uint8_t trace_sampling = 100;
  bool owns_cluster_traffic = false;  ///< its streams are replicated within the account
  std::string description;
  std::string info_url;
  std::shared_ptr<const auth::account_logins> logins;  ///< never null
};

// They check what the functions of claims.hh check. A subject may have `>` before its end, which
// makes its rule invalid but not the token.
result<account_claims> decode_account(std::string_view token);
result<activation_claims> decode_activation(std::string_view token);

}  // namespace wirebird::jwt

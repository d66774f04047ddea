#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::config {

/// A release of nats-server, and what follows from it for its use as the storage engine.
struct engine_version {
  unsigned major = 0;
  unsigned minor = 0;
  unsigned patch = 0;

  /// Reads `2.10.27`; a suffix such as `-RC.1` is ignored.
  [[nodiscard]] static std::optional<engine_version> parse(std::string_view) noexcept;
  [[nodiscard]] std::string text() const;
  /// The level of the JetStream API that this release has at least.
  [[nodiscard]] unsigned api_level() const noexcept;
  [[nodiscard]] bool reloads_remotes() const noexcept { return major > 2 || minor >= 14; }
  /// Whether it is known to lead again once a reload removes a remote with `js_cluster_migrate`.
  [[nodiscard]] bool ends_migration_by_reload() const noexcept;
  /// Whether the NATS project has published security advisories that this release does not fix.
  [[nodiscard]] bool has_advisories() const noexcept;
  [[nodiscard]] bool has_feature_flags() const noexcept;

  [[nodiscard]] auto operator<=>(const engine_version&) const = default;
};

/// The API level and the store formats of later releases are not known in advance.
inline constexpr engine_version newest_known_engine{2, 15, 1};

/// The first releases of their lines without known advisories, for messages.
inline constexpr std::string_view repaired_engines = "2.12.12, 2.14.3 or a later release";

}  // namespace wirebird::config

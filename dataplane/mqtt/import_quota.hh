#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// So many workers can write at once without exceeding the free space.
inline constexpr std::uint64_t quota_shares = 16;

/// Imports leave a quarter of the limit to logins and other messages. `exempt` is a part of `used`
/// that only makes the limit smaller.
[[nodiscard]] inline std::uint64_t free_for_imports(std::uint64_t limit, std::uint64_t used,
                                                    std::uint64_t exempt = 0) noexcept {
  const std::uint64_t usable = limit - (limit - std::min(limit, exempt)) / 4;
  return usable - std::min(usable, used);
}

/// Keeps imported messages out of the last quarter of an account's JetStream file storage, which
/// its logins and its own streams need. Workers do not know of each other's writes, so each takes
/// only a part of the free space before it asks JetStream for the usage again.
class import_quota {
 public:
  enum class decision : std::uint8_t { store, refuse, wait };

  /// `on_update` is called when take() may have another result than `wait`.
  import_quota(mqtt_store& store, continuation on_update)
      : store_(store), on_update_(std::move(on_update)) {}

  /// Counts the copy against the quota if the result is `store`. `is_settled`: all earlier copies
  /// are written, so the usage would include them.
  [[nodiscard]] decision take(const kept_message& copy, bool is_settled);
  /// The limit may have changed.
  void expire() noexcept { expires_at_ = {}; }
  /// Whether the account has JetStream here, or its API has ever answered.
  [[nodiscard]] bool has_api() const noexcept;

 private:
  static constexpr std::uint64_t unlimited = UINT64_MAX;

  void request_usage();
  void on_account(const api_response&);
  void on_usage(std::string_view account, std::string_view stream);
  [[nodiscard]] std::uint64_t usage_beside_stream(std::uint64_t reported);
  void set_free(std::uint64_t bytes);

  mqtt_store& store_;
  continuation on_update_;
  std::optional<std::uint64_t> free_;  ///< for one replica, at the last update
  std::uint64_t taken_ = 0;            ///< since the last update was requested
  std::uint64_t taken_at_request_ = 0;
  std::array<std::uint64_t, 2> samples_{};  ///< of usage_beside_stream()
  instant next_sample_at_{};
  instant expires_at_{};
  instant repeat_at_{};
  unsigned open_requests_ = 0;  ///< since the last update
  bool has_api_ = false;
  bool shares_server_limit_ = false;  ///< it has no limit of its own, and its stream is here
};

}  // namespace wirebird::mqtt

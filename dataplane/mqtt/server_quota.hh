#pragma once

#include "dataplane/mqtt/import_quota.hh"

namespace wirebird::mqtt {

/// Keeps the imported messages of all accounts without a limit out of the last quarter of the space
/// that other streams leave free in `max_file_store`. An account sees only its own usage, so this
/// asks in the system account. Until that has answered once, only the import_quota of each account
/// applies.
///
/// A listing of the streams is costly, so this usually asks only for the total, and attributes all
/// growth to imports. It lists the streams before it refuses a copy on that assumption.
class server_quota final : broker::local_client::listener {
 public:
  explicit server_quota(worker_services& worker) noexcept : worker_(worker) {}

  /// As import_quota::take(). After `wait`, this calls `on_update`, which has to stay valid.
  [[nodiscard]] import_quota::decision take(std::uint64_t bytes, const continuation& on_update);

 private:
  void request_usage(accounts::account_id system, bool lists_streams);
  void on_connected() override;
  void on_message(std::uint64_t sid, const internal_message&) override;
  void finish_request(std::optional<std::uint64_t> reported);

  worker_services& worker_;
  std::unique_ptr<broker::local_client> client_;  ///< null before the first request
  std::string inbox_;
  std::vector<const continuation*> waiting_;
  std::optional<std::uint64_t> used_;  ///< at the last update
  std::uint64_t used_by_others_ = 0;   ///< the part of it that holds no imports; at most `used_`
  std::uint64_t taken_ = 0;            ///< since the last update was requested
  std::uint64_t taken_at_request_ = 0;
  std::uint64_t updates_ = 0;  ///< also the number of the open request
  instant expires_at_{};
  instant next_listing_at_{};
  std::optional<instant> listing_began_at_;  ///< if the open request lists the streams
  bool is_requesting_ = false;
};

}  // namespace wirebird::mqtt

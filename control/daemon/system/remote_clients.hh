#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// The number of clients that each account has on each other server. Accounts are named by their
/// ids. It has no clock or socket. On the loop.
class remote_clients {
 public:
  using clock = std::chrono::steady_clock;

  void set(std::string_view server_id, std::uint32_t account, std::uint32_t clients,
           clock::time_point now);
  void forget(std::string_view server_id);
  /// Forgets all other servers, and the numbers that were not repeated in time.
  void keep_only(std::span<const std::string> server_ids, clock::time_point now);

  /// returns: the ids of the servers that have a number.
  [[nodiscard]] std::vector<std::string> servers() const;
  /// returns: the clients of the account on all other servers.
  [[nodiscard]] std::uint32_t sum(std::uint32_t account) const noexcept;
  /// The accounts whose sum may have changed. The caller removes those that it has dealt with.
  [[nodiscard]] std::set<std::uint32_t>& changed() noexcept { return changed_; }

  static constexpr std::size_t servers_max = 1024;
  /// Five times the interval at which servers repeat a number above zero.
  static constexpr auto age_max = std::chrono::seconds(150);

 private:
  struct number {
    std::uint32_t clients;
    clock::time_point reported_at;
  };
  /// By server and account; no number is zero.
  std::map<std::string, std::map<std::uint32_t, number>, std::less<>> servers_;
  std::set<std::uint32_t> changed_;
};

}  // namespace wirebird::control

#pragma once

#include "control/daemon/services/catalogue.hh"
#include "control/daemon/services/requester.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::control {

/// The accounts in which a client or a link subscribes to the requests of a catalogue.
struct watched_accounts {
  /// Each takes a socket, and memory in both processes.
  static constexpr std::size_t accounts_max = 256;

  std::map<std::uint32_t, std::string> names;  ///< by id
  std::uint64_t omitted = 0;

  /// returns: a text of at most so many bytes. Accounts beyond the limits count as omitted.
  [[nodiscard]] std::string to_text(std::size_t bytes_max) const;
  [[nodiscard]] static watched_accounts parse(std::string_view text);
};

/// A catalogue for each account with services. Their connections need no login, and the broker lets
/// them do nothing but ask for statistics. They serve only monitoring: the HTTP gateway never sees
/// them. On the loop of the services process.
class account_catalogues {
 public:
  /// `ask_for_connection` leads to connect(), unless the request is lost.
  account_catalogues(const services_settings& settings,
                     std::function<void(std::uint32_t account_id)> ask_for_connection)
      : settings_(settings), ask_for_connection_(std::move(ask_for_connection)) {}

  void watch(watched_accounts);
  /// Closes a socket that is not needed.
  void connect(std::uint32_t account_id, broker_client::socket);
  /// Call it each catalogue::tick_time. `covers_gateway`: the catalogue of the gateway's own login
  /// does not list that account.
  void tick(bool covers_gateway);

  /// Whether it covers the gateway's account, and its instances have had the time to get here.
  [[nodiscard]] bool is_complete() const noexcept { return is_complete_; }
  /// As catalogue::omitted(), for all accounts that it has ever watched.
  [[nodiscard]] std::uint64_t omitted_answers() const noexcept;
  /// Adds the instances, and the number of omitted accounts.
  void add_to(services_report&) const;

 private:
  struct watched {
    watched(const services_settings&, std::string account, catalogue_usage&);

    std::string name;
    requester broker;
    catalogue instances;
    unsigned ticks_to_retry = 0;
  };

  const services_settings& settings_;
  std::function<void(std::uint32_t)> ask_for_connection_;
  std::optional<watched_accounts> wanted_;  ///< nothing before the first list
  catalogue_usage usage_;
  std::map<std::uint32_t, watched> accounts_;
  std::uint64_t omitted_earlier_ = 0;
  bool is_complete_ = false;
};

}  // namespace wirebird::control

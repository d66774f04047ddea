#pragma once

#include "control/server/resolver/claims_service.hh"
#include "tests/server/resolver/token_issuer.hh"
#include "tests/support/scratch_folder.hh"

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::agent {

struct system_message {
  std::string subject;
  std::string reply{};
  std::string body{};
  std::string headers{};
};

/// The subject on which a URL resolver asks the account server, with the key as its reply subject.
inline constexpr std::string_view account_server_subject = "GET";

/// The resolver of one server, with its service in the system account, in virtual time. Like the
/// resolver's thread, it runs only after input and at the time that it has asked for.
///
/// It checks that every login is answered in time, that only valid tokens apply, and that no token
/// ever gives way to an older one.
class resolver_node final : private message_sender {
 public:
  struct account_view {
    std::shared_ptr<const accounts::account> applied{};  ///< as the workers have it
    std::size_t version = 0;                             ///< the last that was applied
    instant login_deadline = never;
    std::string login_error{};  ///< of the last login
    bool is_wanted = false;     ///< by a link
  };

  resolver_node(std::string server_name, const config::resolver_options&, const token_issuer&,
                resolver_clock);
  resolver_node(const resolver_node&) = delete;
  resolver_node& operator=(const resolver_node&) = delete;

  /// Forgets everything but the directory.
  void restart();
  void log_in(std::size_t account);
  void want(std::size_t account);
  void reload();
  void step();

  /// returns: the queue group of its subscription to the subject, if it has one.
  [[nodiscard]] std::optional<std::string> subscription_to(const std::string& subject) const;
  /// returns: 0 if it stores no token of the account.
  [[nodiscard]] std::size_t stored_version(std::size_t account) const;
  [[nodiscard]] config::resolver_kind kind() const { return options_.resolver.kind; }

  const std::string name;
  std::array<account_view, token_issuer::account_count> views;
  std::deque<std::pair<instant, system_message>> inbox;  ///< with the times of arrival
  std::vector<system_message> outbox;
  instant cut_until{};

 private:
  void subscribe(std::string_view subject, std::string_view queue) override;
  bool publish(const protocol::message_view&) override;
  [[nodiscard]] std::size_t queued_bytes() const noexcept override { return 0; }
  void receive(const system_message&);
  void run();
  void apply(const accounts::account_change&);

  const token_issuer& issuer_;
  resolver_clock clock_;
  support::scratch_folder directory_;
  config::operator_options options_;
  std::vector<std::pair<std::string, std::string>> subscriptions_;
  std::unique_ptr<account_resolver> resolver_;
  std::unique_ptr<claims_service> service_;
  instant due_{};
};

}  // namespace wirebird::agent

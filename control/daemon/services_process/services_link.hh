#pragma once

#include "control/daemon/services/settings.hh"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Control's end of the services process: starts it, passes descriptors to it, and keeps its last
/// report. On the loop.
class services_link {
 public:
  struct callbacks {
    /// The process needs a connection to the broker.
    std::function<void()> on_wants_client;
    /// It needs a connection for the catalogue of this account.
    std::function<void(std::uint32_t account_id)> on_wants_account;
    /// It needs the gateway's listening socket.
    std::function<void()> on_wants_listener;
    /// It has ended or is silent, and the sandbox allows no other one.
    std::function<void()> on_end;
  };

  /// requires: this process has one thread and is not in its sandbox yet.
  services_link(boost::asio::io_context&, const services_settings&, callbacks);

  /// Passes on a copy of a descriptor that wirebird has sent with the text `purpose`.
  void pass(std::string_view purpose, int descriptor);
  /// `text`: of a watched_accounts. The packet may be lost, so the caller repeats it.
  void tell_accounts(const std::string& text);
  void on_reload();

  [[nodiscard]] const services_settings& settings() const noexcept { return settings_; }
  /// The text of a services_report, which any thread may parse; empty before the first one.
  [[nodiscard]] std::shared_ptr<const std::string> report() const noexcept { return report_; }

 private:
  void receive();
  void take(char kind, std::string_view text);
  void watch();

  services_settings settings_;
  boost::asio::posix::stream_descriptor socket_;
  boost::asio::steady_timer watchdog_;
  callbacks callbacks_;
  unsigned silent_seconds_ = 0;
  std::string pieces_;
  std::shared_ptr<const std::string> report_ = std::make_shared<std::string>();
};

}  // namespace wirebird::control

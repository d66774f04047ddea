#include "control/daemon/services_process/process.hh"

#include "control/daemon/gateway/server.hh"
#include "control/daemon/services/account_catalogues.hh"
#include "control/daemon/services/catalogue.hh"
#include "control/os/child_process.hh"
#include "control/process/own_log.hh"
#include "control/process/packet.hh"
#include "control/process/sandbox.hh"
#include "control/process/shortage.hh"
#include "protocol/credentials/secret_file.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

services_settings within_open_files(services_settings wanted) {
  constexpr std::size_t files_per_client = 3;  // its own, one to a service, and an unused one
  wanted.max_connections = static_cast<std::uint32_t>(
      std::min<std::size_t>(wanted.max_connections, connections_each(files_per_client, SIZE_MAX)));
  return wanted;
}

class services_process {
 public:
  services_process(int socket, const services_settings& settings)
      : settings_(within_open_files(settings)),
        control_(loop_, socket),
        broker_(settings, [this](bool was_logged_in, const std::string& error) {
          on_broker_end(was_logged_in, error);
        }) {}

  void run() {
    tzset();
    const std::string error = restrict_system_calls(sandbox_kind::services);
    if (!error.empty()) log_.write(error);
    receive();
    tick();
    loop_.run();
  }

 private:
  using descriptor = boost::asio::posix::stream_descriptor;
  using clock = std::chrono::steady_clock;
  /// Each refused login is a line in the server's log.
  static constexpr std::chrono::seconds login_pause{5};

  void receive() {
    control_.async_wait(descriptor::wait_read, [this](boost::system::error_code error) {
      std::array<char, services_packet::bytes_max> packet;
      const received_packet got = receive_packet(control_.native_handle(), packet);
      if (error || got.size == 0) return loop_.stop();
      if (got.size < 0) return receive();
      const std::string_view text(packet.data() + 1, static_cast<std::size_t>(got.size - 1));
      if (packet[0] == services_packet::accounts) accounts_.watch(watched_accounts::parse(text));
      if (packet[0] == services_packet::reloaded &&
          (!broker_.is_logged_in() || secret_versions() != read_versions_))
        renew_login();
      for (const int each : got.descriptors) take(packet[0], text, each);
      receive();
    });
  }

  void take(char purpose, std::string_view digits, int given) {
    const boost::asio::generic::stream_protocol local(AF_UNIX, 0);
    if (purpose == protocol::plane::connection_as_client && !broker_.is_connected())
      broker_.connect({loop_, local, given});
    else if (purpose == protocol::plane::connection_of_catalogue)
      accounts_.connect(services_packet::account_in(digits), {loop_, local, given});
    else if (purpose == protocol::plane::listener_of_gateway && !gateway_)
      gateway_.emplace(loop_, given, settings_, broker_, catalogue_);
    else
      close(given);  // it was asked for twice
  }

  [[nodiscard]] std::uint64_t omitted_answers() const noexcept {
    return catalogue_.omitted() + accounts_.omitted_answers();
  }
  /// Whether the gateway's account is listed through the login, which also knows its counts.
  [[nodiscard]] bool uses_login() const noexcept {
    return settings_.logs_in && login_error_.empty();
  }

  void report_omitted() {
    const std::uint64_t omitted = omitted_answers() - logged_omissions_;
    if (omitted == 0 || clock::now() < omitted_report_at_) return;
    logged_omissions_ += omitted;
    omitted_report_at_ = clock::now() + std::chrono::minutes(1);
    log_.write("services: instances are not listed, because " + std::to_string(omitted) +
               " answers have exceeded the limits of the catalogue");
  }

  void on_broker_end(bool was_logged_in, const std::string& error) {
    catalogue_.clear();
    if (!error.empty() && error != last_error_) log_.write("services: the broker says: " + error);
    last_error_ = error;
    if (!was_logged_in && !error.empty()) login_error_ = error;
    if (was_logged_in)
      login_at_ = {};
    else if (secret_versions() != read_versions_)
      renew_login();
  }

  [[nodiscard]] std::array<file_version, 2> secret_versions() const noexcept {
    return {version_of_file(settings_.password_file), version_of_file(settings_.token_file)};
  }

  /// The secret may have changed. The sandbox opens no file, so the next process reads it.
  void renew_login() {
    login_at_ = {};
    const bool has_secret = !settings_.password_file.empty() || !settings_.token_file.empty();
    if (has_secret && !broker_.is_leaving()) loop_.stop();
  }

  void tick() {
    if (settings_.logs_in && !broker_.is_connected() && !broker_.is_leaving() &&
        clock::now() >= login_at_ && send_packet(services_packet::wants_client, ""))
      login_at_ = clock::now() + login_pause;
    if (settings_.has_gateway && !gateway_) send_packet(services_packet::wants_listener, "");
    catalogue_.tick();
    if (catalogue_.is_complete()) login_error_.clear();
    accounts_.tick(!uses_login());
    report_omitted();
    if (unsent_.empty()) report();
    timer_.expires_after(catalogue::tick_time);
    timer_.async_wait([this](boost::system::error_code) { tick(); });
  }

  void report() {
    services_report made;
    made.is_complete = uses_login() ? catalogue_.is_complete() : accounts_.is_complete();
    made.login_error = login_error_;
    if (uses_login()) made.instances = catalogue_.all();
    made.omitted_answers = omitted_answers();
    if (gateway_) gateway_->add_figures(made);
    accounts_.add_to(made);
    report_ = made.to_json();
    unsent_ = report_;
    send_report();
  }

  void send_report() {
    while (!unsent_.empty()) {
      const std::string_view piece = unsent_.substr(0, services_packet::bytes_max - 1);
      const char kind = piece.size() < unsent_.size() ? services_packet::report_piece
                                                      : services_packet::report_end;
      if (!send_packet(kind, piece)) {
        control_.async_wait(descriptor::wait_write,
                            [this](boost::system::error_code) { send_report(); });
        return;
      }
      unsent_.remove_prefix(piece.size());
    }
  }

  bool send_packet(char kind, std::string_view text) {
    return control::send_packet(control_.native_handle(), kind + std::string(text));
  }

  const services_settings settings_;
  boost::asio::io_context loop_{BOOST_ASIO_CONCURRENCY_HINT_UNSAFE};  // one thread: no locks
  descriptor control_;
  boost::asio::steady_timer timer_{loop_};
  /// Taken before `broker_` reads the files, so that no later change is missed.
  const std::array<file_version, 2> read_versions_ = secret_versions();
  requester broker_;
  catalogue catalogue_{broker_, settings_};
  account_catalogues accounts_{settings_, [this](std::uint32_t id) {
                                 send_packet(services_packet::wants_account, std::to_string(id));
                               }};
  std::optional<gateway::server> gateway_;
  clock::time_point login_at_{};  ///< of the next attempt
  std::string last_error_;
  std::string login_error_;  ///< from a refused login until a later one has worked
  std::string report_;
  std::string_view unsent_;  ///< the rest of it
  clock::time_point omitted_report_at_{};
  std::uint64_t logged_omissions_ = 0;
  own_log log_;
};

}  // namespace

void run_services(int socket, const services_settings& settings) {
  // A sanitized process ends when its socket closes, because a signal would skip the leak check.
  if (!is_sanitized) prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_NAME, "wirebird-srv");
  services_process all(socket, settings);
  all.run();
  agent::exit_without_cleanup(0);
}

}  // namespace wirebird::control

#pragma once

#include "control/common/connection_source.hh"
#include "control/common/networks.hh"
#include "control/common/random_words.hh"
#include "control/daemon/gateway/backend.hh"
#include "control/daemon/gateway/client.hh"
#include "control/daemon/services/catalogue.hh"
#include "control/daemon/services/settings.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

#include <boost/asio/steady_timer.hpp>

namespace wirebird::control::gateway {

/// The HTTP gateway: accepts clients, starts a call for each request, and keeps all clients
/// together within the limits of the settings. On the loop of the services process, to its end.
class server {
 public:
  /// Takes over `listener`, a listening TCP socket. The references outlive this.
  server(boost::asio::io_context&, int listener, const services_settings&, requester&,
         const catalogue&);

  void add_figures(services_report&) const;

  // For clients.
  [[nodiscard]] const services_settings& settings() const noexcept { return settings_; }
  [[nodiscard]] bool is_leaving() const noexcept { return broker_.is_leaving(); }
  [[nodiscard]] bool expects_proxy_header(const std::string& sender) const {
    return !settings_.proxy_senders.empty() && proxy_senders_.has(sender);
  }
  /// The whole line.
  [[nodiscard]] const std::string& date_field() const noexcept { return date_field_; }
  /// The client has a whole request. returns: null if it has got its response already.
  [[nodiscard]] std::unique_ptr<call> dispatch(client&);
  /// The client's response begins.
  void on_result(client&, result);
  /// The client becomes the last one to be cut. Single bytes of a request are no progress.
  void on_progress(client& one) { clients_.splice(clients_.end(), clients_, one.kept.place); }
  void on_cut(cut_reason why) { ++cuts_[static_cast<std::size_t>(why)]; }
  /// The client's buffers have this size now. Cuts clients, perhaps this one, above `max_memory`.
  void hold(client&, std::size_t bytes);
  void remove(client&);

 private:
  void accept();
  void make_room();
  void sweep();
  void complete_trace(std::string& traceparent);
  [[nodiscard]] destination destination_of(const service_path&) const;
  void stop_waiting(client&);

  boost::asio::io_context& loop_;
  const services_settings& settings_;
  networks proxy_senders_{settings_.proxy_senders};
  requester& broker_;
  const catalogue& catalogue_;
  std::unique_ptr<connection_source> listener_;
  boost::asio::steady_timer timer_;
  backend_pool backends_;
  random_words random_;
  std::list<std::shared_ptr<client>> clients_;  ///< longest without progress first
  std::size_t held_bytes_ = 0;
  std::unordered_map<std::string, std::size_t> waiting_;  ///< requests by service; never 0
  std::string date_field_;
  clock::time_point accept_by_;  ///< max(): it accepts
  std::array<std::uint64_t, result_texts.size()> results_{};
  std::array<std::uint64_t, cut_names.size()> cuts_{};
};

}  // namespace wirebird::control::gateway

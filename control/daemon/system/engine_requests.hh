#pragma once

#include "control/common/broker_client.hh"
#include "control/daemon/plane/engine_query.hh"
#include "control/daemon/system/system_access.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Monitoring requests to the storage engine. They travel in the system account, because the engine
/// has no HTTP port: that would be a listener without a login. On the loop.
class engine_requests {
 public:
  engine_requests(boost::asio::io_context&, std::string_view server_id,
                  std::function<protocol::plane::engine_settings()>, system_publisher);

  /// The pattern of its inboxes.
  [[nodiscard]] std::string subject() const { return inbox_ + "*"; }
  /// Fills in the response, if there is one in time, and then calls `done`.
  void ask(std::shared_ptr<engine_query>, std::function<void()> done);
  /// returns: whether the message is a response.
  [[nodiscard]] bool on_message(const broker_client::message&);
  /// The running engine has sent nothing since a query with `proves_silence` timed out.
  [[nodiscard]] bool is_silent() const { return !silent_id_.empty() && silent_id_ == engine_().id; }
  /// The JSON object `feature_flags` of a clustered engine; empty if the engine has reported none.
  [[nodiscard]] const std::string& feature_flags() const noexcept { return feature_flags_; }

  /// Further requests get no response.
  static constexpr std::size_t waiting_max = 1024;
  /// /jsz with all consumers can be long.
  static constexpr std::size_t response_bytes_max = 64 * 1024 * 1024;

 private:
  struct waiting {
    std::shared_ptr<engine_query> asked;
    std::function<void()> done;
    boost::asio::steady_timer timeout;
  };
  void send(std::shared_ptr<engine_query>, std::function<void()> done);
  void finish(const std::string& inbox, std::string_view response);
  void read_feature_flags(std::string_view response);

  boost::asio::io_context& loop_;
  std::string inbox_;
  std::function<protocol::plane::engine_settings()> engine_;
  system_publisher publish_;
  std::map<std::string, waiting> waiting_;  ///< by inbox
  std::uint64_t next_number_;
  std::string silent_id_;
  std::string feature_flags_;
  std::string feature_flags_id_;  ///< of the engine that has reported them
};

}  // namespace wirebird::control

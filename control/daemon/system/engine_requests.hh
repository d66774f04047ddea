#pragma once

#include "control/common/broker_client.hh"
#include "control/daemon/plane/engine_query.hh"
#include "control/daemon/system/system_access.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Monitoring requests to the storage engine. They travel in the system account, because the engine
/// has no HTTP port: that would be a listener without a login. On the loop.
///
/// An engine that hangs would serve all its requests when it continues, and hold all responses in
/// memory. So a request occupies one of a few places until the engine has answered, also after its
/// timeout, and the others wait here. A request can be lost, but the engine answers in order, so a
/// response also frees the places of earlier requests that have timed out.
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
  /// Requests that the engine has and has not answered, besides the probes of wait_for_place().
  static constexpr std::size_t passed_max = 64;
  /// /jsz with all consumers can be long.
  static constexpr std::size_t response_bytes_max = 64 * 1024 * 1024;

 private:
  struct waiting {
    std::shared_ptr<engine_query> asked;
    std::function<void()> done;
    boost::asio::steady_timer timeout;
  };
  void send(std::shared_ptr<engine_query>, std::function<void()> done);
  /// Passes waiting requests to the engine while there are places.
  void advance();
  [[nodiscard]] bool pass(std::uint64_t number, const engine_query&);
  /// If all places belong to requests that were lost, only a further response can show that.
  void wait_for_place();
  void finish(std::uint64_t number, std::string_view response);
  void read_feature_flags(std::string_view response);

  boost::asio::io_context& loop_;
  std::string inbox_;
  std::function<protocol::plane::engine_settings()> engine_;
  system_publisher publish_;
  std::map<std::uint64_t, waiting> waiting_;  ///< by the number in its inbox
  std::uint64_t next_number_;
  std::uint64_t next_to_pass_ = 0;  ///< requests with lower numbers were passed or have ended
  std::set<std::uint64_t> passed_;
  std::string engine_id_;  ///< that has `passed_`
  boost::asio::steady_timer probe_timer_{loop_};
  bool is_probe_planned_ = false;
  std::string silent_id_;
  std::string feature_flags_;
  std::string feature_flags_id_;  ///< of the engine that has reported them
};

}  // namespace wirebird::control

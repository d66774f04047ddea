#pragma once

#include "control/daemon/system/remote_clients.hh"
#include "control/daemon/system/system_access.hh"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Tells wirebird how many clients each account has on the other servers, so that `max_connections`
/// of an account holds for the whole cluster. The numbers come from the CONNS events of those
/// servers. It asks for them when it starts and when peers or accounts change; until then, wirebird
/// keeps the numbers of the previous control. On the loop.
class connection_limits {
 public:
  /// `on_new_peer`: called when a server may not know this one's numbers. requires: a cluster.
  connection_limits(boost::asio::io_context&, std::string_view server_id, server_access,
                    system_publisher, std::function<void()> on_new_peer);

  [[nodiscard]] std::vector<std::string> subjects() const;
  /// Control has subscribed to subjects(), perhaps again.
  void start();
  /// returns: whether the subject is one of subjects().
  bool on_message(std::string_view subject, std::string_view body);
  /// A server has sent its first statistics, so it can answer requests now.
  void on_new_server() noexcept { is_question_due_ = true; }
  /// A server ends or has entered lame duck mode, so its clients will come to the others.
  void on_leaving(std::string_view server_id);

 private:
  void tick();
  void ask();
  void send_remote_counts();
  void send_remote_counts(remote_clients&, bool of_leaf_nodes);

  std::string server_id_;
  std::string inbox_;
  server_access server_;
  system_publisher publish_;
  std::function<void()> on_new_peer_;
  remote_clients numbers_;
  remote_clients leaves_;  ///< the same for leaf nodes, of the accounts that limit them
  std::shared_ptr<const account_directory> asked_for_;
  std::vector<std::string> peers_;  ///< sorted
  bool is_question_due_ = false;
  /// Ticks until the answers to the first question count as complete; negative: they do.
  int ticks_to_settle_;
  boost::asio::steady_timer timer_;
};

}  // namespace wirebird::control

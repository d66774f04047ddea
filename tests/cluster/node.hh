#pragma once

#include "tests/support/broker_process.hh"
#include "tests/support/scratch_folder.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::cluster_tests {

using namespace support;  // processes, brokers and clients

/// How a node of a cluster is configured.
struct node_settings {
  std::string name;
  std::string cluster = "c1";               ///< empty: the node chooses one
  std::vector<std::string> routes = {};     ///< URLs
  std::string in_cluster = {};              ///< more lines of block `cluster`
  std::string in_file = {};                 ///< more lines of the file
  std::string binary = {};                  ///< empty: that of the transport
  std::vector<std::string> arguments = {};  ///< more of the command line
  std::uint16_t route_port = 0;             ///< 0: one that is free
  std::string route_host = {};              ///< empty: the address for clients
};

/// A server with a route port that can end and start again in the same place.
class node {
 public:
  node(transport where, node_settings settings);

  /// requires: it is not running.
  void start();
  /// Ends it by `signal`. returns: how it ended.
  exit_status stop(int signal);
  /// Waits until it has ended by itself. returns: how it ended.
  exit_status wait();
  /// Another server takes this place when it starts again.
  void replace_by(transport where) {
    where_ = where;
    setting_ = setting_for(where, setting_.port);
    if (where == transport::oracle && !settings_.binary.empty()) setting_.binary = settings_.binary;
  }
  /// Sends the signal that `--signal COMMAND=PID` of this server sends.
  void command(const std::string& which);

  [[nodiscard]] const std::string& host() const { return setting_.host; }
  [[nodiscard]] std::uint16_t port() const { return setting_.port; }
  [[nodiscard]] std::uint16_t route_port() const { return route_port_; }
  [[nodiscard]] std::string url() const;
  [[nodiscard]] std::string route_url() const;
  [[nodiscard]] process& child() { return broker_->child(); }
  [[nodiscard]] bool is_running() const { return broker_ != nullptr; }

 private:
  [[nodiscard]] std::string configuration() const;

  transport where_;
  node_settings settings_;
  broker_setting setting_;
  std::uint16_t route_port_;
  scratch_folder folder_;
  std::unique_ptr<broker_process> broker_;
};

}  // namespace wirebird::cluster_tests

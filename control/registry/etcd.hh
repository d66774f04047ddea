#pragma once

#include "control/common/http_client.hh"
#include "control/registry/registry.hh"
#include "protocol/credentials/secret_file.hh"

#include <cstdint>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

namespace wirebird::control {

/// etcd's version 3 by its JSON gateway. Each server has the key /wirebird/SERVICE/ID with a lease,
/// each instance of an HTTP service /wirebird/SERVICE.http/ID. No request reaches beyond these two
/// prefixes, so a role needs no other.
class etcd final : public registry {
 public:
  explicit etcd(const discovery_settings&);

  [[nodiscard]] std::string name() const override { return "etcd"; }
  void announce() override;
  void withdraw() override;
  [[nodiscard]] std::vector<server_entry> next_view() override;

 private:
  /// Logs in if there is a user, and again when its password file changes. A refused request is
  /// repeated once after a new login, because tokens expire.
  [[nodiscard]] http_client::answer post(const std::string& target, const boost::json::value&);
  /// As post(), and throws for every status but 200.
  [[nodiscard]] boost::json::value call(const std::string& target, const boost::json::value&);
  void log_in();
  void put();
  [[nodiscard]] std::string own_key() const;
  [[nodiscard]] bool is_own_key_missing();
  /// Returns when a key with one of the prefixes has changed since the last view, or in wait_max.
  void wait_for_change(const std::vector<std::string>& prefixes);

  discovery_settings settings_;
  http_client http_;
  std::string servers_prefix_, instances_prefix_;
  std::string lease_;     ///< empty: none
  std::string revision_;  ///< of the last view; empty: there was none
  bool is_logged_in_ = false;
  file_version password_version_{};  ///< of the password file at the last login
  bool may_read_ = true;             ///< a role that only announces may lack the permission
};

}  // namespace wirebird::control

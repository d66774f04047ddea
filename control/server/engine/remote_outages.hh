#pragma once

#include "control/config/leaf_options.hh"
#include "dataplane/base/time.hh"

#include <map>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Times the outages of the leaf remotes that have `js_cluster_migrate`. Main thread.
class remote_outages {
 public:
  /// `connected`: the keys of the remotes that have a connection. returns: the accounts whose
  /// streams and consumers this server must not lead now.
  [[nodiscard]] std::set<std::string> update(const config::leaf_options&,
                                             const std::set<std::string_view>& connected,
                                             instant now);

 private:
  std::map<std::string, instant> down_since_;  ///< by the key of the remote
};

}  // namespace wirebird::agent

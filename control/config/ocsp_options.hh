#pragma once

#include "dataplane/base/time.hh"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::config {

/// `ocsp_peer` in a block `tls`.
struct ocsp_peer_options {
  bool verifies = false;
  bool only_warns = false;
  bool unknown_is_good = false;
  bool allows_unreachable = false;
  duration timeout = std::chrono::seconds(2);  ///< of each responder
  duration clock_skew = std::chrono::seconds(30);
  duration default_lifetime = std::chrono::hours(1);  ///< of a response without nextUpdate
};

/// `ocsp_cache`.
struct ocsp_cache_options {
  bool is_on = true;
  bool preserves_revoked = false;
  std::string directory = "_rc_";
  duration save_interval = std::chrono::minutes(5);
};

enum class ocsp_mode : std::uint8_t { automatic, must, always, off };

struct ocsp_options {
  std::optional<ocsp_mode> mode;  ///< nothing: the file has no `ocsp`
  std::vector<std::string> urls;  ///< replace the responders that our certificates name
  std::string store_dir;          ///< empty: staples are not stored
  std::optional<ocsp_cache_options> cache;
};

}  // namespace wirebird::config

#pragma once

#include "control/server/log/log_record.hh"
#include "control/server/ocsp/messages.hh"

#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent::ocsp {

/// A peer that was refused.
struct rejection {
  std::string kind;  ///< of its connection
  bool is_server = false;
  std::vector<certificate> chain;
  std::size_t link = 0;  ///< the index of the certificate that failed
  std::string reason{};

  [[nodiscard]] std::string summary() const {
    return is_server ? "server not OCSP valid" : "client not OCSP valid";
  }
};

/// What the OCSP thread has for the main thread.
struct reports {
  struct line {
    log_level level;  ///< `fatal` ends the server
    std::string text;
  };
  std::vector<line> lines;
  std::vector<std::string> peer_warnings;
  std::vector<rejection> rejections;
  std::optional<std::string> cache_statistics;

  [[nodiscard]] bool empty() const noexcept {
    return lines.empty() && peer_warnings.empty() && rejections.empty() && !cache_statistics;
  }
  /// Reports about peers are dropped while the main thread is so far behind.
  [[nodiscard]] bool is_full() const noexcept {
    return peer_warnings.size() + rejections.size() >= 256;
  }
};

}  // namespace wirebird::agent::ocsp

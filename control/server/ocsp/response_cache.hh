#pragma once

#include "control/config/ocsp_options.hh"
#include "control/server/ocsp/reports.hh"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace wirebird::agent::ocsp {

/// The responses about peers' certificates, and their file. OCSP thread.
class response_cache {
 public:
  struct finding {
    std::optional<status> current;
    bool was_revoked = false;  ///< also by a response that has expired or cannot be verified
  };

  explicit response_cache(reports& out) : out_(out) { options_.is_on = false; }

  void use(const config::ocsp_cache_options&, instant now);
  [[nodiscard]] finding find(const question&, const config::ocsp_peer_options&);
  void store(const question&, const response&);
  /// Saves the file and reports statistics when they are due. returns: when to call it again.
  [[nodiscard]] instant run(instant now);
  void save();

 private:
  struct item {
    response content;
    bool is_verified;       ///< a response from the file is verified when a peer brings its issuer
    double revoked_at = 0;  ///< when nats-server cached a revocation; 0: it has cached none
  };
  using item_map = std::map<std::string, item>;  ///< by fingerprint

  [[nodiscard]] std::string path() const { return options_.directory + "/responses.txt"; }
  void load();
  void import_revocations();
  void verify(const question&, item_map::iterator);
  void insert(const std::string& fingerprint, item);
  item_map::iterator erase(item_map::iterator);
  [[nodiscard]] std::string statistics() const;

  reports& out_;
  config::ocsp_cache_options options_;
  item_map items_;
  std::size_t bytes_ = 0;
  std::array<std::uint64_t, 3> by_status_{};
  std::uint64_t hits_ = 0;
  std::uint64_t misses_ = 0;
  bool is_saved_ = true;
  instant save_at_{};
  std::string reported_;
  instant report_at_{};
};

}  // namespace wirebird::agent::ocsp

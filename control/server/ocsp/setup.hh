#pragma once

#include "control/config/options.hh"
#include "control/server/ocsp/ocsp_thread.hh"

#include <memory>
#include <string>
#include <vector>

namespace wirebird::agent::ocsp {

/// What one configuration needs of OCSP. Main thread.
class setup {
 public:
  /// Certificates that `previous` has too keep their staples. It may be null.
  [[nodiscard]] static result<std::unique_ptr<setup>> make(const config::options&,
                                                           const setup* previous);

  [[nodiscard]] bool is_needed() const noexcept { return !uses_.empty(); }
  [[nodiscard]] const std::vector<staple_plan>& staples() const noexcept { return staples_; }
  [[nodiscard]] const std::vector<reports::line>& lines() const noexcept { return lines_; }
  /// Connects the contexts to the thread, which outlives their handshakes.
  void apply(ocsp_thread&) const;

 private:
  enum class role : std::uint8_t { client, link, leaf };
  struct use {
    std::shared_ptr<const tls::context> context;
    peer_policy policy;
    std::vector<staple_plan> staples{};
  };

  result<> add(const config::options&, const config::tls_block&, const char* kind, role,
               const setup* previous);
  [[nodiscard]] const staple_plan* find(const certificate&) const;

  std::vector<use> uses_;
  std::vector<staple_plan> staples_;  ///< one for each distinct certificate
  config::ocsp_cache_options cache_;
  std::vector<reports::line> lines_;
};

/// Whether the server may run without a staple that it should have. Earlier releases started with
/// such configurations.
[[nodiscard]] inline bool tolerates_missing_staples(const config::options& of) noexcept {
  return !of.ocsp.mode || of.ignore_unsupported;
}

}  // namespace wirebird::agent::ocsp

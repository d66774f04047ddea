#pragma once

#include "control/server/ocsp/reports.hh"
#include "control/server/ocsp/responder_client.hh"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent::ocsp {

/// The latest response about one of our certificates. It outlasts reloads. Any thread.
class staple {
 public:
  /// Whether the first attempt to get a response is under way.
  [[nodiscard]] bool is_pending() const noexcept { return is_pending_; }
  void wait_for_first_attempt() const noexcept { is_pending_.wait(true); }
  /// The response unless it has expired, or else the last error.
  [[nodiscard]] result<response> current() const;
  [[nodiscard]] bool was_ever_good() const noexcept { return was_ever_good_; }
  /// Neither an error nor an older response replaces a response.
  void update(const result<response>&);

 private:
  std::atomic<bool> is_pending_{true};
  std::atomic<bool> was_ever_good_{false};
  mutable std::mutex mutex_;                ///< guards latest_
  result<response> latest_{std::unexpect};  ///< an error without a text until the first update
};

/// What a configuration wants for one certificate.
struct staple_plan {
  question asked;
  std::string cert_file;
  std::vector<std::string> urls;
  std::string stored_at;  ///< empty: nowhere
  bool must_be_good;      ///< else the server ends
  std::shared_ptr<staple> target;
};

/// Renews each staple when half of its time is over. OCSP thread.
class staple_renewer {
 public:
  staple_renewer(responder_client& client, reports& out) : client_(client), out_(out) {}

  /// Replaces the plans, and asks for each staple at once.
  void use(const std::vector<staple_plan>&);
  /// returns: when to call it again.
  [[nodiscard]] instant run(instant now);

 private:
  struct job {
    staple_plan plan;
    instant due = never;
    duration retry_pause{};
  };

  void renew(const std::shared_ptr<job>&);
  void on_result(job&, const result<response>&);

  responder_client& client_;
  reports& out_;
  std::vector<std::shared_ptr<job>> jobs_;
};

}  // namespace wirebird::agent::ocsp

#pragma once

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/http/request.hh"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace wirebird::control {

/// A request for /tierz or /findingz, whose answer depends on other servers.
struct tier_request {
  query parameters;
  bool is_for_findings = false;
};

/// Finds the page for the target of a request, and counts the pages served. On the loop.
class router {
 public:
  /// `base_path`: prefix of every page, with or without slashes at its ends; may be empty.
  explicit router(std::string_view base_path);

  /// `target`: path and query as on the request line. returns: a plan to render, or an error or
  /// redirection that needs no rendering.
  [[nodiscard]] std::variant<page_plan, page, tier_request> route(
      std::string_view target, login_state = login_state::not_required);

  /// Pages served by path, as /varz shows them.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& requests() const noexcept {
    return requests_;
  }
  /// Refused logins by reason.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& login_refusals() const noexcept {
    return login_refusals_;
  }
  /// The counts as text, which the next control restores. restore() ignores invalid lines.
  [[nodiscard]] std::string state() const;
  void restore(std::string_view state);

 private:
  std::string base_path_;
  std::map<std::string, std::uint64_t> requests_;
  std::map<std::string, std::uint64_t> login_refusals_{
      {"missing", 0}, {"throttled", 0}, {"wrong", 0}};
};

/// Renders a plan. bad_query becomes a page. Any thread.
[[nodiscard]] page render(const page_plan&, const snapshot&);

}  // namespace wirebird::control

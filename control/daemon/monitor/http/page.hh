#pragma once

#include "control/common/query.hh"
#include "control/daemon/plane/engine_query.hh"
#include "control/daemon/plane/snapshot.hh"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// The answer to one request, without the fields that HTTP adds.
struct page {
  unsigned status = 200;
  std::string content_type = "application/json";
  std::string body{};
  std::string location{};     ///< of a redirection
  bool no_sniff = false;      ///< a browser must not guess the type
  bool is_document = false;   ///< HTML that loads files from this server only
  std::string connects_to{};  ///< of a document: where else its scripts may connect, as CSP says it
  bool is_for_other_sites = false;  ///< those that admission::grant_to() admits may read it
  /// If set, it stands for `body`: each call appends the next part, which is not empty, and returns
  /// whether more follows.
  std::function<bool(std::string&)> stream{};
};

/// A page with parsed parameters: the rows that it needs, and the function that renders it.
/// `render` runs on any thread and may throw bad_query.
struct page_plan {
  rows_wanted rows;
  std::function<page(const snapshot&)> render;
  bool is_short = false;                   ///< rendered on the loop, before longer pages
  std::shared_ptr<engine_query> engine{};  ///< asked before `render` runs, if there is an engine
  /// If set, chooses the subscriptions for snapshot::listed() from the snapshot that `render` gets.
  /// Runs on any thread. It returns nothing if none are needed, and may throw bad_query.
  std::function<std::optional<list_request>(const snapshot&)> lists{};
  bool may_stream = false;  ///< its reader knows page::stream
};

// One function per page: parses the parameters (throws bad_query). Keys, their order and which ones
// are omitted are those of nats-server 2.9.10, with the keys that were added up to 2.15.
[[nodiscard]] page_plan plan_varz(const query&);
[[nodiscard]] page_plan plan_connz(const query&);
[[nodiscard]] page_plan plan_routez(const query&);
[[nodiscard]] page_plan plan_subsz(const query&);
[[nodiscard]] page_plan plan_accountz(const query&);
[[nodiscard]] page_plan plan_accstatz(const query&);
[[nodiscard]] page_plan plan_gatewayz(const query&);
[[nodiscard]] page_plan plan_leafz(const query&);
[[nodiscard]] page_plan plan_jsz(const query&);
[[nodiscard]] page_plan plan_ipqueuesz(const query&);
[[nodiscard]] page_plan plan_healthz(const query&);
/// For requests in the system account: with `status_code`.
[[nodiscard]] page_plan plan_healthz_with_code(const query&);
[[nodiscard]] page_plan plan_metrics(const query&);
[[nodiscard]] page_plan plan_workerz(const query&);
[[nodiscard]] page_plan plan_netz(const query&);
[[nodiscard]] page_plan plan_servicez(const query&);
[[nodiscard]] page_plan plan_eventz(const query&);
[[nodiscard]] page_plan plan_trafficz(const query&);
[[nodiscard]] page_plan plan_historyz(const query&);
[[nodiscard]] page_plan plan_streamz(const query&);
[[nodiscard]] page_plan plan_root(const query&);
/// returns: the script or style sheet of the dashboard at this path, or nothing.
[[nodiscard]] std::optional<page> dashboard_file(std::string_view path);

// Answers to requests in the system account that are no pages. `acc`: an account.
/// What the dashboards of other Wirebird servers show of this one, and its `monitor_allow`.
[[nodiscard]] page_plan plan_nodez(const query&);
/// /jsz, which also has nats-server's keys while the storage engine is down.
[[nodiscard]] page_plan plan_jsz_request(const query&);
/// The storage engine's Raft groups.
[[nodiscard]] page_plan plan_raftz(const query&);
/// The account's entry in `account_details` of /jsz.
[[nodiscard]] page_plan plan_account_jsz(const query&);
/// /subsz with the subscriptions of the account.
[[nodiscard]] page_plan plan_account_subsz(const query&);
/// /connz with clients of the account only, also where the request names one by its id.
[[nodiscard]] page_plan plan_account_connz(const query&);
/// `account_detail` of /accountz.
[[nodiscard]] page_plan plan_account_info(const query&);
/// /accstatz with the accounts in `only`, or with all if it is empty.
[[nodiscard]] page_plan plan_accounts_statz(const query&, std::vector<std::string> only);
/// /accstatz with this account only. Nothing at all if it is not there.
[[nodiscard]] page_plan plan_account_statz(const query&);

}  // namespace wirebird::control

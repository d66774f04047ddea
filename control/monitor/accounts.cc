// /accountz and /accstatz.
#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/monitor/http/page.hh"
#include "control/monitor/text/account_text.hh"
#include "control/monitor/text/page_head.hh"
#include "control/monitor/text/sublist_text.hh"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

/// As nats-server lists them: each once.
std::vector<std::string_view> accounts_of(const settings& server) {
  std::vector<std::string_view> names{global_account};
  if (server.account != global_account) names.push_back(server.account);
  if (!server.system_account.empty()) names.push_back(server.system_account);
  return names;
}

void add_detail(json_text& out, const snapshot& from, const std::string& account) {
  const account_figures clients = from.figures_of(account);
  out.add("account_name", account);
  out.add("update_time", go_time(from.start_ns()));
  if (account == from.server.system_account) out.add("is_system", true);
  out.add("expired", false);
  out.add("complete", true);
  out.add("jetstream_enabled", false);
  out.add("leafnode_connections", 0);
  out.add("client_connections", clients.clients);
  out.add("subscriptions", clients.subscriptions);
  out.begin_object("sublist_stats");
  // Both accounts share one table, of which the system account uses next to nothing.
  if (account == from.server.account)
    add_sublist_stats(out, from, clients.subscriptions);
  else
    add_no_sublist_stats(out);
  out.end_object();
}

void check_account(const snapshot& from, const std::string& account) {
  if (!from.server.has_account(account)) throw bad_query("Account " + account + " does not exist");
}

page render_accountz(const snapshot& from, const std::string& account) {
  if (!account.empty()) check_account(from, account);
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add_unless_empty("system_account", from.server.system_account);
  if (account.empty()) {
    out.begin_array("accounts");
    for (const std::string_view name : accounts_of(from.server)) out.element(name);
    out.end_array();
  } else {
    out.begin_object("account_detail");
    add_detail(out, from, account);
    out.end_object();
  }
  out.end_object();
  return {.body = std::move(out).take()};
}

page render_accstatz(const snapshot& from, bool with_unused, const std::string& only) {
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.begin_array("account_statz");
  for (const std::string_view name : accounts_of(from.server)) {
    if (!only.empty() && name != only) continue;
    const account_figures clients = from.figures_of(name);
    if (!with_unused && clients.clients == 0) continue;
    out.begin_object();
    add_account(out, from, name, clients);
    out.end_object();
  }
  out.end_array();
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_accountz(const query& asked) {
  const std::string account(asked.text("acc"));
  return {{.open = !account.empty(), .cache = !account.empty()},
          [account](const snapshot& from) { return render_accountz(from, account); }};
}

page_plan plan_account_info(const query& asked) {
  return {{.open = true, .cache = true},
          [account = std::string(asked.text("acc"))](const snapshot& from) {
            check_account(from, account);
            json_text out;
            out.begin_object();
            add_detail(out, from, account);
            out.end_object();
            return page{.body = std::move(out).take()};
          }};
}

page_plan plan_accstatz(const query& asked) {
  return {{.open = true}, [with_unused = asked.boolean("unused")](const snapshot& from) {
            return render_accstatz(from, with_unused, "");
          }};
}

page_plan plan_account_statz(const query& asked) {
  const bool with_unused = asked.boolean("unused");
  const bool is_of_all = asked.text("acc") == "PING";
  return {{.open = true},
          [with_unused, is_of_all, account = std::string(asked.text("acc"))](const snapshot& from) {
            if (is_of_all) return render_accstatz(from, with_unused, "");
            const bool is_there = with_unused ? from.server.has_account(account)
                                              : from.figures_of(account).clients > 0;
            return is_there ? render_accstatz(from, with_unused, account) : page{};
          }};
}

}  // namespace wirebird::control

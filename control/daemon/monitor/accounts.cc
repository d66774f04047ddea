// /accountz and /accstatz.
#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/json_selection.hh"
#include "control/daemon/monitor/text/account_text.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/text/sublist_text.hh"
#include "control/daemon/monitor/text/token_text.hh"
#include "protocol/json_access.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

/// Adds the services that every account imports from the system account.
void add_system_imports(boost::json::array& imports, const std::string& account,
                        const std::string& system) {
  const auto add = [&](const char* local, const std::string& subject, bool shares) {
    imports.push_back({{"subject", subject},
                       {"account", system},
                       {"to", local},
                       {"local_subject", local},
                       {"type", "service"},
                       {"invalid", false},
                       {"share", shares},
                       {"tracking", false}});
  };
  add("$SYS.REQ.ACCOUNT.PING.CONNZ", "$SYS.REQ.ACCOUNT." + account + ".CONNZ", false);
  add("$SYS.REQ.SERVER.PING.CONNZ", "$SYS.REQ.ACCOUNT." + account + ".CONNZ", false);
  add("$SYS.REQ.ACCOUNT.PING.STATZ", "$SYS.REQ.ACCOUNT." + account + ".STATZ", false);
  add("$SYS.REQ.USER.INFO", "$SYS.REQ.USER." + account + ".INFO", true);
}

/// Whether all imports are authorized, which only an account from a token may lack.
bool is_complete(const boost::json::value& rules) {
  return std::ranges::none_of(list_at(rules, "/imports"), [](const boost::json::value& one) {
    return flag_at(one, "/invalid");
  });
}

void add_account_rules(json_text& out, const account_directory::entry& account,
                       boost::json::object& rules, const std::string& system) {
  if (!system.empty() && account.name != system) {
    boost::json::value& imports = rules["imports"];
    add_system_imports(imports.is_array() ? imports.get_array() : imports.emplace_array(),
                       account.name, system);
  }
  for (const char* key :
       {"mappings", "exports", "imports", "jwt", "issuer_key", "name_tag", "tags"})
    if (const auto* const found = rules.if_contains(key))
      out.add_json(key, boost::json::serialize(*found));
  if (const auto* const jwt = rules.if_contains("jwt"); jwt != nullptr && jwt->is_string())
    add_account_claims(out, jwt->get_string());
}

rows_wanted rows_of_detail(const std::string& account) {
  const bool may_be_key = account.size() == protocol::plane::refresh::key_bytes;
  return {.cache = true, .accounts = true, .account_keys = may_be_key ? account : ""};
}

/// returns: the entry that has the account's rules. throws: bad_query if there is none.
const account_directory::entry& detail_of(const snapshot& from, const std::string& account) {
  const auto id = from.accounts->id_of(account);
  if (!id) throw bad_query("Account " + account + " does not exist");
  if (!from.accounts->all()[*id].has_token) return from.accounts->all()[*id];
  const auto detail = from.account_details ? from.account_details->id_of(account) : std::nullopt;
  if (!detail) throw bad_query("The server has not described " + account + " in time: try again");
  return from.account_details->all()[*detail];
}

/// throws: as detail_of().
void add_detail(json_text& out, const snapshot& from, const std::string& account,
                const engine_query& engine) {
  const account_directory::entry& detail = detail_of(from, account);
  const account_statistics statistics = from.statistics_of(account);
  boost::json::value parsed = json_or_null(detail.json);
  boost::json::object& rules = parsed.is_object() ? parsed.get_object() : parsed.emplace_object();
  rules.emplace("name_tag", account);
  out.add("account_name", account);
  out.add("update_time", go_time(from.load_ns()));
  if (account == from.server.system_account) out.add("is_system", true);
  out.add("expired", rules.contains("expired"));
  out.add("complete", is_complete(parsed));
  out.add("jetstream_enabled", is_jetstream_enabled(engine));
  out.add("leafnode_connections", statistics.leaf_nodes);
  out.add("client_connections", statistics.clients);
  out.add("subscriptions", statistics.subscriptions);
  add_account_rules(out, detail, rules, from.server.system_account);
  out.begin_object("sublist_stats");
  add_sublist_stats(out, from, account);
  out.end_object();
}

/// `engine`: null if `account` is empty.
page render_accountz(const snapshot& from, const std::string& account, const engine_query* engine) {
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add_unless_empty("system_account", from.server.system_account);
  if (account.empty()) {
    out.begin_array("accounts");
    for (const account_directory::entry& each : from.accounts->all())
      if (!each.is_removed) out.element(each.name);
    out.end_array();
  } else {
    out.begin_object("account_detail");
    add_detail(out, from, account, *engine);
    out.end_object();
  }
  out.end_object();
  return {.body = std::move(out).take()};
}

/// `only`: the accounts to show; empty: all.
page render_accstatz(const snapshot& from, bool with_unused, const std::vector<std::string>& only) {
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.begin_array("account_statz");
  const auto add = [&](std::size_t id) {
    const account_directory::entry& account = from.accounts->all()[id];
    if (account.is_removed || (!with_unused && !from.account_totals[id].has_connections())) return;
    out.begin_object();
    add_account(out, account.name, from.account_totals[id]);
    out.end_object();
  };
  if (only.empty())
    for (std::size_t id = 0; id < from.account_totals.size(); ++id) add(id);
  for (const std::string& name : only)
    if (const auto id = from.accounts->id_of(name)) add(*id);
  out.end_array();
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_accountz(const query& asked) {
  const std::string account(asked.text("acc"));
  const auto engine = account.empty() ? nullptr : engine_account_query(account);
  const auto render = [account, engine](const snapshot& from) {
    return render_accountz(from, account, engine.get());
  };
  return {account.empty() ? rows_wanted{} : rows_of_detail(account), render, false, engine};
}

page_plan plan_account_info(const query& asked) {
  const std::string account(asked.text("acc"));
  const auto engine = engine_account_query(account);
  const auto render = [account, engine](const snapshot& from) {
    json_text out;
    out.begin_object();
    add_detail(out, from, account, *engine);
    out.end_object();
    return page{.body = std::move(out).take()};
  };
  return {rows_of_detail(account), render, false, engine};
}

page_plan plan_accstatz(const query& asked) {
  const auto render = [with_unused = asked.boolean("unused")](const snapshot& from) {
    return render_accstatz(from, with_unused, {});
  };
  return lists::with_selection("accstatz", asked, {{.accounts = true}, render});
}

page_plan plan_accounts_statz(const query& asked, std::vector<std::string> only) {
  // An answer about named accounts feeds connection limits, so it must not overtake an event.
  const bool is_short = !only.empty();
  return {{.accounts = true},
          [with_unused = asked.boolean("unused"), only = std::move(only)](const snapshot& from) {
            return render_accstatz(from, with_unused, only);
          },
          is_short};
}

page_plan plan_account_statz(const query& asked) {
  return {{.accounts = true},
          [with_unused = asked.boolean("unused"),
           account = std::string(asked.text("acc"))](const snapshot& from) {
            const bool is_there = with_unused ? from.accounts->has(account)
                                              : from.statistics_of(account).has_connections();
            return is_there ? render_accstatz(from, with_unused, {account}) : page{};
          }};
}

}  // namespace wirebird::control

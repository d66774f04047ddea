#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/text/sublist_text.hh"
#include "control/daemon/monitor/text/subscription_text.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::control {

namespace {

constexpr std::int64_t subscriptions_default = 1024;

struct subsz_options {
  bool lists = false;
  std::int64_t offset = 0;
  std::int64_t limit = subscriptions_default;
  std::string test;  ///< lists only subscriptions that match this subject
  std::string account;
  std::string search;
  std::string sort;
  std::uint64_t cid = 0;
};

list_order order_named(std::string_view sort) {
  if (sort.empty()) return list_order::any;
  if (sort == "cid") return list_order::connection;
  if (sort == "subject") return list_order::subject;
  if (sort == "msgs") return list_order::messages;
  throw bad_query("invalid sorting option: " + std::string(sort) + "; use cid, subject or msgs");
}

/// throws: bad_query.
list_request list_for_subsz(const snapshot& from, const subsz_options& options) {
  using protocol::plane::subject_rule;
  if (!options.test.empty() && !protocol::is_literal(options.test))
    throw bad_query("invalid test subject, must be valid publish subject: " + options.test);
  list_request made{{.of_clients = true,
                     .account_id = id_to_list(from, options.account),
                     .rule = options.test.empty() ? subject_rule::any : subject_rule::receives,
                     .subject = options.test,
                     .search = options.search},
                    order_named(options.sort),
                    static_cast<std::uint64_t>(options.offset),
                    static_cast<std::uint64_t>(options.limit)};
  if (options.cid != 0) made.filter.connections = {options.cid};
  if (!made.filter.is_valid()) throw bad_query("test may have 16 KiB, and search 64 bytes");
  return made;
}

/// Workers count matches for the whole server. An account may see these numbers only if no other
/// account has contributed to them, apart from the system account.
bool is_only_account_in_use(const snapshot& from, std::string_view account) {
  const auto all = from.accounts->all();
  for (std::size_t id = 0; id < from.account_totals.size(); ++id) {
    const bool is_other = all[id].name != account && all[id].name != from.server.system_account;
    if (is_other && from.account_totals[id].total_clients > 0) return false;
  }
  return from.accounts->has(account) && account != from.server.system_account;
}

/// returns: 0 if `whole` is 0.
double ratio(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0.0 : static_cast<double>(part) / static_cast<double>(whole);
}

page render_subsz(const snapshot& from, const subsz_options& options) {
  const list_request wanted = list_for_subsz(from, options);
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  add_sublist_stats(out, from, options.account);
  out.add("total", options.lists ? from.listed().total() : 0);
  out.add("offset", options.offset);
  out.add("limit", options.limit);
  // The whole list of nats-server is never empty, and `nats audit gather` fails without the key.
  const bool is_whole_list = wanted.offset == 0 && options.test.empty() && options.account.empty();
  if (options.lists && (is_whole_list || !from.listed().entries().empty()))
    add_subscriptions(out, from, from.listed().entries(), subscription_detail::with_account);
  out.end_object();
  return {.body = std::move(out).take()};
}

subsz_options read_subsz(const query& asked) {
  subsz_options options;
  options.lists = asked.boolean("subs");
  options.offset = std::max<std::int64_t>(asked.integer("offset"), 0);
  options.limit = asked.integer("limit");
  if (options.limit <= 0) options.limit = subscriptions_default;
  options.test = asked.text("test");
  options.account = asked.text("acc");
  options.search = asked.text("search");
  options.sort = asked.text("sort");
  options.cid = asked.unsigned_integer("cid");
  return options;
}

page_plan plan_subsz_of(subsz_options options) {
  page_plan plan{{.cache = true, .accounts = !options.account.empty()},
                 [options](const snapshot& from) { return render_subsz(from, options); }};
  if (options.lists)
    plan.lists = [options = std::move(options)](const snapshot& from) {
      return list_for_subsz(from, options);
    };
  return plan;
}

}  // namespace

void add_sublist_stats(json_text& out, const snapshot& from, std::string_view account) {
  out.add("num_subscriptions",
          account.empty() ? from.subscriptions() : from.statistics_of(account).subscriptions);
  if (!account.empty() && !is_only_account_in_use(from, account)) {
    for (const char* none : {"num_cache", "num_inserts", "num_removes", "num_matches",
                             "cache_hit_rate", "max_fanout", "avg_fanout"})
      out.add(none, 0);
    return;
  }
  const std::uint64_t hits = from.counter("broker.match_cache_hits");
  const std::uint64_t matches = hits + from.counter("broker.match_cache_misses");
  std::uint64_t results = 0;
  std::uint64_t fan_out = 0;
  std::uint64_t widest = 0;
  for (const auto& worker : from.workers) {
    results += worker.cache_results;
    fan_out += worker.cache_fan_out;
    widest = std::max(widest, worker.cache_fan_out_max);
  }
  out.add("num_cache", results);
  out.add("num_inserts", from.counter("broker.subscriptions_added"));
  out.add("num_removes", from.counter("broker.subscriptions_removed"));
  out.add("num_matches", matches);
  out.add("cache_hit_rate", ratio(hits, matches));
  out.add("max_fanout", widest);
  out.add("avg_fanout", ratio(fan_out, results));
}

page_plan plan_subsz(const query& asked) {
  return plan_subsz_of(read_subsz(asked));
}

page_plan plan_account_subsz(const query& asked) {
  subsz_options options = read_subsz(asked);
  options.lists = true;
  return plan_subsz_of(std::move(options));
}

}  // namespace wirebird::control

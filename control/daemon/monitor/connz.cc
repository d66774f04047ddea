#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/connection_search.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/text/user_limits.hh"
#include "control/daemon/plane/abnormal_closes.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <array>
#include <cctype>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include <tbb/parallel_sort.h>

namespace wirebird::control {

namespace {

using row = protocol::plane::connection_row;
/// Point into the snapshot, because rows are long.
using row_list = std::vector<const row*>;

constexpr std::int64_t connections_default = protocol::plane::first_rows;

enum class connection_state { open, closed, all };  ///< numbered as in nats-server's requests

struct connz_options {
  std::string sort;
  std::optional<lists::connection_search> search;
  bool with_auth = false;
  subscription_detail subscriptions = subscription_detail::none;
  std::int64_t offset = 0;
  std::int64_t limit = connections_default;
  std::uint64_t cid = 0;
  connection_state state = connection_state::open;
  std::string user;
  std::string account;
  bool is_for_account = false;  ///< asked by the account, which may see no other one
  bool only_abnormal = false;   ///< connections that were closed, and not routinely
  std::string mqtt_client;
  std::string filter_subject;  ///< open clients need a subscription that overlaps it
};

connection_state parse_state(std::string_view text) {
  std::string word(text);
  std::ranges::transform(word, word.begin(), [](unsigned char letter) {
    return static_cast<char>(std::tolower(letter));
  });
  if (word.empty() || word == "open") return connection_state::open;
  if (word == "closed") return connection_state::closed;
  if (word == "any" || word == "all") return connection_state::all;
  throw bad_query("Error decoding state for " + std::string(text));
}

connz_options read_options(const query& asked) {
  connz_options made;
  made.sort = asked.text("sort");
  if (lists::list_query::is_in(asked)) made.search.emplace(asked);
  made.with_auth = asked.boolean("auth");
  made.subscriptions = read_subs(asked);
  made.offset = std::max<std::int64_t>(asked.integer("offset"), 0);
  made.limit = asked.integer("limit");
  if (made.limit <= 0) made.limit = connections_default;
  made.cid = asked.unsigned_integer("cid");
  if (made.cid != 0) made.limit = 1;
  made.state = parse_state(asked.text("state"));
  made.only_abnormal = asked.boolean("abnormal");
  made.user = asked.text("user");
  made.account = asked.text("acc");
  made.mqtt_client = asked.text("mqtt_client");
  made.filter_subject = asked.text("filter_subject");
  if (made.filter_subject == ">") made.filter_subject.clear();
  if (!made.filter_subject.empty() && made.account.empty())
    throw bad_query("filter by subject only valid with account filtering");
  return made;
}

/// The number that a sort option sorts by; for a descending order it is negated.
using sort_key = std::int64_t (*)(const row&);
constexpr std::int64_t descending(std::uint64_t value) noexcept {
  return -static_cast<std::int64_t>(
      std::min<std::uint64_t>(value, std::numeric_limits<std::int64_t>::max()));
}
constexpr std::pair<std::string_view, sort_key> sort_keys[] = {
    {"", [](const row& one) { return static_cast<std::int64_t>(one.cid); }},
    {"cid", [](const row& one) { return static_cast<std::int64_t>(one.cid); }},
    {"start", [](const row& one) { return static_cast<std::int64_t>(one.cid); }},
    {"subs", [](const row& one) { return descending(one.subscriptions); }},
    {"pending", [](const row& one) { return descending(one.pending_bytes); }},
    {"msgs_to", [](const row& one) { return descending(one.out_msgs); }},
    {"msgs_from", [](const row& one) { return descending(one.in_msgs); }},
    {"bytes_to", [](const row& one) { return descending(one.out_bytes); }},
    {"bytes_from", [](const row& one) { return descending(one.in_bytes); }},
    {"last", [](const row& one) { return -one.last_activity_ns; }},
    {"idle", [](const row& one) { return one.last_activity_ns; }},
    {"rtt", [](const row& one) { return -one.rtt_ns; }},
    {"stop", [](const row& one) { return -one.stop_ns; }},
    {"reason", nullptr},  // by text
    {"uptime", nullptr},  // depends on the time
};

void check_sort(const connz_options& options) {
  if (std::ranges::find(sort_keys, options.sort, [](const auto& one) { return one.first; }) ==
      std::end(sort_keys))
    throw bad_query("invalid sorting option: " + options.sort);
  const bool for_closed = options.sort == "stop" || options.sort == "reason";
  if (for_closed && options.state != connection_state::closed)
    throw bad_query("sort by " + options.sort + " only valid on closed connections");
}

void sort_rows(row_list& all, const std::string& option, std::int64_t now_ns) {
  const auto sort_by = [&all](auto key) {
    tbb::parallel_sort(all.begin(), all.end(), [key](const row* left, const row* right) {
      return std::pair(key(*left), left->cid) < std::pair(key(*right), right->cid);
    });
  };
  if (option == "reason")
    sort_by([](const row& one) { return one.reason.view(); });
  else if (option == "uptime")
    sort_by([now_ns](const row& one) {
      return (one.stop_ns != 0 ? one.stop_ns : now_ns) - one.start_ns;
    });
  else
    sort_by(
        std::ranges::find(sort_keys, option, [](const auto& one) { return one.first; })->second);
}

/// Clients without a login are listed under `$G`, but its own clients must not see them.
bool is_in_account(const snapshot& from, const row& one, const connz_options& options) {
  if (options.account.empty()) return true;
  const bool lacks_login = one.account_id == 0 && one.account.view().empty() &&
                           !from.accounts->all().front().json.empty();
  return from.account_of(one) == options.account && !(lacks_login && options.is_for_account);
}

/// A page shows the client with a given id whatever its account is.
bool is_wanted(const snapshot& from, const row& one, const connz_options& options) {
  const bool is_member = is_in_account(from, one, options);
  if (options.cid != 0) return one.cid == options.cid && (is_member || !options.is_for_account);
  if (!is_member) return false;
  if (options.only_abnormal && (one.stop_ns == 0 || is_routine_close(one.reason.view())))
    return false;
  if (!options.user.empty() && from.names_of(one).user != options.user) return false;
  if (!options.mqtt_client.empty() &&
      (!is_mqtt(one) || from.names_of(one).name != options.mqtt_client))
    return false;
  if (options.filter_subject.empty() || one.stop_ns != 0) return true;
  return std::ranges::any_of(from.listed().entries_of(one.cid),
                             [&](const listed_subscription& each) {
                               return protocol::overlap(each.subject(), options.filter_subject);
                             });
}

struct selection {
  row_list chosen;
  std::size_t total = 0;  ///< connections of the account in that state, before other filters
};

/// The number of open connections for which is_in_account() holds, without their rows.
std::size_t count_open(const snapshot& from, const connz_options& options) {
  if (options.state == connection_state::closed) return 0;
  if (options.account.empty()) return from.clients();
  const std::uint64_t members = from.statistics_of(options.account).clients;
  if (options.account != global_account || options.is_for_account) return members;
  std::uint64_t without_login = from.clients();
  for (const account_statistics& each : from.account_totals)
    without_login -= std::min(without_login, each.clients);
  return members + without_login;
}

std::size_t count_closed(const snapshot& from, const connz_options& options) {
  std::size_t total = 0;
  row member{};
  for (const auto& [account, count] : from.closed_counts) {
    member.account_id = account;
    if (is_in_account(from, member, options)) total += count;
  }
  return total;
}

/// Whether the clients with the lowest IDs are all that the page shows. With `auth`, it also sums
/// up the limited users of all clients.
bool needs_only_first_rows(const connz_options& options) {
  const bool is_by_id = options.sort.empty() || options.sort == "cid" || options.sort == "start";
  const bool has_filter = options.search || options.cid != 0 || options.only_abnormal ||
                          !options.user.empty() || !options.account.empty() ||
                          !options.mqtt_client.empty();
  return is_by_id && !has_filter && !options.with_auth && options.state == connection_state::open &&
         options.offset <= connections_default - options.limit;
}

selection select(const snapshot& from, const connz_options& options) {
  selection made;
  const auto is_member = [&](const row& one) { return is_in_account(from, one, options); };
  const auto look = [&](const std::vector<row>& all, bool takes) {
    made.total += static_cast<std::size_t>(std::ranges::count_if(all, is_member));
    if (!takes) return;
    for (const row& one : all)
      if (is_wanted(from, one, options)) made.chosen.push_back(&one);
  };
  // As in nats-server, `cid` with any state finds closed connections only.
  const bool closed_only = options.cid != 0 && options.state == connection_state::all;
  if (options.state != connection_state::closed) look(from.connections, !closed_only);
  if (options.state != connection_state::open) look(from.closed, true);
  if (needs_only_first_rows(options)) made.total += from.omitted_clients;
  if (from.is_lookup)
    made.total = std::max(made.total, count_open(from, options) + count_closed(from, options));
  return made;
}

/// The answer for an unknown account.
page no_account(const snapshot& from, const connz_options& options) {
  json_text out;
  out.begin_object();
  out.add("server_id", "");
  out.add("now", go_time(from.now_ns));
  out.add("num_connections", 0);
  out.add("total", 0);
  out.add("offset", options.offset);
  out.add("limit", options.limit);
  out.add_null("connections");
  out.end_object();
  return {.body = std::move(out).take()};
}

/// The summary of the users' connection limits. A server that has none shows nothing.
void add_user_limits(json_text& out, const snapshot& from, const row_list& chosen,
                     const connz_options& options) {
  std::vector<const row*> limited;
  std::ranges::copy_if(chosen, std::back_inserter(limited),
                       [](const row* one) { return one->user_max_connections != 0; });
  // An account must not learn of the refusals in other accounts.
  const std::uint64_t refused =
      options.is_for_account ? 0 : from.counter("broker.user_connections_exceeded");
  if (limited.empty() && refused == 0) return;
  out.begin_object("wirebird");
  if (!options.is_for_account) out.add("user_connections_exceeded", refused);
  for (const row& leaf : from.leaves)
    if (leaf.user_max_connections != 0 && is_wanted(from, leaf, options)) limited.push_back(&leaf);
  if (options.with_auth && options.cid == 0)
    add_limited_users(out, from, limited, static_cast<std::size_t>(options.limit));
  out.end_object();
}

page render_connz(const snapshot& from, const connz_options& options) {
  check_sort(options);
  if (from.is_lookup_late) throw bad_query(late_lookup_error);
  const bool is_known = options.account.empty() || from.accounts->has(options.account);
  if (!is_known) return no_account(from, options);
  auto [chosen, total] = select(from, options);
  sort_rows(chosen, options.sort, from.monotonic_now_ns);
  if (options.search) options.search->apply(from, chosen);
  const std::size_t all = chosen.size();
  const std::size_t begin = std::min(static_cast<std::size_t>(options.offset), all);
  const std::size_t count = std::min(static_cast<std::size_t>(options.limit), all - begin);

  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("num_connections", count);
  out.add("total", total);
  out.add("offset", options.offset);
  out.add("limit", options.limit);
  if (options.search)
    out.add_json(lists::selection_summary::key, lists::selection_summary{all}.json());
  out.begin_array("connections");
  for (std::size_t i = begin; i < begin + count; ++i)
    add_connection(out, from, *chosen[i], options.with_auth, options.subscriptions);
  out.end_array();
  add_user_limits(out, from, chosen, options);
  out.end_object();
  return {.body = std::move(out).take()};
}

/// The subscriptions that render_connz() reads.
std::optional<list_request> list_for_connz(const snapshot& from, const connz_options& options) {
  check_sort(options);
  protocol::plane::subscription_filter clients{.of_clients = true};
  if (options.cid == 0) clients.account_id = id_to_list(from, options.account);
  if (options.cid == 0 && !options.filter_subject.empty()) {
    // The subscriptions decide which clients are on the page.
    auto overlapping = clients;
    overlapping.rule = protocol::plane::subject_rule::overlaps;
    overlapping.subject = options.filter_subject;
    const bool needs_others = options.subscriptions != subscription_detail::none;
    return list_request{!needs_others && overlapping.is_valid() ? overlapping : clients};
  }
  row_list chosen = select(from, options).chosen;
  sort_rows(chosen, options.sort, from.monotonic_now_ns);
  if (options.search) options.search->apply(from, chosen);
  std::vector<std::uint64_t> ids;
  for (const row* const each :
       chosen | std::views::drop(options.offset) | std::views::take(options.limit))
    if (each->stop_ns == 0) ids.push_back(each->cid);
  return subscriptions_of(std::move(ids), std::move(clients));
}

page_plan plan_with(connz_options options) {
  const bool open = options.state != connection_state::closed;
  rows_wanted wanted{.open = open,
                     .paths = open,
                     .closed = options.state != connection_state::open,
                     .traffic = options.search && options.search->needs_traffic(),
                     .user_tokens = options.with_auth,
                     .only_first = needs_only_first_rows(options)};
  const std::string& name = options.mqtt_client.empty() ? options.user : options.mqtt_client;
  if (options.cid != 0 || !name.empty()) {
    wanted.lookup =
        options.cid != 0 ? options.cid : protocol::plane::name_key(options.account, name);
    wanted.accounts = !options.account.empty();
  }
  page_plan plan{wanted, [options](const snapshot& from) { return render_connz(from, options); }};
  if (open &&
      (options.subscriptions != subscription_detail::none || !options.filter_subject.empty()))
    plan.lists = [options = std::move(options)](const snapshot& from) {
      return list_for_connz(from, options);
    };
  return plan;
}

}  // namespace

page_plan plan_connz(const query& asked) {
  return plan_with(read_options(asked));
}

page_plan plan_account_connz(const query& asked) {
  connz_options options = read_options(asked);
  options.is_for_account = true;
  return plan_with(std::move(options));
}

}  // namespace wirebird::control

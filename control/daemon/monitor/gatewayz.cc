#include "control/daemon/monitor/gatewayz.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/account_text.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/text/subscription_text.hh"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

namespace {

struct gateway_query {
  std::string cluster;  ///< empty: all
  std::string account;  ///< likewise
  bool with_accounts = false;
  subscription_detail detail = subscription_detail::none;
};

void add_gateway_connection(json_text& out, const snapshot& from, const gateway_view::link& one) {
  const protocol::plane::connection_row connection = from.route(one.id);
  const std::int64_t now = from.monotonic_now_ns;
  const std::int64_t start_ns = connection.cid != 0 ? connection.start_ns : now;
  const std::int64_t active_ns = connection.cid != 0 ? connection.last_activity_ns : now;
  out.begin_object("connection");
  out.add("cid", one.id);
  out.add("kind", "Gateway");
  out.add("ip", one.address.host);
  out.add("port", one.address.port);
  out.add("start", go_time(from.wall_ns(start_ns)));
  out.add("last_activity", go_time(from.wall_ns(active_ns)));
  out.add("rtt", round_trip(connection.rtt_ns));
  out.add("uptime", uptime(now - start_ns));
  out.add("idle", uptime(now - active_ns));
  out.add("pending_bytes", connection.pending_bytes);
  out.add("in_msgs", connection.in_msgs);
  out.add("out_msgs", connection.out_msgs);
  out.add("in_bytes", connection.in_bytes);
  out.add("out_bytes", connection.out_bytes);
  out.add("subscriptions", connection.subscriptions);
  out.add("name", one.peer_id);
  out.end_object();
}

void add_gateway_accounts(json_text& out, const snapshot& from, const gateway_view::link& one,
                          const gateway_query& asked) {
  constexpr int threshold = 1000;  // of nats-server's optimistic mode, which is never used
  std::map<std::string_view, subscription_list::range> wanted;
  for (const account_directory::entry& each : from.accounts->all())
    if (!each.is_removed) wanted.try_emplace(each.name);
  // A link's sids begin with the account, so those of one account are next to each other.
  for (subscription_list::range rest = from.listed().entries_of(one.id); !rest.empty();) {
    const auto end = std::ranges::partition_point(rest, [&rest](const listed_subscription& each) {
      return each.account_id == rest.front().account_id;
    });
    wanted[from.account_of(rest.front())] = {rest.begin(), end};
    rest = {end, rest.end()};
  }
  out.begin_array("accounts");
  for (const auto& [name, subscriptions] : wanted) {
    if (!asked.account.empty() && name != asked.account) continue;
    out.begin_object();
    out.add("name", name);
    out.add("interest_mode", "Interest-Only");
    out.add("interest_only_threshold", threshold);
    std::size_t groups = 0;
    for (const listed_subscription& each : subscriptions) groups += each.queue().empty() ? 0U : 1U;
    out.add_unless_zero("num_subs", subscriptions.size());
    out.add_unless_zero("num_queue_subs", groups);
    if (!subscriptions.empty() && asked.detail != subscription_detail::none)
      add_subscriptions(out, from, subscriptions, asked.detail);
    out.end_object();
  }
  out.end_array();
}

void add_gateway_link(json_text& out, const snapshot& from, const gateway_view::link& one,
                      const gateway_query& asked) {
  out.add("configured", from.cluster.gateways.settings.remotes.contains(one.cluster));
  add_gateway_connection(out, from, one);
  if (asked.with_accounts) add_gateway_accounts(out, from, one, asked);
  out.end_object();
}

page render_gatewayz(const snapshot& from, const gateway_query& asked) {
  const gateway_view& all = from.cluster.gateways;
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add_unless_empty("name", all.settings.name);
  out.add_unless_empty("host", all.settings.host);
  out.add_unless_zero("port", all.settings.port);
  std::map<std::string_view, std::vector<const gateway_view::link*>> inbound;
  out.begin_object("outbound_gateways");
  for (const gateway_view::link& each : all.links) {
    if (!asked.cluster.empty() && each.cluster != asked.cluster) continue;
    if (!each.is_outbound) {
      inbound[each.cluster].push_back(&each);
      continue;
    }
    out.begin_object(each.cluster);
    add_gateway_link(out, from, each, asked);
  }
  out.end_object();
  out.begin_object("inbound_gateways");
  for (const auto& [cluster, links] : inbound) {
    out.begin_array(cluster);
    for (const gateway_view::link* const each : links) {
      out.begin_object();
      add_gateway_link(out, from, *each, asked);
    }
    out.end_array();
  }
  out.end_object();
  out.end_object();
  return {.body = std::move(out).take()};
}

/// The connections with one other cluster.
struct gateway_totals {
  protocol::plane::connection_row outbound{};
  std::uint64_t outbound_id = 0;  ///< 0: there is none
  std::uint64_t inbound = 0;
  std::uint64_t in_msgs = 0;
  std::uint64_t in_bytes = 0;
};

/// Configured clusters are there also without a connection.
std::map<std::string_view, gateway_totals> totals_by_cluster(const snapshot& from) {
  std::map<std::string_view, gateway_totals> all;
  for (const auto& [name, urls] : from.cluster.gateways.settings.remotes) all.try_emplace(name);
  for (const gateway_view::link& each : from.cluster.gateways.links) {
    gateway_totals& sum = all[each.cluster];
    const protocol::plane::connection_row connection = from.route(each.id);
    sum.in_msgs += connection.in_msgs;
    sum.in_bytes += connection.in_bytes;
    if (each.is_outbound) {
      sum.outbound = connection;
      sum.outbound_id = each.id;
    } else {
      ++sum.inbound;
    }
  }
  return all;
}

}  // namespace

page_plan plan_gatewayz(const query& asked) {
  gateway_query wanted{.cluster = std::string(asked.text("gw_name")),
                       .account = std::string(asked.text("acc_name")),
                       .with_accounts = asked.boolean("accs"),
                       .detail = read_subs(asked)};
  wanted.with_accounts = wanted.with_accounts || !wanted.account.empty();
  page_plan plan{{}, [wanted](const snapshot& from) { return render_gatewayz(from, wanted); }};
  if (wanted.with_accounts)
    plan.lists = [wanted](const snapshot& from) {
      std::vector<std::uint64_t> ids;
      for (const gateway_view::link& each : from.cluster.gateways.links)
        if (wanted.cluster.empty() || each.cluster == wanted.cluster) ids.push_back(each.id);
      return subscriptions_of(std::move(ids),
                              {.of_links = true, .account_id = id_to_list(from, wanted.account)});
    };
  return plan;
}

void add_gateway_options(json_text& out, const gateway_settings& from) {
  if (from.name.empty()) return;
  out.add("name", from.name);
  out.add("host", from.host);
  out.add("port", from.port);
  out.add("auth_timeout", seconds_of(from.auth_timeout));
  out.add("tls_timeout", seconds_of(from.tls_timeout));
  if (from.has_tls) {
    out.add("tls_required", true);
    out.add("tls_verify", true);
  }
  out.add_unless_empty("advertise", from.advertise);
  out.add_unless_zero("connect_retries", from.connect_retries);
  if (!from.remotes.empty()) out.begin_array("gateways");
  for (const auto& [name, urls] : from.remotes) {
    out.begin_object();
    out.add("name", name);
    out.begin_array("urls");
    for (const host_port& each : urls) out.element(each.text());
    out.end_array();
    out.end_object();
  }
  if (!from.remotes.empty()) out.end_array();
  if (from.rejects_unknown) out.add("reject_unknown", true);
}

void add_gateway_statistics(json_text& out, const snapshot& from) {
  if (from.cluster.gateways.links.empty()) return;
  out.begin_array("gateways");
  for (const auto& [name, sum] : totals_by_cluster(from)) {
    if (sum.outbound_id == 0) continue;
    out.begin_object();
    out.add("gwid", sum.outbound_id);
    out.add("name", name);
    add_traffic(out, "sent", sum.outbound.out_msgs, sum.outbound.out_bytes);
    add_traffic(out, "received", sum.in_msgs, sum.in_bytes);
    out.add("inbound_connections", sum.inbound);
    out.end_object();
  }
  out.end_array();
}

void add_gateway_metrics(metrics_text& out, const snapshot& from) {
  const auto all = totals_by_cluster(from);
  const auto add = [&](std::string_view name, std::string_view help, auto value_of) {
    if (!all.empty()) out.begin(name, metric_type::gauge, help);
    for (const auto& [cluster, sum] : all) out.add({{"gateway", cluster}}, value_of(sum));
  };
  add("gateway_up", "1 if this server has its outbound connection to the other cluster",
      [](const gateway_totals& sum) { return std::uint64_t{sum.outbound_id != 0 ? 1U : 0U}; });
  add("gateway_inbound_connections", "connections from servers of the other cluster",
      [](const gateway_totals& sum) { return sum.inbound; });
  add("gateway_pending_bytes", "output that the other cluster has not acknowledged",
      [](const gateway_totals& sum) { return sum.outbound.pending_bytes; });
  add("gateway_subscriptions", "subjects and queue groups that the other cluster wants",
      [](const gateway_totals& sum) { return std::uint64_t{sum.outbound.subscriptions}; });
  add("gateway_round_trip_seconds", "last round trip of a PING; 0 before the first one",
      [](const gateway_totals& sum) { return static_cast<double>(sum.outbound.rtt_ns) / 1e9; });
}

}  // namespace wirebird::control

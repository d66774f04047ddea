#include "control/daemon/monitor/leafz.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/text/subscription_text.hh"
#include "protocol/route/compression.hh"

#include <string>
#include <vector>

namespace wirebird::control {

namespace {

void add_leaf(json_text& out, const snapshot& from, const protocol::plane::connection_row& one,
              bool with_subjects) {
  out.begin_object();
  out.add("id", one.cid);
  out.add("name", from.names_of(one).name);
  out.add("is_spoke", one.leaf == protocol::plane::leaf_role::spoke);
  out.add("account", from.account_of(one));
  out.add("ip", address_text(one.address));
  out.add("port", one.port);
  out.add_unless_empty("rtt", round_trip(one.rtt_ns));
  out.add("in_msgs", one.in_msgs);
  out.add("out_msgs", one.out_msgs);
  out.add("in_bytes", one.in_bytes);
  out.add("out_bytes", one.out_bytes);
  out.add("subscriptions", one.subscriptions);
  if (with_subjects) add_subscriptions(out, from, one.cid, subscription_detail::subjects);
  const auto mode = static_cast<protocol::compression_mode>(one.compression);
  out.add("compression", is_on(mode) ? compression_name(mode) : "off");
  if (one.speaks == protocol::plane::client_protocol::websocket) out.add("websocket", true);
  add_trusted_proxy(out, one);
  out.begin_object("wirebird");
  out.add("start", go_time(from.wall_ns(one.start_ns)));
  out.add("pending_bytes", one.pending_bytes);
  out.add("is_websocket", one.speaks == protocol::plane::client_protocol::websocket);
  out.add_unless_empty("user", from.names_of(one).user);
  out.add_unless_empty("tls_version", one.tls.version.view());
  out.end_object();
  out.end_object();
}

/// `account`: empty for all.
page render_leafz(const snapshot& from, const std::string& account, bool with_subjects) {
  std::vector<const protocol::plane::connection_row*> chosen;
  for (const protocol::plane::connection_row& each : from.leaves)
    if (account.empty() || from.account_of(each) == account) chosen.push_back(&each);
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("leafnodes", chosen.size());
  out.begin_array("leafs");
  for (const auto* const each : chosen) add_leaf(out, from, *each, with_subjects);
  out.end_array();
  out.end_object();
  return {.body = std::move(out).take()};
}

void add_leaf_remote(json_text& out, const leaf_settings::remote& one) {
  out.begin_object();
  out.add("local_account", one.account);
  out.add("urls", one.urls);
  if (!one.denied_imports.empty() || !one.denied_exports.empty()) {
    out.begin_object("deny");
    if (!one.denied_exports.empty()) out.add("exports", one.denied_exports);
    if (!one.denied_imports.empty()) out.add("imports", one.denied_imports);
    out.end_object();
  }
  out.end_object();
}

}  // namespace

page_plan plan_leafz(const query& asked) {
  const bool with_subjects = asked.boolean("subs");
  const std::string account(asked.text("acc"));
  page_plan plan{{.open = true, .only_leaves = !with_subjects},
                 [=](const snapshot& from) { return render_leafz(from, account, with_subjects); }};
  if (with_subjects)
    plan.lists = [account](const snapshot& from) {
      std::vector<std::uint64_t> ids;
      for (const protocol::plane::connection_row& each : from.leaves)
        if (account.empty() || from.account_of(each) == account) ids.push_back(each.cid);
      return subscriptions_of(std::move(ids), {.of_links = true});
    };
  return plan;
}

void add_leaf_options(json_text& out, const leaf_settings& of) {
  if (of.port != 0) {
    out.add("host", of.host);
    out.add("port", of.port);
    out.add("auth_timeout", seconds_of(of.auth_timeout));
    out.add("tls_timeout", seconds_of(of.tls_timeout));
  }
  if (of.has_tls) out.add("tls_required", true);
  if (of.tls_verifies) out.add("tls_verify", true);
  if (!of.remotes.empty()) {
    out.begin_array("remotes");
    for (const leaf_settings::remote& each : of.remotes) add_leaf_remote(out, each);
    out.end_array();
  }
}

}  // namespace wirebird::control

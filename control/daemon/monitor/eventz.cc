#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/json_selection.hh"
#include "control/daemon/monitor/text/page_head.hh"

#include <algorithm>
#include <limits>
#include <map>
#include <string_view>
#include <utility>

namespace wirebird::control {

namespace {

using protocol::plane::message_type;

constexpr std::int64_t events_default = 100;

std::string_view name_of(message_type what) noexcept {
  switch (what) {
    case message_type::opened: return "connection_opened";
    case message_type::closed: return "connection_closed";
    case message_type::slow_consumer: return "slow_consumer";
    case message_type::publishers_stalled: return "publishers_stalled";
    case message_type::configured: return "config_applied";
    default: return "resync";
  }
}

std::string_view name_of_text(message_type what) noexcept {
  return what == message_type::configured ? "changes" : "reason";
}

/// By connection id; null where the snapshot has no row.
using event_clients = std::map<std::uint64_t, const protocol::plane::connection_row*>;

/// A connection opens before its client sends CONNECT, so the names come from its row.
event_clients clients_of_events(const snapshot& from) {
  event_clients found;
  for (const plane_event& each : from.events) found.emplace(each.client, nullptr);
  for (const auto* const rows : {&from.connections, &from.leaves, &from.closed})
    for (const protocol::plane::connection_row& each : *rows)
      if (const auto wanted = found.find(each.cid); wanted != found.end()) wanted->second = &each;
  return found;
}

/// A client that loses its login later ends for the same reasons, but has an account or traffic.
bool was_refused_login(const protocol::plane::connection_row& client) {
  return client.reason.view().starts_with("Authentication") && client.account_id == 0 &&
         client.in_msgs == 0 && client.out_msgs == 0 && client.subscriptions == 0;
}

void add_event(json_text& out, const snapshot& from, const plane_event& one,
               const protocol::plane::connection_row* client) {
  out.begin_object();
  out.add("number", one.number);
  out.add("time", go_time(from.wall_ns(one.time_ns)));
  out.add("type", name_of(one.what));
  if (one.what == message_type::resync) out.add("lost", one.lost);
  out.add_unless_zero("cid", one.client);
  out.add_unless_empty("ip", one.address);
  out.add_unless_zero("port", one.port);
  if (client != nullptr) {
    out.add_unless_empty("name", from.names_of(*client).name);
    out.add_unless_empty("user", from.names_of(*client).user);
    if (!client->account.view().empty()) out.add("account", from.account_of(*client));
    if (was_refused_login(*client)) out.add("login_refused", true);
  } else {
    out.add_unless_empty("name", one.name);
  }
  out.add_unless_empty(name_of_text(one.what), one.text);
  out.end_object();
}

/// Shows the latest `limit` events after number `since`, oldest first.
page render_eventz(const snapshot& from, std::uint64_t since, std::size_t limit, bool with_auth) {
  event_clients clients = with_auth ? clients_of_events(from) : event_clients();
  const auto begin = std::ranges::upper_bound(from.events, since, {}, &plane_event::number);
  const auto found = static_cast<std::size_t>(from.events.end() - begin);
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("total", from.events_total);
  out.add("lost", from.events_lost);
  out.begin_array("events");
  for (auto one = begin + static_cast<std::ptrdiff_t>(found - std::min(found, limit));
       one != from.events.end(); ++one)
    add_event(out, from, *one, clients[one->client]);
  out.end_array();
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_eventz(const query& asked) {
  const std::uint64_t since = asked.unsigned_integer("since");
  const std::int64_t limit = lists::list_query::is_in(asked)
                                 ? std::numeric_limits<std::int64_t>::max()
                                 : asked.integer("limit");
  const bool with_auth = asked.boolean("auth");
  const rows_wanted rows{.open = with_auth,
                         .closed = with_auth,
                         .events = true,
                         .only_abnormal = asked.boolean("abnormal")};
  const auto render =
      [since, with_auth, most = static_cast<std::size_t>(limit > 0 ? limit : events_default)](
          const snapshot& from) { return render_eventz(from, since, most, with_auth); };
  return lists::with_selection("eventz", asked, {rows, render});
}

}  // namespace wirebird::control

#include "control/daemon/monitor/lists/list_shapes.hh"

#include "control/common/query.hh"

#include <string>

namespace wirebird::control::lists {

namespace {

constexpr list_field address_field{"address", field_kind::text, "/ip", "/port"};

/// For the answers of other servers. connection_search.cc has the same fields for our own rows.
constexpr list_field connection_fields[] = {
    {"cid"},
    {"name", field_kind::text, "/name", "/mqtt_client"},
    {"user", field_kind::text, "/authorized_user"},
    {"account", field_kind::text, "/account", "", "$G"},
    address_field,
    {"type"},
    {"reason"},
    {"pending_bytes", field_kind::number},
    {"subscriptions", field_kind::number},
    {"in_msgs", field_kind::number},
    {"out_msgs", field_kind::number},
    // Those servers report no rates.
    {"in_rate", field_kind::number, "/in_msgs"},
    {"out_rate", field_kind::number, "/out_msgs"},
    {"rtt", field_kind::duration},
    {"uptime", field_kind::duration},
    {"stop", field_kind::time},
};

constexpr list_field event_fields[] = {
    {"time", field_kind::position},
    {"type"},
    {"login_refused", field_kind::flag},
    {"cid"},
    {"name"},
    {"user"},
    {"account"},
    address_field,
    {"reason", field_kind::text, "/reason", "/changes"},
};

constexpr list_field stream_fields[] = {
    {"rank", field_kind::position},
    {"stream"},
    {"account"},
    {"state"},
    {"storage", field_kind::text, "/details/storage"},
    {"leader", field_kind::text, "/details/leader"},
    {"subjects", field_kind::text, "/details/subjects"},
    {"messages", field_kind::number},
    {"bytes", field_kind::number},
    {"consumer_count", field_kind::number, "/details/consumer_count"},
    {"limit_ratio", field_kind::number, "/details/limit_ratio"},
    {"num_replicas", field_kind::number, "/details/num_replicas"},
    {"num_subjects", field_kind::number, "/details/num_subjects"},
    {"max_age", field_kind::number, "/details/max_age"},
};

constexpr list_field consumer_fields[] = {
    {"rank", field_kind::position},
    {"consumer"},
    {"description", field_kind::text, "/details/description"},
    {"stream"},
    {"account"},
    {"state"},
    {"leader", field_kind::text, "/details/leader"},
    {"pending", field_kind::number},
    {"ack_pending", field_kind::number},
    {"redelivered", field_kind::number},
    {"oldest_waiting_seconds", field_kind::number, "/details/oldest_waiting_seconds"},
};

constexpr list_field subject_fields[] = {
    {"subject"},
    {"account"},
    {"client"},
    {"msgs_per_sec", field_kind::number},
    {"bytes_per_sec", field_kind::number},
    {"msgs", field_kind::number},
    {"last_seen", field_kind::time},
};

constexpr list_field busy_client_fields[] = {
    {"cid"},
    {"name"},
    {"user"},
    {"account"},
    address_field,
    {"subject"},
    {"msgs_per_sec", field_kind::number},
    {"bytes_per_sec", field_kind::number},
};

constexpr list_field account_fields[] = {
    {"account", field_kind::text, "/acc"},  {"conns", field_kind::number},
    {"leafnodes", field_kind::number},      {"num_subscriptions", field_kind::number},
    {"slow_consumers", field_kind::number},
};

constexpr list_field neighbour_fields[] = {{"ip"}, {"mac"}, {"state"}, {"since", field_kind::time}};

constexpr list_field lossy_client_fields[] = {
    {"cid"},
    {"name"},
    address_field,
    {"behind_gap_percent", field_kind::number},
    {"retransmitted_percent", field_kind::number},
};

constexpr list_field service_fields[] = {
    {"name"},
    {"kind"},
    {"account"},
    {"subjects"},
    {"num_instances", field_kind::number},
    {"requests", field_kind::number},
    {"errors", field_kind::number},
    {"requests_per_sec", field_kind::number, "/responses/requests_per_sec"},
    {"median_ms", field_kind::number, "/responses/median_ms"},
    {"unanswered", field_kind::number, "/responses/unanswered"},
};

constexpr list_shape list_shapes[] = {
    {"connz", "connections", connection_fields},
    {"eventz", "events", event_fields},
    {"streamz", "streams", stream_fields, "", "", bucket_rule::none},
    {"streamz", "buckets", stream_fields, "streams", "", bucket_rule::only},
    {"streamz", "consumers", consumer_fields},
    {"trafficz", "subjects", subject_fields},
    {"trafficz", "no_subscriber", subject_fields},
    {"trafficz", "refused", subject_fields},
    {"trafficz", "publishers", busy_client_fields},
    {"trafficz", "subscribers", busy_client_fields},
    {"accstatz", "account_statz", account_fields},
    {"servicez", "services", service_fields},
    {"netz", "neighbours", neighbour_fields, "", "devices"},
    {"netz", "lossy_clients", lossy_client_fields},
};

}  // namespace

const list_shape& shape_of(std::string_view endpoint, std::string_view name) {
  std::string known;
  for (const list_shape& each : list_shapes) {
    if (each.endpoint != endpoint) continue;
    if (name.empty() || each.name == name) return each;
    known.append(" ").append(each.name);
  }
  if (known.empty()) throw bad_query(std::string(endpoint) + " has no list, search or order");
  throw bad_query("list must be one of:" + known);
}

std::span<const list_shape> all_shapes() noexcept {
  return list_shapes;
}

}  // namespace wirebird::control::lists

#include "control/daemon/findings/own_watch.hh"

#include "control/daemon/monitor/http/router.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::control::findings {

namespace {

bool has_other_server(const tier::roster& all) {
  return std::ranges::any_of(all.nodes(), [&all](const auto& each) {
    const tier::node& one = each.second;
    return one.id != all.own_id() && (one.is_server || one.had_route) && !one.is_gone();
  });
}

/// A refresh would wait for such a worker, and health checks would wait for that refresh.
bool has_late_worker(const snapshot& from) {
  return std::ranges::any_of(from.workers, [&from](const protocol::plane::worker_record& each) {
    const auto age_ns = from.monotonic_now_ns - static_cast<std::int64_t>(each.heartbeat_ns);
    return std::chrono::nanoseconds(age_ns) > own_watch::interval;
  });
}

}  // namespace

own_watch::own_watch(boost::asio::io_context& loop, const tier::roster& known,
                     surroundings dependencies)
    : known_(known),
      dependencies_(std::move(dependencies)),
      timer_(loop),
      status_(plan_nodez(query())),
      traffic_(plan_trafficz(query(traffic_parameters))),
      streams_(plan_streamz(query(streams_parameters))),
      services_(plan_servicez(query(services_parameters))) {
  for (const page_plan* each : {&status_, &traffic_, &streams_, &services_}) rows_ |= each->rows;
  publish(tier::read_clocks(), true);
  wait();
}

void own_watch::wait() {
  timer_.expires_after(interval);
  timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    review(*dependencies_.take(rows_));
    wait();
  });
}

void own_watch::review(const snapshot& from) {
  const tier::moment now = tier::read_clocks();
  const auto read = [&from](const page_plan& plan) {
    return json_or_null(render(plan, from).body);
  };
  node_report own{.node = {known_.own_id(), from.server.server_name},
                  .slow_consumers = from.slow_consumers(),
                  .status = read(status_),
                  .traffic = read(traffic_),
                  .streams = read(streams_),
                  .services = read(services_)};
  own.in_msgs_per_sec = number_at(own.traffic, "/rates/in_msgs");
  observations seen;
  judge_node(seen, own, rises_, now);
  judge_subjects(seen, own);
  judge_neighbours(seen, known_, now);
  // A server in lame duck mode gives up its links.
  if (from.server.lame_duck)
    seen.add("node_leaving", own.node) << "Node " << its_node() << " is shutting down.";
  else
    judge_dialled_links(seen, own, now);
  // Other servers may have the replicas of a stream that this one has stopped serving.
  node_report others{.hides_streams = has_other_server(known_)};
  const std::array reports{std::move(own), std::move(others)};
  judge_storage(seen, reports);
  judge_services(seen, reports, book_, now);
  if (!has_other_server(known_)) {
    judge_publishers(seen, reports, book_);
    for (const auto& [name, since_ns] : leaves_.lost())
      judge_lost_leaf(seen, reports.front().node, name, since_ns, now);
  }
  book_.review(std::move(seen), now);
  const bool has_just_lost_leaf = std::ranges::any_of(leaves_.lost(), [&now](const auto& each) {
    return std::chrono::nanoseconds(now.wall_ns - each.second) < link_onset;
  });
  publish(now,
          book_.has_pending() || has_just_lost_leaf || from.leaf_nodes() != leaves_.connections());
  refresh(from, now);
}

void own_watch::refresh(const snapshot& from, tier::moment now) {
  const bool has_leaves = from.leaf_nodes() > 0 || !leaves_.lost().empty();
  const bool lists_leaves = from.leaf_nodes() != leaves_.connections() ||
                            (has_leaves && now.steady - leaves_at_ >= leaves_interval);
  const bool is_due = reviews_++ % reviews_per_refresh == 0 || lists_leaves;
  if (!is_due || is_refreshing_ || has_late_worker(from)) return;
  is_refreshing_ = true;
  if (lists_leaves) leaves_at_ = now.steady;
  page_plan plan =
      lists_leaves ? plan_leafz(query()) : page_plan{{}, [](const snapshot&) { return page{}; }};
  plan.is_short = true;
  dependencies_.show(std::move(plan), [this](const page& made) {
    is_refreshing_ = false;
    if (const boost::json::value leafz = json_or_null(made.body); leafz.is_object())
      leaves_.update(leafz, tier::read_clocks().wall_ns);
  });
}

void own_watch::publish(tier::moment now, bool is_pending) {
  const auto made = std::make_shared<own_findings>();
  for (const kind& each : kinds)
    made->counts.push_back({each.name, severity_name(each.is_critical)});
  const auto count_of = [&made](std::string_view name) -> std::uint64_t& {
    return std::ranges::find(made->counts, name, &own_findings::count::kind)->active;
  };
  protocol::json_object_writer out;
  out.add("pending", is_pending);
  out.begin_array("list");
  for (const finding& each : book_.listed()) {
    add_finding(out, each, now.wall_ns);
    if (each.is_active) ++count_of(each.kind);
  }
  out.end_array();
  out.begin_object("omitted");
  for (const auto& [group, count] : book_.omitted()) {
    out.add(group.first, count);
    count_of(group.first) += count;
  }
  out.end_object();
  out.begin_array("lost_leaves");
  for (const auto& [name, since_ns] : leaves_.lost()) {
    out.begin_object();
    out.add("name", name);
    out.add("since_ns", since_ns);
    out.end_object();
  }
  out.end_array();
  made->json = std::move(out).finish();
  latest_ = made;
}

}  // namespace wirebird::control::findings

#include "tests/simulator/nodes/link_control.hh"

#include "dataplane/broker/types/leaf_rules.hh"
#include "protocol/route/info.hh"
#include "tests/simulator/nodes/host.hh"

// The registry's log discards its lines here, because the real one starts a thread.
namespace wirebird::agent {
log::log(const config::logging&) {}
log::~log() = default;
void log::write(log_level, std::string_view) {}
log_writer::~log_writer() = default;
}  // namespace wirebird::agent

namespace wirebird::simulator {

namespace plane = protocol::plane;
using protocol::link_kind;

/// Passes a worker's events to its channel, and wakes the main thread as poll() would.
class link_control::event_relay final : public broker::route_sink {
 public:
  event_relay(link_control& owner, route_sink& channel) : owner_(owner), channel_(channel) {}

 private:
  using identity = broker::route_identity;
  route_sink& channel() {
    owner_.wake_at(owner_.time_.now() + owner_.time_.any_time_below(1ms));
    return channel_;
  }
  bool on_route_opened(const identity& link) noexcept override {
    return channel().on_route_opened(link);
  }
  bool on_route_info(const identity& link, std::string_view json) noexcept override {
    return channel().on_route_info(link, json);
  }
  bool on_route_connect(const identity& link, std::string_view json) noexcept override {
    return channel().on_route_connect(link, json);
  }
  void on_route_confirmed(const identity& link) noexcept override {
    channel().on_route_confirmed(link);
  }
  void on_route_closed(const identity& link, std::string_view reason) noexcept override {
    channel().on_route_closed(link, reason);
  }
  void on_dial_failed(std::uint64_t dial, std::string_view reason) noexcept override {
    channel().on_dial_failed(dial, reason);
  }

  link_control& owner_;
  route_sink& channel_;
};

link_control::link_control(simulation& world, node& self)
    : actor(world.time), world_(world), node_(self), log_(config::logging{}) {
  constexpr std::array kinds{link_kind::route, link_kind::leaf, link_kind::gateway};
  std::vector<worker::worker*> workers;
  for (core& each : self.machine().cores) workers.push_back(&each.self);
  std::optional<worker_loads>& loads = self.machine().loads;
  registry_.open(workers, {}, loads ? &*loads : nullptr);
  registry_.set_connections_per_route(self.rules().route.connections_max,
                                      self.rules().route.separating_workers_min);
  registry_.obey(plane::follow_routes{.knows_kinds = true});
  for (const link_kind kind : kinds) {
    registry_.serve(kind, *this);
    registry_.obey(plane::route_texts{info(false), kind});
  }
  for (worker::worker* const each : workers) {
    relays_.push_back(std::make_unique<event_relay>(*this, *each->routes));
    for (const link_kind kind : kinds) each->broker.report_links_to(kind, *relays_.back());
  }
  for (const node* const older : world.running_nodes())
    if (older->options.cluster == self.options.cluster)
      wanted_.push_back({link_kind::route, self.options.cluster, older});
  if (self.options.hub)
    for (const auto& [account, remote] : self.rules().leaf->remotes)
      wanted_.push_back({link_kind::leaf, *self.options.hub, nullptr, account});
}

link_control::~link_control() = default;

std::string link_control::info(bool is_leaving) const {
  protocol::route_info made;
  made.server_id = made.server_name = node_.name;
  made.cluster = cluster_name(node_.options.cluster);
  made.headers = made.lnoc = made.lnocu = true;
  made.ldm = is_leaving;
  return to_json(made);
}

std::optional<agent::link_login> link_control::login() const {
  return agent::link_login{"link", auth::secret("secret")};
}

agent::dial_terms link_control::dial(const plane::dial_route& command) const {
  if (command.kind == link_kind::leaf)
    return {R"({"pass":"secret","user":")" + std::string(command.remote) + "\"}"};
  std::string connect = R"({"pass":"secret","user":"link")";
  if (command.kind == link_kind::gateway)
    connect += R"(,"gateway":")" + cluster_name(node_.options.cluster) + "\"";
  return {connect + "}"};
}

void link_control::announce_leaving() {
  registry_.on_leaving();
  for (const auto& [peer, id] : routes_)
    registry_.obey(plane::send_to_route{id, "INFO " + info(true) + "\r\n"});
}

std::vector<const node*> link_control::targets_of(const wanted_link& link) const {
  std::vector<const node*> found;
  for (const node* const each : world_.running_nodes())
    if (each->options.cluster == link.cluster && (link.peer == nullptr || link.peer == each))
      found.push_back(each);
  return found;
}

bool link_control::has_dialled_all() const {
  return std::ranges::all_of(wanted_, [this](const wanted_link& each) {
    return each.is_registered != targets_of(each).empty();
  });
}

std::size_t link_control::registered(link_kind kind) const {
  return static_cast<std::size_t>(std::ranges::count_if(links_, [kind](const auto& each) {
    return each.second.is_registered && each.second.kind == kind;
  }));
}

std::size_t link_control::dialled(link_kind kind) const {
  return static_cast<std::size_t>(std::ranges::count_if(wanted_, [kind](const wanted_link& each) {
    return each.is_registered && each.kind == kind;
  }));
}

void link_control::on_new_node() {
  wake();
  if (!node_.options.has_gateways) return;
  for (const node* const other : world_.running_nodes()) {
    const unsigned cluster = other->options.cluster;
    if (other->options.has_gateways && cluster != node_.options.cluster &&
        std::ranges::count(wanted_, cluster, &wanted_link::cluster) == 0)
      wanted_.push_back({link_kind::gateway, cluster, nullptr, cluster_name(cluster)});
  }
}

void link_control::run(instant now) {
  registry_.take_events();
  registry_.flush([this](std::string_view packet) {
    on_event(packet);
    return true;
  });
  if (!node_.is_running()) return;
  for (wanted_link& each : wanted_) {
    if (each.dial_at <= now)
      start_dial(each);
    else
      wake_at(each.dial_at);
  }
}

void link_control::start_dial(wanted_link& link) {
  const std::vector<const node*> targets = targets_of(link);
  if (targets.empty()) return;
  link.dial_at = never;
  const node& target = *targets[time_.choices.below(targets.size())];
  registry_.obey(
      plane::dial_route{.dial = dials_.size(),
                        .address = to_string(address_of(target.machine().device.number)),
                        .port = static_cast<std::uint16_t>(first_link_port + index_of(link.kind)),
                        .kind = link.kind,
                        .remote = link.remote});
  dials_.push_back(&link);
}

void link_control::on_event(std::string_view packet) {
  const auto view = plane::message_view::parse({packet.data(), packet.size()});
  check(view.has_value(), "the registry's events are well-formed");
  const auto event = plane::decode<plane::from_wirebird>(*view);
  if (const auto* const opened = std::get_if<plane::route_opened>(&event)) {
    links_[opened->route] = {opened->kind, dials_.at(opened->dial), opened->is_registered};
    if (opened->is_registered) dials_[opened->dial]->is_registered = true;
  } else if (const auto* const greeted = std::get_if<plane::route_info>(&event)) {
    on_info(greeted->route, greeted->info);
  } else if (const auto* const closed = std::get_if<plane::route_closed>(&event)) {
    if (links_[closed->route].is_registered) {
      node_.closed_links.emplace_back(closed->reason);
      world_.checks.on_link_closed(node_, closed->reason);
    }
    links_.erase(closed->route);
    std::erase_if(routes_, [&](const auto& each) { return each.second == closed->route; });
    on_dial_ended(closed->dial);
  } else if (const auto* const failed = std::get_if<plane::dial_failed>(&event)) {
    on_dial_ended(failed->dial);
  }
}

void link_control::on_info(std::uint64_t id, std::string_view json) {
  open_link& link = links_.at(id);
  protocol::route_info peer;
  if (link.is_registered || !protocol::read_info(json, peer)) return;
  const bool is_route = link.kind == link_kind::route;
  if (is_route && !routes_.try_emplace(peer.server_id, id).second)
    return registry_.obey(plane::close_route{.route = id});
  link.is_registered = true;
  if (link.wanted != nullptr) link.wanted->is_registered = true;
  const std::string& name = is_route ? peer.server_id : peer.cluster;
  registry_.obey(plane::register_route{.route = id,
                                       .peer_id = peer.server_id,
                                       .peer_name = name,
                                       .has_headers = true,
                                       .takes_back = true,
                                       .terms = name});
}

void link_control::on_dial_ended(std::uint64_t dial) {
  if (dial == 0) return;
  dials_.at(dial)->is_registered = false;
  dials_[dial]->dial_at = time_.now() + 1s;
}

}  // namespace wirebird::simulator

#include "control/daemon/cluster/cluster_link.hh"

#include "control/daemon/cluster/gateways.hh"
#include "control/daemon/cluster/leaf_nodes.hh"

#include <chrono>
#include <memory>
#include <utility>

namespace wirebird::control {

namespace {

instant now() {
  return std::chrono::steady_clock::now();
}

/// Greater than the numbers of an earlier control, and different in every process.
std::uint64_t start_number() {
  return static_cast<std::uint64_t>(now().time_since_epoch().count());
}

/// Routes number their attempts themselves, in a range that the other kinds never reach.
constexpr std::uint64_t first_route_dial = std::uint64_t{1} << 62U;

}  // namespace

bool cluster_link::is_wanted(const std::string& settings) {
  return cluster_settings::parse(settings).listen.port != 0 ||
         !gateway_settings::parse(settings).name.empty() || leaf_settings::parse(settings).is_on;
}

cluster_link::cluster_link(boost::asio::io_context& loop, link& to, const std::string& settings,
                           std::function<void()> on_broken)
    : link_(to),
      send_timer_(loop),
      timer_(loop),
      resolver_(
          loop,
          [this](const std::string& host, const std::vector<std::string>& addresses) {
            links_.on_resolved(host, addresses, now());
            resume();
          },
          std::move(on_broken)),
      links_({.send = [this](std::string packet) { send(std::move(packet)); },
              .resolve = [this](const std::string& host,
                                bool is_urgent) { resolver_.resolve(host, is_urgent); }},
             start_number()) {
  if (const auto options = cluster_settings::parse(settings); options.listen.port != 0) {
    auto made = std::make_unique<route_decider>(links_, options, start_number(),
                                                first_route_dial + start_number());
    routes_ = made.get();
    links_.add(protocol::link_kind::route, std::move(made));
  }
  if (!gateway_settings::parse(settings).name.empty())
    links_.add(protocol::link_kind::gateway, std::make_unique<gateways>(links_, start_number()));
  serves_leaf_nodes_ = leaf_settings::parse(settings).is_on;
  if (serves_leaf_nodes_)
    links_.add(protocol::link_kind::leaf, std::make_unique<leaf_nodes>(links_, start_number()));
}

void cluster_link::start(const std::string& settings) {
  links_.start(settings, now());
}

void cluster_link::configure(const std::string& settings) {
  links_.configure(settings, now());
  resume();
}

void cluster_link::on_message(const protocol::plane::from_wirebird& message) {
  links_.on_message(message, now());
  resume();
}

void cluster_link::on_found(const std::map<host_port, std::string>& routes) {
  if (routes_ != nullptr) routes_->on_found(routes, now());
  resume();
}

void cluster_link::resume() {
  links_.on_time(now());
  const instant next = links_.next_time();
  if (next == instant::max()) {
    timer_.cancel();
    return;
  }
  timer_.expires_at(next);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) resume();
  });
}

void cluster_link::send(std::string packet) {
  if (waiting_.size() == waiting_max) {
    log_.write("wirebird does not read orders about routes");
    waiting_.erase(waiting_.begin() + 1, waiting_.end());
    waiting_.push_back(
        protocol::plane::encode(protocol::plane::follow_routes{.knows_kinds = true}));
    return;
  }
  waiting_.push_back(std::move(packet));
  if (waiting_.size() == 1) send_waiting();
}

void cluster_link::send_waiting() {
  while (!waiting_.empty() && link_.send(waiting_.front())) waiting_.pop_front();
  if (waiting_.empty()) return;
  constexpr auto pause = std::chrono::milliseconds(2);
  send_timer_.expires_after(pause);
  send_timer_.async_wait([this](boost::system::error_code error) {
    if (!error) send_waiting();
  });
}

}  // namespace wirebird::control

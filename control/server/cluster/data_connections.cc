#include "control/server/cluster/data_connections.hh"

#include "protocol/plane/messages.hh"
#include "protocol/route/connect.hh"

#include <algorithm>

namespace wirebird::agent {
namespace {

/// The peer's NIC picks a worker at random. Reaching all of n workers takes about n ln n attempts.
constexpr unsigned attempts_per_connection = 16;

}  // namespace

data_connections::data_connections(const protocol::flow_offer& own,
                                   const protocol::route_info& peer, std::string route_command)
    : route_command_(std::move(route_command)),
      peer_id_(peer.server_id),
      route_at_peer_(peer.flow.connection),
      by_worker_(own.workers),
      missing_(protocol::layout_of(own, peer.flow).connections - 1),
      attempts_left_(attempts_per_connection * (missing_ + 1)) {
  by_worker_[own.worker] = 1;
}

std::optional<std::string> data_connections::next_dial(std::uint64_t number) {
  namespace plane = protocol::plane;
  is_dialling_ = is_incomplete() && attempts_left_ > 0;
  if (!is_dialling_) return std::nullopt;
  const auto packet = plane::message_view::parse({route_command_.data(), route_command_.size()});
  if (!packet) return std::nullopt;
  auto command = std::get<plane::dial_route>(plane::decode<plane::from_control>(*packet));
  protocol::route_connect connect;
  if (!protocol::read_connect(command.connect, connect)) return std::nullopt;
  connect.data_of_route = route_at_peer_;
  const std::string json = to_json(connect);
  command.dial = number;
  command.connect = json;
  command.remote = peer_id_;
  --attempts_left_;
  return plane::encode(command);
}

std::uint64_t data_connections::open_workers() const noexcept {
  const unsigned fewest = std::ranges::min(by_worker_);
  std::uint64_t workers = 0;
  for (std::size_t worker = 0; worker < by_worker_.size(); ++worker)
    if (by_worker_[worker] == fewest) workers |= std::uint64_t{1} << worker;
  return workers;
}

bool data_connections::renew() noexcept {
  if (is_dialling_ || !is_incomplete()) return false;
  attempts_left_ = attempts_per_connection;
  was_renewed_ = true;
  return true;
}

bool data_connections::admit(std::size_t worker, const std::string& server_id) {
  if (!expects(server_id) || by_worker_[worker] > std::ranges::min(by_worker_)) return false;
  ++by_worker_[worker];
  --missing_;
  return true;
}

void data_connections::on_closed(std::size_t worker) noexcept {
  --by_worker_[worker];
  ++missing_;
}

}  // namespace wirebird::agent

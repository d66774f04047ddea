#pragma once

#include "dataplane/broker/types/route_events.hh"
#include "tests/broker/world.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Plays wirebird-control for the routes of one worker: registers each peer that sends INFO, unless
/// a test decides itself.
class registrar final : public route_sink {
 public:
  explicit registrar(world& on) : on_(on) {
    on.broker_->report_links_to(protocol::link_kind::route, *this);
  }
  ~registrar() { on_.broker_->shutdown(on_.now); }
  registrar(const registrar&) = delete;
  registrar& operator=(const registrar&) = delete;

  bool on_route_opened(const route_identity& route) noexcept override {
    opened.push_back(route.id);
    return has_room;
  }
  bool on_route_info(const route_identity& route, std::string_view json) noexcept override {
    infos.emplace_back(json);
    waiting_.push_back(route.id);
    return has_room;
  }
  bool on_route_connect(const route_identity&, std::string_view json) noexcept override {
    connects.emplace_back(json);
    return has_room;
  }
  void on_route_closed(const route_identity& route, std::string_view reason) noexcept override {
    closed.emplace_back(route.id, reason);
  }
  void on_dial_failed(std::uint64_t dial, std::string_view reason) noexcept override {
    failed.emplace_back(dial, reason);
  }

  /// Registers the peers that have sent INFO since the last call. returns: whether there was one.
  bool register_all() {
    const std::vector<std::uint64_t> all = std::exchange(waiting_, {});
    for (const std::uint64_t route : all) on_.broker_->register_link(route, peer, on_.now);
    return !all.empty();
  }

  route_peer peer{.id = "PEER", .name = "peer"};
  bool has_room = true;  ///< for events
  std::vector<std::uint64_t> opened;
  std::vector<std::string> infos;
  std::vector<std::string> connects;
  std::vector<std::pair<std::uint64_t, std::string>> closed;
  std::vector<std::pair<std::uint64_t, std::string>> failed;

 private:
  world& on_;
  std::vector<std::uint64_t> waiting_;  ///< have sent INFO
};

/// The transport's end of a new route, which a peer has dialled.
inline wire& accept_route(world& at) {
  at.wires.push_back(std::make_unique<wire>(at.memory, at.input_memory));
  wire& made = *at.wires.back();
  stream::handler* const session =
      at.broker_->link_acceptor(protocol::link_kind::route).on_accepted(made, at.now);
  if (session != nullptr)
    made.set_handler(*session);
  else
    made.ended = true;
  return made;
}

/// One worker and a peer that the test plays, byte by byte.
class route : public testing::Test {
 protected:
  explicit route(const world_options& given = {}) : around(given), control(around) {
    around.broker_->set_link_info(protocol::link_kind::route, R"({"server_id":"US"})", around.now);
  }
  /// A peer that is registered; everything so far is taken.
  client join(bool takes_headers = true) {
    control.peer.has_headers = takes_headers;
    client peer{around, accept_route(around)};
    peer.send("INFO {\"server_id\":\"PEER\"}\r\n");
    control.register_all();
    around.settle();
    static_cast<void>(peer.take());
    return peer;
  }
  world around;
  registrar control;
};

}  // namespace wirebird::broker

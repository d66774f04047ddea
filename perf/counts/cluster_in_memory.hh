// Nodes of several workers in memory, with a route between every two of them. One thread runs all
// workers in turn.
#pragma once

#include "dataplane/broker/types/auth_client.hh"
#include "dataplane/crossing/mesh.hh"
#include "perf/counts/broker_in_memory.hh"

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Takes the decisions of the control plane for one worker: it accepts every login as the same
/// user, and registers every route.
class lenient_control final : public auth_client, public route_sink {
 public:
  explicit lenient_control(std::shared_ptr<const auth::user> user) : user_(std::move(user)) {}

  bool ask(auth::login_question& question) noexcept override {
    auth::login_answer& answer = answers_.emplace_back();
    answer.client = question.client;
    answer.attempt = question.attempt;
    answer.generation = 1;
    answer.outcome = auth::verdict::accepted;
    answer.user = user_;
    return true;
  }
  std::optional<auth::login_answer> next_answer() noexcept override {
    if (answers_.empty()) return std::nullopt;
    auth::login_answer next = std::move(answers_.front());
    answers_.pop_front();
    return next;
  }

  bool on_route_opened(const route_identity&) noexcept override { return true; }
  bool on_route_info(const route_identity& route, std::string_view) noexcept override {
    greeted_ = route.id;
    return true;
  }
  bool on_route_connect(const route_identity&, std::string_view) noexcept override { return true; }
  void on_route_closed(const route_identity&, std::string_view) noexcept override {}
  void on_dial_failed(std::uint64_t, std::string_view) noexcept override {}

  /// Registers the connection that greeted last. returns: its id.
  std::uint64_t register_last(worker& on, std::uint64_t data_of) const {
    on.core().register_link(greeted_, {.id = "peer", .name = "peer", .data_of = data_of}, on.now());
    return greeted_;
  }

 private:
  std::shared_ptr<const auth::user> user_;
  std::deque<auth::login_answer> answers_;
  std::uint64_t greeted_ = 0;
};

/// Gives the work of each worker a stack frame of its own name, by which a profile can split it.
template <std::size_t Index>
[[gnu::noinline]] void as_worker(const std::function<void()>& work) {
  work();
  asm volatile("" : : "r"(Index));  // prevents a tail call, and the merging of equal functions
}

inline constexpr auto worker_frames = []<std::size_t... Index>(std::index_sequence<Index...>) {
  return std::array{&as_worker<Index>...};
}(std::make_index_sequence<64>());

class cluster_in_memory {
 public:
  /// The peer's end of a connection.
  struct socket {
    worker* host = nullptr;
    std::size_t number = 0;
    std::size_t index = 0;  ///< of the host among all workers

    void send(std::string_view text) const {
      if (!text.empty()) worker_frames[index]([&] { host->hear(number, text); });
    }
    void receive(std::string& into) const { host->wire_of(number).move_output_to(into); }
  };

  /// `user`: of all clients, if the rules require a login.
  cluster_in_memory(std::size_t nodes, std::size_t workers, const options& rules,
                    const std::shared_ptr<const auth::user>& user)
      : workers_per_node_(workers), accepted_(nodes) {
    for (std::size_t node = 0; node < nodes; ++node) {
      crossing::mesh& lanes = lanes_.emplace_back(workers);
      for (std::size_t i = 0; i < workers; ++i) {
        worker& added = workers_.emplace_back(0, lanes.peers_of(i), rules);
        lenient_control& control = controls_.emplace_back(user);
        added.core().judge_logins_at(control);
        if (nodes == 1) continue;
        added.core().report_links_to(protocol::link_kind::route, control);
        added.core().set_link_info(protocol::link_kind::route,
                                   R"({"server_id":"N)" + std::to_string(node) + "\"}",
                                   added.now());
      }
      for (std::size_t other = 0; other < node; ++other)
        add_route(node, other, rules.route.connections_max);
    }
  }

  [[nodiscard]] socket connect(std::size_t node) {
    const socket made = open(node);
    accept(made, made.host->core());
    return made;
  }

  /// Runs one iteration of every worker, and carries the output of routes to their peers.
  void iterate() {
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      worker_frames[i]([&] {
        workers_[i].offer_resumed();
        workers_[i].iterate();
      });
    }
    for (const auto& [from, to] : pipes_) {
      carried_.clear();
      from.receive(carried_);
      to.send(carried_);
    }
  }

 private:
  /// Workers take connections in turn, as they do on kernel sockets.
  socket open(std::size_t node) {
    const std::size_t index = node * workers_per_node_ + accepted_[node]++ % workers_per_node_;
    return {&workers_[index], workers_[index].add_recording_wire(), index};
  }
  static void accept(const socket& end, stream::acceptor& listener) {
    wire& connection = end.host->wire_of(end.number);
    connection.set_handler(*listener.on_accepted(connection, end.host->now()));
  }
  /// The ids of one connection at the dialling end and at the accepting end.
  using connection_ids = std::pair<std::uint64_t, std::uint64_t>;

  void add_route(std::size_t from, std::size_t to, unsigned connections) {
    const connection_ids route = add_connection(from, to, {});
    for (unsigned i = 1; i < connections; ++i) add_connection(from, to, route);
  }
  connection_ids add_connection(std::size_t from, std::size_t to, connection_ids route) {
    const socket dials = open(from);
    const socket accepts = open(to);
    const std::uint64_t dial = pipes_.size() + 1;
    wire& connection = dials.host->wire_of(dials.number);
    stream::dial_user& host =
        dials.host->core().expect_dial(protocol::link_kind::route, dial, "{}", "");
    connection.set_handler(*host.on_dialled(dial, connection, dials.host->now()));
    accept(accepts, accepts.host->core().link_acceptor(protocol::link_kind::route));
    pipes_.emplace_back(dials, accepts);
    pipes_.emplace_back(accepts, dials);
    for (int i = 0; i < 16; ++i) iterate();
    return {controls_[dials.index].register_last(*dials.host, route.first),
            controls_[accepts.index].register_last(*accepts.host, route.second)};
  }

  std::size_t workers_per_node_;
  std::vector<std::size_t> accepted_;  ///< by node
  std::deque<crossing::mesh> lanes_;
  std::deque<lenient_control> controls_;
  std::deque<worker> workers_;
  std::vector<std::pair<socket, socket>> pipes_;
  std::string carried_;
};

}  // namespace wirebird::broker

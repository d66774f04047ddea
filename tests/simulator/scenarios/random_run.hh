#pragma once

#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/simulation.hh"

namespace wirebird::simulator {

/// The scenario of one seed: a random topology, random traffic and random faults.
class random_run {
 public:
  explicit random_run(std::uint64_t seed) : sim(seed) {}
  void play();

  simulation sim;
  unsigned first_node_workers = 0;  ///< 0: a random number, as for the other nodes
  std::uint64_t messages_on_data_connections = 0;

 private:
  /// Each level adds to the one before it.
  enum class turmoil : std::uint8_t { delays, changing_interest, leaving_clients, broken_links };

  [[nodiscard]] unsigned below(std::size_t bound) {
    return static_cast<unsigned>(sim.choices().below(bound));
  }
  [[nodiscard]] bool one_in(unsigned count) { return below(count) == 0; }
  [[nodiscard]] auto& any_of(auto& list) { return list[below(list.size())]; }

  // random_topology.cc
  void start_nodes();
  [[nodiscard]] node_options any_node(unsigned workers_max);

  // random_run.cc
  [[nodiscard]] std::size_t any_running_node();
  [[nodiscard]] std::string any_subject(bool may_be_wild);
  nats_client& connect(std::size_t node);
  void add_clients();
  void play_period(turmoil, int actions);
  void send_something();
  void delay_something();
  void change_interest();
  void replace_client();
  void break_something();
  void play_back_pressure();
  void expect_no_interest();

  std::vector<nats_client*> clients_;
  std::vector<mqtt_client*> devices_;
  std::vector<subscription*> changing_;
  unsigned reloads_ = 0;
  bool has_mqtt_ = false;
  bool has_replaced_node_ = false;
};

}  // namespace wirebird::simulator

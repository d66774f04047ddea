#pragma once

#include "tests/simulator/checker/checker.hh"
#include "tests/simulator/clients/nats_client.hh"
#include "tests/simulator/network/ethernet.hh"
#include "tests/simulator/nodes/node.hh"

namespace wirebird::simulator {

/// Nodes and their clients on one Ethernet, in virtual time. The seed decides everything that the
/// scenario leaves open. README.md has an example.
class simulation {
 public:
  /// Starts the nodes and waits for their links.
  explicit simulation(std::uint64_t seed_value, const std::vector<node_options>& = {},
                      account_options = {}, const machine_options& first_machine = {});
  /// Drops the scenario's callbacks, settles, stops the nodes and checks for leftovers.
  ~simulation();
  simulation(const simulation&) = delete;
  simulation& operator=(const simulation&) = delete;

  node& add_node(const node_options&);
  [[nodiscard]] node& operator[](std::size_t number) const { return *nodes.at(number); }
  /// Adds a machine for clients. Machine 0 exists from the start. returns: its number.
  std::size_t add_machine(const wire_options& = {}, std::uint32_t connections_max = 1024,
                          std::uint32_t receive_buffer_bytes = 256 * 1024);
  nats_client& connect(std::size_t node_number, const client_options& = {});
  /// Connects a client of another protocol.
  template <typename Client, typename... Arguments>
  Client& connect_as(std::size_t node_number, const client_options& options, Arguments&&... more) {
    clients.push_back(std::make_unique<Client>(*this, (*this)[node_number], options,
                                               std::forward<Arguments>(more)...));
    return static_cast<Client&>(*clients.back());
  }
  /// Creates an object that lives as long as the simulation runs.
  template <typename Part, typename... Arguments>
  Part& keep(Arguments&&... arguments) {
    const auto made = std::make_shared<Part>(std::forward<Arguments>(arguments)...);
    parts_.push_back(made);
    return *made;
  }
  /// Cuts the next connection between nodes that carries data. The seed decides which ends get a
  /// reset, and which have to wait for a timeout.
  void cut_link();

  [[nodiscard]] instant now() const { return time.now(); }
  [[nodiscard]] random& choices() { return time.choices; }
  void run(duration length) { time.run_until(now() + length); }
  /// returns: the time until the condition held. Reaching the limit violates the rule "progress".
  duration run_until(const std::function<bool()>& condition, duration limit = 2min);
  /// Ends a period. It cancels `script`, ends the wire's faults, lets stopped clients read, and
  /// waits until links are up and traffic has ended. Then the checker accounts for each message.
  void settle();
  /// A scenario's own check, which expected_failures.cc can name.
  void expect(bool holds, const std::string& rule_name, const std::string& description = "");

  /// Whether all routes, gateways and leaf connections are up, and no broken one is left.
  [[nodiscard]] bool has_all_links() const;
  [[nodiscard]] bool has_all_data_connections() const;
  /// returns: the sum of node::count() over all nodes.
  [[nodiscard]] std::uint64_t count(std::string_view name) const;
  [[nodiscard]] std::vector<node*> running_nodes() const;
  [[nodiscard]] host& machine(std::size_t number) const { return *machines_.at(number); }
  [[nodiscard]] std::uint16_t next_port();

  const std::uint64_t seed;
  account_options accounts;  ///< a change takes effect with node::reload()
  timeline time;
  ethernet network{time};
  agenda script{time};     ///< for the scenario's actions
  agenda responses{time};  ///< for delayed actions of clients, which settle() does not cancel
  history record{time, accounts};
  checker checks{*this};
  std::vector<std::unique_ptr<client>> clients;
  std::vector<std::unique_ptr<node>> nodes;  ///< with those that have stopped
  /// The longest silence before a missing message counts as lost.
  duration delivery_stall_max = 5s;

 private:
  /// returns: false if the condition is still false when nothing has happened for `stall_max`.
  bool run_while_active(const std::function<bool()>& condition, duration stall_max);
  void wait_for_silence();
  [[nodiscard]] std::uint64_t activity() const;
  [[nodiscard]] std::string find_obstacle() const;

  std::vector<std::shared_ptr<void>> parts_;
  std::vector<std::unique_ptr<host>> machines_;
  std::uint32_t ports_ = 0;
};

}  // namespace wirebird::simulator

#pragma once

#include "tests/simulator/simulation.hh"
#include "tests/simulator/storage/jetstream.hh"

namespace wirebird::simulator {

enum class storage_fault : std::uint8_t { none, lost_request, lost_response, unavailable };

/// A scripted peer that plays a standalone storage engine, with a link for each account. Create it
/// by `sim.keep<storage_engine>(sim, node)`, for a node with `has_engine`.
class storage_engine {
 public:
  storage_engine(simulation&, std::size_t node_number);

  /// Resets the links, and dials that node after the pause. What is stored survives.
  void restart(duration pause, std::size_t node_number);
  /// returns: whether the server has closed a link. Unlike nats-server, this class does not dial
  /// again by itself.
  [[nodiscard]] bool has_lost_link() const;
  /// returns: the consumers of all streams.
  [[nodiscard]] std::size_t consumers() const;

  duration delay{};        ///< of each request
  duration write_delay{};  ///< added for publishes and acknowledgements, so API calls overtake them
  /// Decides what happens to a request. It is dropped with the scenario's other callbacks.
  std::function<storage_fault(const engine_message&)> fault;
  std::map<std::string, jetstream> accounts;  ///< `$G` if the simulation has none

 private:
  class link;
  void dial(std::size_t node_number);

  simulation& world_;
  std::size_t machine_;
  std::vector<client*> links_;
};

}  // namespace wirebird::simulator

#pragma once

#include "tests/simulator/fuzzer/server_view.hh"
#include "tests/simulator/fuzzer/setup.hh"
#include "tests/simulator/simulation.hh"

#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace wirebird::simulator::fuzzer {

/// Checks that the servers deliver as if they had just started with their present configuration and
/// subscriptions. A new client on each node and in each account publishes probes, and makes a
/// request. What must arrive follows from the permissions, imports and mappings alone, so no event
/// of the input excuses anything.
///
/// requires: the simulation has settled, and all nodes have the present configuration.
class audit {
 public:
  audit(simulation& world, const setup& of_input) : world_(world), setup_(of_input) {}

  /// Publishes the probes, and lets the simulation settle.
  void publish();
  /// Each unrecorded message that a subscription receives.
  void on_unrecorded(const subscription&, std::string_view subject, std::string_view payload);
  /// Whether a limit or a slow-consumer policy has refused or dropped anything since publish().
  [[nodiscard]] bool has_met_a_limit() const;
  /// Fails the rule "audit" if a probe has not arrived exactly where it must.
  void verify() const;
  /// returns: the clients that publish() has connected.
  [[nodiscard]] const std::vector<nats_client*>& publishers() const { return publishers_; }

 private:
  struct probe {
    const client* publisher = nullptr;
    std::string subject;
  };
  /// The number of a probe, and the subject with which a subscription has received it.
  using receipt = std::tuple<std::size_t, const subscription*, std::string>;

  [[nodiscard]] std::vector<std::string> subjects_in(const std::string& account) const;
  [[nodiscard]] std::uint64_t limits_met() const;
  /// returns: the probe after its mapping, and its imported copies.
  [[nodiscard]] std::vector<arrival> arrivals_of(const probe&) const;
  [[nodiscard]] bool is_entitled(const subscription&, const arrival&) const;
  [[nodiscard]] bool may_end_search(const probe&, std::string_view queue) const;
  /// Removes the probe's receipts from `unexplained`. returns: a violation, or an empty text.
  [[nodiscard]] std::string verify_probe(std::size_t number,
                                         std::map<receipt, unsigned>& unexplained) const;
  [[nodiscard]] bool has_reached_unrecorded_filter(const message&) const;
  [[nodiscard]] std::string verify_request(const message&) const;

  simulation& world_;
  const setup& setup_;
  std::vector<const subscription*> live_;
  std::vector<nats_client*> publishers_;
  std::vector<probe> probes_;
  std::vector<const message*> requests_;
  std::map<receipt, unsigned> received_;
  std::uint64_t limits_met_before_ = 0;
};

}  // namespace wirebird::simulator::fuzzer

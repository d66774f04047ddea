#pragma once

#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/fuzzer/audit.hh"
#include "tests/simulator/fuzzer/close_causes.hh"
#include "tests/simulator/fuzzer/modelled_heap.hh"
#include "tests/simulator/fuzzer/setup.hh"
#include "tests/simulator/fuzzer/waivers.hh"
#include "tests/simulator/simulation.hh"

namespace wirebird::simulator {
class storage_engine;
}

namespace wirebird::simulator::fuzzer {

/// Plays one input. A violated rule is reported as a failure of GoogleTest.
/// returns: the rules for which an event of the input has opened a waiver.
std::set<std::string> play(std::span<const std::uint8_t> input);

/// The simulation of one input. Each operation reads its arguments from one record. Operations take
/// no time unless their record adds a pause, so several of them often arrive in one read.
class fuzzed_run {
 public:
  explicit fuzzed_run(std::span<const std::uint64_t> records);

  void perform(std::uint64_t record);
  /// Lets the traffic end, audits the delivery, closes all clients, stops the nodes, and checks
  /// each of these steps.
  void finish();
  /// Prints the servers' counters if a rule has been violated.
  void explain_failure() const;
  [[nodiscard]] const std::set<std::string>& waived_rules() const {
    return waivers_.waived_rules();
  }

 private:
  struct operation {
    const char* name;
    unsigned weight;
    feature needs;
    void (fuzzed_run::*perform)(choices&);
  };
  using gauges = std::map<std::string, std::uint64_t>;
  static constexpr unsigned client_slots = 8;
  static constexpr unsigned device_slots = 3;
  static constexpr std::size_t clients_max = 50;  ///< that one input connects
  /// A subject of ordinary messages that some requests also name as their reply subject.
  static constexpr const char* busy_reply_subject = "a.x";

  [[nodiscard]] bool has(feature one) const { return setup_.has(one); }

  // fuzzed_run.cc
  [[nodiscard]] static std::span<const operation> operations();
  void choose_rules();
  /// Does what an operator would do before the audit: frees the heap and completes a reload.
  void end_shortages();
  /// Waits until the links have got the interest again that they had refused.
  void wait_for_recovery();
  /// returns: false if a limit or a policy has interfered, or if a full arena has cost a client its
  /// connection. The audit then has to be repeated without them.
  bool run_audit();
  /// Ends early if the workers have used up the input's iterations.
  void pass_time(duration);
  /// returns: false if the input has used up its bytes or messages.
  [[nodiscard]] bool may_send(std::size_t bytes);
  /// returns: a node that accepts clients, if there is one.
  [[nodiscard]] std::size_t node_for(unsigned slot) const;
  [[nodiscard]] client_options options_for(unsigned slot, std::size_t node) const;
  void adopt(client&, unsigned user);
  /// Waits until no gauge is above its highest value, which is 0 by default.
  void expect_gauges(gauges highest, bool has_interest, const std::string& event);

  // nats_operations.cc
  /// returns: the client in a slot, which connects first if necessary.
  nats_client& any_client(choices&);
  nats_client& open_client(std::size_t node, unsigned user, const client_options&);
  void check_permission(const subscription&, std::string_view subject);
  void on_unrecorded(nats_client&, subscription&, std::string_view subject, std::string_view reply,
                     std::string_view payload);
  [[nodiscard]] std::size_t any_size(choices&) const;
  [[nodiscard]] std::string any_queue(choices&, const client&) const;
  void send_message(nats_client&, message, bool is_request);
  void connect(choices&);
  void subscribe(choices&);
  void subscribe_many(choices&);
  void connect_many(choices&);
  void unsubscribe(choices&);
  void set_maximum(choices&);
  void publish(choices&);
  void request(choices&);
  void ping(choices&);
  void change_reading(choices&);
  void leave(choices&);

  // special_operations.cc
  void publish_special(choices&);
  void publish_many_subjects(choices&);
  void publish_in_parts(choices&);
  void call_jetstream(choices&);
  void send_other_verb(choices&);
  void send_bad_input(choices&);

  // mqtt_operations.cc
  mqtt_client& any_device(choices&);
  void open_device(unsigned slot, choices&);
  void mqtt_connect(choices&);
  void mqtt_subscribe(choices&);
  void mqtt_publish(choices&);
  void mqtt_misbehave(choices&);

  // server_operations.cc
  void reload_nodes(const std::function<bool(const node&)>& is_chosen);
  [[nodiscard]] node& any_node(choices&) const;
  void pause(choices&);
  void settle(choices&);
  void reload(choices&);
  void stop_node(choices&);
  void inject_fault(choices&);
  void fill_heap(choices&);
  void monitor(choices&);
  [[nodiscard]] std::uint64_t iterations() const;
  /// `has_interest`: with the gauges that the subscriptions of other servers raise.
  [[nodiscard]] gauges read_gauges(bool has_interest) const;

  setup setup_;
  modelled_heap heap_;
  simulation sim_;
  waivers waivers_{sim_, setup_};
  close_causes closes_{sim_, setup_};
  std::optional<audit> audit_;  ///< while it runs
  storage_engine* engine_ = nullptr;
  std::vector<client*> all_clients_;  ///< without the links of the engine
  std::array<nats_client*, client_slots> clients_{};
  std::array<mqtt_client*, device_slots> devices_{};
  gauges gauges_at_start_;
  std::size_t sent_bytes_ = 0;
  std::size_t sent_messages_ = 0;
  unsigned reloads_ = 0;
};

/// returns: PUB or HPUB with its payload, for a message that the history does not record.
[[nodiscard]] std::string publish_text(const std::string& subject, const std::string& reply,
                                       const std::string& headers, const std::string& payload);

}  // namespace wirebird::simulator::fuzzer

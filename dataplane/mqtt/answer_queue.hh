#pragma once

#include "dataplane/mqtt/packet_reader.hh"

namespace wirebird::mqtt {

/// Publishes are stored concurrently, but all packets except an overdue PINGREQ are answered in
/// their order. Each step runs once JetStream has confirmed its packet and all earlier ones.
class answer_queue : client_part {
 public:
  static constexpr std::size_t steps_max = 256;

  using client_part::client_part;

  [[nodiscard]] bool empty() const noexcept { return steps_.empty(); }
  [[nodiscard]] bool is_full() const noexcept { return steps_.size() >= steps_max; }
  /// run() has to follow.
  void add(continuation next) { steps_.push_back({std::move(next)}); }
  /// returns: the handler for a request that the last step waits for. Messages that are not
  /// acknowledged share a step, so their number does not stop the reading.
  [[nodiscard]] response_handler await(bool is_acknowledged);
  void run();
  /// Closes the gate, and goes on when all earlier packets are answered.
  void run_alone(continuation);
  /// The answers to later packets wait until end_answer().
  void begin_answer(gate);
  void end_answer();
  void on_ping_read(bool is_deferred);
  /// PINGRESP follows the answers to earlier packets, unless JetStream is slow.
  void answer_ping();

 private:
  struct step {
    continuation next;
    unsigned requests = 0;
    bool has_failed = false;  ///< only its first failure is logged
  };

  void answer_pings_up_to(std::uint32_t number);
  void watch_pings();

  std::list<step> steps_;
  std::uint32_t pings_read_ = 0;  ///< this and the next two may wrap
  std::uint32_t pings_processed_ = 0;
  std::uint32_t pings_answered_ = 0;
  bool watches_pings_ = false;
};

}  // namespace wirebird::mqtt

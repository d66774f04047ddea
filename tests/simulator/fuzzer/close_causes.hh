#pragma once

#include "tests/simulator/fuzzer/setup.hh"
#include "tests/simulator/simulation.hh"

#include <cstddef>
#include <set>
#include <span>
#include <string_view>

namespace wirebird::simulator::fuzzer {

/// A close by the server is a failure unless the input explains its reason: the client has frozen
/// or broken the protocol, or the input has set a limit or injected a fault.
class close_causes {
 public:
  /// Both arguments outlive this.
  close_causes(simulation& world, const setup& of_input) : world_(world), setup_(of_input) {}

  /// The client has sent something that the server may refuse.
  void on_bad_input(const client& from) { misbehaving_.insert(&from); }
  /// The client answers no PING, and may never finish its message.
  void on_silent(const client& one) { silent_.insert(&one); }
  /// `sent_bytes`: the payloads of all clients together.
  void verify(std::span<client* const> clients, std::size_t sent_bytes) const;

 private:
  /// `may_fill_arena`: the copies of the input's messages may exceed the memory for output.
  [[nodiscard]] bool explains(const client&, std::string_view reason, bool may_fill_arena) const;

  simulation& world_;
  const setup& setup_;
  std::set<const client*> misbehaving_;
  std::set<const client*> silent_;
};

}  // namespace wirebird::simulator::fuzzer

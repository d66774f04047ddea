#pragma once

#include "control/config/rows/reading.hh"

#include <string>
#include <string_view>
#include <vector>

/// Refuses combinations of options that would admit a peer by accident. The reader of a single
/// option refuses what it can see by itself.
namespace wirebird::config {

/// requires: all options are read and settled, without an error.
void refuse_unsafe_combinations(reading&);

/// A port that hands the messages of clients to any peer, although clients need a login.
struct open_port {
  std::string_view block;
  std::string refusal;
};
/// These stop a start. A reload that adds the first login is better than none, so it may go on.
[[nodiscard]] std::vector<open_port> open_ports(const options&);
/// Whether the listener of this block admits any peer from another machine.
[[nodiscard]] bool admits_strangers(const options&, std::string_view block);

}  // namespace wirebird::config

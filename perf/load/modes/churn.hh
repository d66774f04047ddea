// A client that subscribes and unsubscribes at a fixed rate while others are measured. Its subjects
// get no messages. One thread.
#pragma once

#include "perf/load/messages/message_reader.hh"
#include "perf/load/options.hh"
#include "perf/load/run/tally.hh"
#include "perf/load/wire/connection.hh"

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::load {

class churn {
 public:
  // Connects. throws: start_error.
  explicit churn(const options& settings);

  // Sends the pairs of SUB and UNSUB that are due. returns: false when the connection is lost.
  [[nodiscard]] bool step(nanoseconds now);
  void add_to(tally& result) const;

 private:
  // Subscriptions that exist at once: each ends when so many later ones have begun.
  static constexpr std::uint64_t alive = 64;
  // A step that comes late sends no more than this, so that a pause causes no burst.
  static constexpr std::uint64_t pairs_per_step_max = 256;

  bool flush();
  bool read();

  connection link_;
  message_reader reader_;
  std::vector<char> scratch_;
  std::string output_;
  std::string subject_;
  bool is_among_ticks_;
  std::string fault_;
  double per_nanosecond_;
  nanoseconds start_;
  std::uint64_t next_ = 0;
};

}  // namespace wirebird::load

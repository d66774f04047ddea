#include "perf/load/run/tally.hh"

#include "perf/load/option_rules.hh"

#include <algorithm>
#include <utility>

namespace wirebird::load {

namespace {

std::string garbled_text(run_mode mode, std::uint64_t count) {
  // Scripts may match the text of the modes without JetStream.
  if ((bit(mode) & storing) == 0)
    return std::to_string(count) + " messages that were not sent like that";
  return std::to_string(count) + (count == 1 ? " message differs" : " messages differ") +
         " from what was sent";
}

}  // namespace

void tally::merge(const tally& other) {
  threads += other.threads;
  seconds = std::max(seconds, other.seconds);
  measured += other.measured;
  total += other.total;
  published_by_slowest = std::min(published_by_slowest, other.published_by_slowest);
  spread = std::max(spread, other.spread);
  if (other.churned) churned = other.churned;
  latency.merge(other.latency);
  lateness.merge(other.lateness);
  unsent += other.unsent;
  held_back_seconds = std::max(held_back_seconds, other.held_back_seconds);
  generator.busy = std::max(generator.busy, other.generator.busy);
  generator.starved = std::max(generator.starved, other.generator.starved);
  sequence += other.sequence;
  garbled += other.garbled;
  foreign += other.foreign;
  for (const std::string& why : other.broken)
    if (std::ranges::find(broken, why) == broken.end()) broken.push_back(why);
}

void add_connection_faults(const options& settings, const tally& sum, report& out) {
  if (sum.churned) out.add("churned_subscriptions", *sum.churned);
  out.add("foreign", sum.foreign);
  if (sum.foreign > 0) {
    const std::string text = std::to_string(sum.foreign) +
                             " messages came from another sender, probably another copy of this "
                             "tool with the subject " +
                             settings.subject + "; give each copy its own --subject";
    const auto overload = std::ranges::find_if(sum.broken, [](const std::string& why) {
      return why.find("Slow Consumer") != std::string::npos;
    });
    if (sum.garbled == 0 && overload != sum.broken.end())
      throw start_error(text + ". Under both loads, the run ended early (" + *overload + ")");
    out.warn(flaw::foreign_messages, text);
  }
  for (const std::string& why : sum.broken) out.fault(why);
}

void add_message_faults(const options& settings, tally& sum, report& out) {
  const sequence_faults& found = sum.sequence;
  // A message whose stamp the server has changed looks foreign, but leaves a gap as well.
  if (sum.broken.empty() && sum.foreign <= found.lost) sum.garbled += std::exchange(sum.foreign, 0);
  add_connection_faults(settings, sum, out);
  out.add("lost", found.lost);
  out.add("duplicated", found.duplicated);
  out.add("reordered", found.reordered);
  out.add("garbled", sum.garbled);
  if (found.lost > 0) out.fault(std::to_string(found.lost) + " messages lost");
  if (found.duplicated > 0) out.fault(std::to_string(found.duplicated) + " messages duplicated");
  if (found.reordered > 0) out.fault(std::to_string(found.reordered) + " messages out of order");
  if (sum.garbled > 0) out.fault(garbled_text(settings.mode, sum.garbled));
}

}  // namespace wirebird::load

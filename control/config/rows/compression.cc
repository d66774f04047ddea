#include "control/config/rows/compression.hh"

#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::config {

namespace {

using protocol::compression_mode;

void read_compression_mode(reading& to, const value& written, compression_mode when_true,
                           compression_mode& into) {
  if (const auto* const truth = written.as<bool>()) {
    into = *truth ? when_true : compression_mode::off;
    return;
  }
  std::string name = to.text(written).value_or("");
  if (name.empty()) return;
  const std::string error = "unsupported compression mode " + quoted(name) +
                            ": write off, accept, s2_auto, s2_fast, s2_better or s2_best";
  std::ranges::replace(name, ' ', '_');
  const std::array<std::pair<std::string_view, compression_mode>, 8> spellings{
      {{"on enabled true", when_true},
       {"off disabled false", compression_mode::off},
       {"not_supported", compression_mode::not_supported},
       {"accept", compression_mode::accept},
       {"s2_auto auto", compression_mode::automatic},
       {"s2_fast fast", compression_mode::fast},
       {"s2_better better", compression_mode::better},
       {"s2_best best", compression_mode::best}}};
  const auto* const found = std::ranges::find_if(
      spellings, [&name](const auto& each) { return is_named(each.first, name); });
  if (found == spellings.end()) return to.error(written.where, error);
  into = found->second;
}

void read_rtt_thresholds(reading& to, const entry& one, protocol::compression_settings& into) {
  const auto* const list = one.content.as<array>();
  if (list == nullptr) return to.error(one.content.where, one.key + " must be a list of durations");
  if (list->empty()) return;
  into.thresholds = {};
  duration longest{};
  for (std::size_t i = 0; i < list->size(); ++i) {
    const value& each = (*list)[i];
    const std::optional<duration> length = to.length({one.key, each});
    if (!length) return;
    if (*length <= duration::zero()) continue;
    if (i >= into.thresholds.size())
      return to.error(each.where, "s2_auto should have no more than 4 RTT thresholds");
    if (*length < longest)
      return to.error(each.where, "RTT thresholds should be in ascending order");
    into.thresholds[i] = longest = *length;
  }
  if (longest == duration::zero())
    to.error(one.content.where, "s2_auto requires at least one RTT threshold above zero");
}

}  // namespace

void read_compression(reading& to, const entry& one, compression_mode when_true,
                      protocol::compression_settings& into) {
  const std::size_t first_error = to.errors.size();
  protocol::compression_settings made{into.mode};
  const entry* thresholds = nullptr;
  if (const map* const fields = one.content.as<map>()) {
    for (const entry& each : *fields) {
      if (is_named("mode", each.key))
        read_compression_mode(to, each.content, when_true, made.mode);
      else if (is_named("rtt_thresholds thresholds rtts rtt", each.key))
        thresholds = &each;
      else
        to.unknown(each);
    }
  } else {
    read_compression_mode(to, one.content, when_true, made.mode);
  }
  if (thresholds != nullptr && made.mode == compression_mode::automatic)
    read_rtt_thresholds(to, *thresholds, made);
  else if (thresholds != nullptr)
    to.without_effect(*thresholds, "the mode of compression is not s2_auto");
  if (to.errors.size() == first_error) into = made;
  excuse_errors_from(to, first_error);
}

value compression_value(const protocol::compression_settings& settings) {
  value mode = *as_value(std::string(compression_name(settings.mode)));
  if (settings.mode != compression_mode::automatic) return mode;
  array thresholds;
  for (std::size_t i = 0; i < settings.threshold_count(); ++i)
    thresholds.push_back(*as_value(settings.thresholds[i]));
  return {map{{"mode", std::move(mode)}, {"rtt_thresholds", {std::move(thresholds), {}, false}}},
          {},
          false};
}

}  // namespace wirebird::config

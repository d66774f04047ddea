#include "control/config/rows/compression.hh"

#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::config {

struct compression_draft {
  protocol::compression_settings settings;
  protocol::compression_mode when_true{};
  const entry* thresholds = nullptr;
};

namespace {

using protocol::compression_mode;

void read_compression_mode(reading& to, const entry& one, compression_draft& draft) {
  compression_mode& into = draft.settings.mode;
  if (const auto* const truth = one.content.as<bool>()) {
    into = *truth ? draft.when_true : compression_mode::off;
    return;
  }
  std::string name = to.text(one.content).value_or("");
  if (name.empty()) return;
  const std::string error = "unsupported compression mode " + quoted(name) +
                            ": write off, accept, s2_auto, s2_fast, s2_better or s2_best";
  std::ranges::replace(name, ' ', '_');
  const std::array<std::pair<std::string_view, compression_mode>, 8> spellings{
      {{"on enabled true", draft.when_true},
       {"off disabled false", compression_mode::off},
       {"not_supported", compression_mode::not_supported},
       {"accept", compression_mode::accept},
       {"s2_auto auto", compression_mode::automatic},
       {"s2_fast fast", compression_mode::fast},
       {"s2_better better", compression_mode::better},
       {"s2_best best", compression_mode::best}}};
  const auto* const found = std::ranges::find_if(
      spellings, [&name](const auto& each) { return is_named(each.first, name); });
  if (found == spellings.end()) return to.error(one.content.where, error);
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

value compression_mode_value(const compression_draft& of) {
  return {std::string(compression_name(of.settings.mode))};
}

void keep_thresholds(reading&, const entry& one, compression_draft& into) {
  into.thresholds = &one;
}

value thresholds_value(const compression_draft& of) {
  array list;
  for (std::size_t i = 0; i < of.settings.threshold_count(); ++i)
    list.push_back(*as_value(of.settings.thresholds[i]));
  return {std::move(list)};
}

constexpr auto compression_rows = rows_for<compression_draft>({
    {"mode", custom<read_compression_mode, compression_mode_value>("text or boolean"),
     "off, accept, s2_fast, s2_better, s2_best or s2_auto"},
    {"rtt_thresholds thresholds rtts rtt",
     custom<keep_thresholds, thresholds_value>("list of durations"),
     "Round-trip times above which s2_auto compresses more (default: 10ms, 50ms, 100ms)"},
});

}  // namespace

constexpr block_of<compression_draft> compression_fields("Compression", compression_rows);

void read_compression(reading& to, const entry& one, compression_mode when_true,
                      protocol::compression_settings& into) {
  const std::size_t first_error = to.errors.size();
  compression_draft draft{{into.mode}, when_true};
  if (const map* const fields = one.content.as<map>())
    compression_fields.read(to, *fields, draft);
  else
    read_compression_mode(to, one, draft);
  if (draft.thresholds != nullptr && draft.settings.mode == compression_mode::automatic)
    read_rtt_thresholds(to, *draft.thresholds, draft.settings);
  else if (draft.thresholds != nullptr)
    to.without_effect(*draft.thresholds, "the mode of compression is not s2_auto");
  if (to.errors.size() == first_error) into = draft.settings;
}

value compression_value(const protocol::compression_settings& settings) {
  if (settings.mode != compression_mode::automatic) return compression_mode_value({settings});
  return compression_fields.print({settings});
}

}  // namespace wirebird::config

// Options of features that we lack. One that asks for such a feature is refused, since a start
// would promise the feature. Many files mention these options without asking for anything.
#include "control/config/rows/option.hh"

#include <algorithm>
#include <array>

namespace wirebird::config {

namespace {

/// A port of 0 or below asks for no profiling.
void read_profiling(reading& to, const entry& one) {
  const auto port = to.integer(one.content);
  if (port && *port > 0) to.unsupported(one);
}

void read_proxies(reading& to, const entry& one) {
  if (!one.content.is_variable && !is_nothing(one.content)) to.unsupported(one);
}

constexpr value_type missing(void (*read)(reading&, const entry&),
                             flag_kind flag = flag_kind::text) noexcept {
  return {"not supported", flag, read};
}

constexpr std::array profiling_rows{
    option{"prof_port", "profile", "port", missing(read_profiling, flag_kind::number), stateless,
           "Profiling HTTP port"},
};

constexpr std::array other_rows{
    option{"proxies", "", "", missing(read_proxies), stateless, "Proxies that sign connections"},
};

/// The log gives the help text of the row as the reason.
void read_without_effect(reading&, const entry&);
constexpr value_type any_value{"any", flag_kind::text, read_without_effect};

constexpr std::array rows_without_effect{
    option{"max_closed_clients", "", "", any_value, stateless,
           "/connz keeps up to 10,000 closed connections"},
    option{"no_fast_producer_stall", "", "", any_value, stateless,
           "Publishers are slowed down for a subscriber that lags; its messages are not dropped"},
    option{"write_timeout", "", "", any_value, stateless,
           "A client that exceeds write_deadline is always closed"},
    option{"trace_headers", "", "", any_value, stateless,
           "Headers are not traced on their own; trace logs whole messages"},
    option{"prof_block_rate", "", "", any_value, stateless, "There is no Go profiler"},
};

void read_without_effect(reading& to, const entry& one) {
  for (const option& row : rows_without_effect)
    if (is_named(row.names, one.key)) to.without_effect(one, row.help);
}

}  // namespace

bool is_nothing(const value& of) noexcept {
  if (const auto* truth = of.as<bool>()) return !*truth;
  if (const auto* number = of.as<std::int64_t>()) return *number == 0;
  if (const auto* text = of.as<std::string>()) return text->empty();
  if (const auto* list = of.as<array>()) return list->empty();
  const auto* fields = of.as<map>();
  return fields != nullptr && fields->empty();
}

void refuse_guard(reading& to, const entry& one) {
  const auto* truth = one.content.as<bool>();
  if (truth == nullptr || *truth) to.unsupported_guard(one);
}

void refuse_guard_unless_variable(reading& to, const entry& one) {
  if (!one.content.is_variable) refuse_guard(to, one);
}

missing_tables missing_rows() noexcept {
  return {profiling_rows, other_rows, rows_without_effect};
}

}  // namespace wirebird::config

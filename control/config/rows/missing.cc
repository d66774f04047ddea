// Options of features that we lack.
#include "control/config/rows/row.hh"

namespace wirebird::config {

namespace {

/// A port of 0 or below asks for no profiling.
void read_profiling(reading& to, const entry& one) {
  const auto port = to.integer(one.content);
  if (port && *port > 0) to.without_effect(one, "there is no Go profiler");
}

void read_block_rate(reading& to, const entry& one) {
  to.without_effect(one, "there is no Go profiler");
}

constexpr auto profiling_rows = rows_for<options>({
    {"prof_port", unprinted<read_profiling>("port; no effect", flag_kind::number),
     "Profiling HTTP port", with_flag("profile", "port")},
    {"prof_block_rate", unprinted<read_block_rate>("any; no effect"),
     "Sampling rate of Go's block profiler"},
});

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

constexpr option_table profiling_table{"Profiling Options", "", profiling_rows};

}  // namespace wirebird::config

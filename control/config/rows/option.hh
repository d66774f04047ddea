#pragma once

#include "control/config/flags/flag_kind.hh"
#include "control/config/reload.hh"
#include "control/config/rows/reading.hh"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace wirebird::config {

/// What an option takes, how it is read, and how it is printed.
struct value_type {
  std::string_view name;  ///< for the documentation, with its limits
  flag_kind flag;
  /// Stores the value in the struct of its block, or reports an error.
  void (*read)(reading&, const entry&, void* block);
  /// The value as a file has it, so that it can be read again. Nothing: it is not set. Null:
  /// another row prints what this one stores.
  std::optional<value> (*current)(const void* block) = nullptr;
};

/// What SIGHUP does with an option that has another value.
class reload_rule {
 public:
  enum class action : std::uint8_t {
    inherit,  ///< the rule of the enclosing block applies
    apply,    ///< the new value counts from now on
    refuse,   ///< the whole reload is refused
    judge,    ///< a function decides
    none,     ///< the option has no state of its own: another row has it, or only the start uses it
  };
  using judgement = void (*)(reload_plan&, const options& now, const options& next);

  constexpr reload_rule(action rule, std::string_view words, judgement function) noexcept
      : what_(rule), text_(words), by_(function) {}
  [[nodiscard]] constexpr action what() const noexcept { return what_; }
  /// `refuse`: nats-server's name of the option; empty: the name in a file. `apply`: the line for
  /// the log; empty: one with name and value. `judge`: what the documentation says.
  [[nodiscard]] constexpr std::string_view text() const noexcept { return text_; }
  [[nodiscard]] constexpr judgement by() const noexcept { return by_; }

 private:
  action what_;
  std::string_view text_;
  judgement by_;
};

inline constexpr reload_rule inherited{reload_rule::action::inherit, {}, nullptr};
inline constexpr reload_rule applied{reload_rule::action::apply, {}, nullptr};
/// `line`: what the log says instead, once for all options that have it.
constexpr reload_rule applied_as(std::string_view line) noexcept {
  return {reload_rule::action::apply, line, nullptr};
}
inline constexpr reload_rule refused{reload_rule::action::refuse, {}, nullptr};
inline constexpr reload_rule stateless{reload_rule::action::none, {}, nullptr};
constexpr reload_rule refused_as(std::string_view name) noexcept {
  return {reload_rule::action::refuse, name, nullptr};
}
/// `by` is null for a field that the function of the enclosing option compares.
constexpr reload_rule judged_by(reload_rule::judgement by, std::string_view text) noexcept {
  return {reload_rule::action::judge, text, by};
}

enum option_trait : std::uint8_t {
  omit_default = 1,  ///< `--effective` leaves out the default value and an empty list or block
  lenient = 2,  ///< an invalid value only causes a warning, because a release accepted any value
  unless_variable = 4,  ///< an entry that the file uses as a variable does not set the option
};

/// Whether an option means the same in both configurations, although it is printed differently.
using equivalence = bool (*)(const options& now, const options& next);

struct nested_block;

/// One option at any depth, without the type of the struct that it fills. See row.hh.
struct option {
  std::string_view names;  ///< in a file: lower case, separated by blanks; empty: only a flag
  value_type type;
  std::string_view help;
  std::string_view flags{};         ///< in the order of --help; empty: only in a file
  std::string_view argument{};      ///< what --help calls the value of the flag
  std::string_view default_text{};  ///< for the manual, if the member does not hold the default
  reload_rule reload = inherited;
  const nested_block* inner = nullptr;  ///< the fields of its value
  unsigned traits = 0;
  equivalence is_unchanged = nullptr;  ///< of a refused option; null: the printed values decide

  /// The name in messages and in `--effective`.
  [[nodiscard]] std::string_view name() const noexcept;
  void read(reading&, const entry&, void* block) const;
  /// `defaults`: a struct of the same type as `block`. returns: nothing if it is not printed.
  [[nodiscard]] std::optional<value> print(const void* block, const void* defaults) const;
  [[nodiscard]] std::string printed_default(const void* defaults) const;
};

/// The fields of a block that is the value of an option, or an element of that value.
struct nested_block {
  std::string_view title;  ///< of its section in the manual
  std::span<const option> rows;
  const void* (*defaults)();
  bool is_keyed;  ///< the value has such blocks under arbitrary keys, as `accounts` has
};

[[nodiscard]] const option* find_row(std::span<const option>, std::string_view name) noexcept;
[[nodiscard]] value print_fields(const nested_block&, const void* block);

/// Options under one heading of --help and of the documentation.
struct option_table {
  std::string_view title;
  std::string_view block;  ///< of a file, in which they stand; empty: outside every block
  std::span<const option> rows;
  reload_rule reload = inherited;  ///< of the rows that have no rule of their own
  std::string_view alias{};        ///< another name of the block
  /// Whether the block has an effect; null: always. While it has none, a reload refuses no change.
  bool (*is_used)(const options&) = nullptr;

  [[nodiscard]] reload_rule rule_of(const option& row) const noexcept {
    if (row.reload.what() != reload_rule::action::inherit) return row.reload;
    return row.type.current == nullptr ? stateless : reload;
  }
};

/// In the order of nats-server's --help, with ours between.
[[nodiscard]] std::span<const option_table> all_options() noexcept;

/// returns: the end of an error message that suggests the row which `key` probably misspells, or an
/// empty text.
[[nodiscard]] std::string spelling_hint(std::span<const option> rows, std::string_view key);

/// Reads every entry of a block by its row; complains of those without one, except variables.
void read_block(reading&, const map&, std::string_view block);

// The tables, one file each.
extern const option_table server_table, control_table, dataplane_table, limit_table, logging_table,
    jetstream_table, login_table, operator_table, tls_table, ocsp_table, cluster_table,
    gateway_table, leaf_table, discovery_table, services_table, websocket_table, unix_socket_table,
    profiling_table, command_table;

/// `false`, an empty text, an empty list or block, port 0.
[[nodiscard]] bool is_nothing(const value&) noexcept;
/// Refuses an option that may keep clients out, also where it is empty: it may have lost its
/// content.
void refuse_guard(reading&, const entry&);
/// Likewise, but an entry that the file uses as a variable is accepted.
void refuse_guard_unless_variable(reading&, const entry&);

}  // namespace wirebird::config

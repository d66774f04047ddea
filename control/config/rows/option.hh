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
  /// Stores the value or complains.
  void (*read)(reading&, const entry&);
  /// The value as a file has it, so that it can be read again. Nothing: it is not set. Null:
  /// another row prints what this one stores.
  std::optional<value> (*current)(const options&) = nullptr;
};

/// What SIGHUP does with an option that has another value. There is no default: each row says it.
class reload_rule {
 public:
  enum class action : std::uint8_t {
    apply,   ///< the new value counts from now on
    refuse,  ///< the whole reload is refused
    judge,   ///< a function decides
    none,    ///< the option has no state of its own: another row has it, or only the start uses it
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
constexpr reload_rule judged_by(reload_rule::judgement by, std::string_view text) noexcept {
  return {reload_rule::action::judge, text, by};
}

/// One option: everything that the program knows of it.
struct option {
  std::string_view names;  ///< in a file: lower case, separated by blanks; empty: only a flag
  std::string_view flags;  ///< on the command line, in the order of --help; empty: only in a file
  std::string_view value;  ///< what --help calls the value of the flag
  value_type type;
  reload_rule reload;
  std::string_view help;

  /// What complaints call it.
  [[nodiscard]] std::string_view name() const noexcept;
};

/// Options under one heading of --help and of the documentation.
struct option_table {
  std::string_view title;
  std::string_view block;  ///< of a file, in which they stand; empty: outside every block
  std::span<const option> rows;
  std::string_view alias{};  ///< another name of the block
};

/// In the order of nats-server's --help, with ours between.
[[nodiscard]] std::span<const option_table> all_options() noexcept;

/// Reads every entry of a block by its row; complains of those without one, except variables.
void read_block(reading&, const map&, std::string_view block);

// The tables, one file each.
[[nodiscard]] std::span<const option> server_rows() noexcept;
[[nodiscard]] std::span<const option> limit_rows() noexcept;
[[nodiscard]] std::span<const option> control_rows() noexcept;
[[nodiscard]] std::span<const option> dataplane_rows() noexcept;
[[nodiscard]] std::span<const option> logging_rows() noexcept;
[[nodiscard]] std::span<const option> login_rows() noexcept;
[[nodiscard]] std::span<const option> operator_rows() noexcept;
[[nodiscard]] std::span<const option> tls_rows() noexcept;
[[nodiscard]] std::span<const option> cluster_rows() noexcept;
[[nodiscard]] std::span<const option> discovery_rows() noexcept;
[[nodiscard]] std::span<const option> services_rows() noexcept;
[[nodiscard]] std::span<const option> profiling_rows() noexcept;
[[nodiscard]] std::span<const option> command_rows() noexcept;

/// `false`, an empty text, an empty list or block, port 0.
[[nodiscard]] bool is_nothing(const value&) noexcept;
/// Refuses an option that may keep clients out, also where it is empty: it may have lost its
/// content.
void refuse_guard(reading&, const entry&);
/// Likewise, but an entry that the file uses as a variable is accepted.
void refuse_guard_unless_variable(reading&, const entry&);

}  // namespace wirebird::config

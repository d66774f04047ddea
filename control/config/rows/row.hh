#pragma once

#include "control/config/rows/option.hh"

#include <array>
#include <concepts>
#include <type_traits>

/// The notation of rows; ../README.md has an example. The templates check that a row fits
/// its struct, and leave only two small functions for each row. All other code works on `option`.
namespace wirebird::config {

// A value as a file has it. Nothing: it is not set.
[[nodiscard]] std::optional<value> as_value(const std::string&);
[[nodiscard]] std::optional<value> as_value(const std::vector<std::string>&);
[[nodiscard]] std::optional<value> as_value(
    const std::vector<std::pair<std::string, std::string>>&);
[[nodiscard]] std::optional<value> as_value(bool);
[[nodiscard]] std::optional<value> as_value(duration);
[[nodiscard]] std::optional<value> as_value(const endpoint&);
[[nodiscard]] std::optional<value> as_value(const ip_address&);
[[nodiscard]] std::optional<value> as_value(const interface_address&);
template <std::integral Number>
[[nodiscard]] std::optional<value> as_value(Number number) {
  return value{static_cast<std::int64_t>(number)};
}
template <typename Value>
[[nodiscard]] std::optional<value> as_value(const std::optional<Value>& content) {
  return content ? as_value(*content) : std::nullopt;
}

/// The type of an option. The member pointers of `Path` lead to the field; without them, the field
/// is the whole struct. `Read` takes `(reading&, const entry&)`, and either returns the value or
/// also takes the field and, optionally, its default. `Print` is a function of the field, the
/// address of a `block_of`, or `true` for as_value(). It is applied to each element of an optional
/// or a list that it does not take as a whole.
template <auto Read, auto Print, auto... Path>
struct custom {
  constexpr explicit custom(std::string_view text, flag_kind kind = flag_kind::text) noexcept
      : name(text), flag(kind) {}

  std::string_view name;
  flag_kind flag;
};
template <auto Read, auto... Path>
using read_by = custom<Read, true, Path...>;
/// Another row prints what this one stores.
template <auto Read, auto... Path>
using unprinted = custom<Read, nullptr, Path...>;

template <auto Print, typename Field>
[[nodiscard]] std::optional<value> print_with(const Field& field) {
  if constexpr (std::same_as<decltype(Print), bool>) {
    return as_value(field);
  } else if constexpr (requires { Print(field); }) {
    return Print(field);
  } else if constexpr (requires { Print->print(field); }) {
    return Print->print(field);
  } else if constexpr (requires { *field; }) {
    return field ? print_with<Print>(*field) : std::nullopt;
  } else {
    array list;
    for (const auto& each : field) list.push_back(*print_with<Print>(each));
    return value{std::move(list)};
  }
}

template <typename Block>
[[nodiscard]] const void* defaults_of() {
  static const Block defaults{};
  return &defaults;
}

struct with_flag {
  constexpr explicit with_flag(std::string_view all, std::string_view takes = {}) noexcept
      : names(all), argument(takes) {}

  std::string_view names, argument;
};

struct defaults_to {
  constexpr explicit defaults_to(std::string_view words) noexcept : text(words) {}

  std::string_view text;
};

struct unchanged_if {
  constexpr explicit unchanged_if(equivalence function) noexcept : test(function) {}

  equivalence test;
};

/// Names, type and description, and then in any order: a reload rule, traits, `with_flag`,
/// `defaults_to`, `unchanged_if`, and the fields of the value if `Print` does not name them. Paths
/// begin at `Block` or at its member `Part`.
template <typename Block, auto... Part>
class typed_row {
 public:
  template <auto Read, auto Print, auto... Path, typename... Detail>
  constexpr typed_row(std::string_view names, custom<Read, Print, Path...> type,
                      std::string_view help, const Detail&... details) noexcept
      : erased{names, {type.name, type.flag, &read<Read, Path...>}, help} {
    if constexpr (!std::is_null_pointer_v<decltype(Print)>)
      erased.type.current = &print<Print, Path...>;
    if constexpr (requires { Print->rows; }) add(*Print);
    (add(details), ...);
  }

  option erased;

 private:
  constexpr void add(const reload_rule& rule) noexcept { erased.reload = rule; }
  constexpr void add(option_trait trait) noexcept { erased.traits |= trait; }
  constexpr void add(const defaults_to& given) noexcept { erased.default_text = given.text; }
  constexpr void add(const unchanged_if& given) noexcept { erased.is_unchanged = given.test; }
  constexpr void add(const nested_block& fields) noexcept { erased.inner = &fields; }
  constexpr void add(const with_flag& flag) noexcept {
    erased.flags = flag.names;
    erased.argument = flag.argument;
  }

  template <auto... Path>
  static auto& field_in(auto& block) noexcept {
    if constexpr (requires { (block.*....*Path); })
      return (block.*....*Path);
    else
      return ((block.*....*Part).*....*Path);
  }

  template <auto Read, auto... Path>
  static void read(reading& to, const entry& one, void* block) {
    [[maybe_unused]] auto& field = field_in<Path...>(*static_cast<Block*>(block));
    if constexpr (requires { Read(to, one, field, field); })
      Read(to, one, field, field_in<Path...>(*static_cast<const Block*>(defaults_of<Block>())));
    else if constexpr (requires { Read(to, one, field); })
      Read(to, one, field);
    else if constexpr (std::is_void_v<decltype(Read(to, one))>)
      Read(to, one);
    else
      field = Read(to, one);
  }

  template <auto Print, auto... Path>
  static std::optional<value> print(const void* block) {
    return print_with<Print>(field_in<Path...>(*static_cast<const Block*>(block)));
  }
};

template <typename Block, std::size_t Count>
struct row_list : std::array<option, Count> {};

/// `--effective` prints the rows in this order, each under its first name.
template <typename Block, auto... Part, std::size_t Count>
constexpr row_list<Block, Count> rows_for(
    const std::type_identity_t<typed_row<Block, Part...>> (&rows)[Count]) noexcept {
  row_list<Block, Count> list{};
  for (std::size_t i = 0; i < Count; ++i) list[i] = rows[i].erased;
  return list;
}

template <typename Block>
struct block_of : nested_block {
  template <std::size_t Count>
  constexpr block_of(std::string_view heading, const row_list<Block, Count>& list,
                     bool has_keys = false) noexcept
      : nested_block{heading, list, defaults_of<Block>, has_keys} {}

  /// returns: whether the block has a field of this name.
  bool read_field(reading& to, const entry& one, Block& into) const {
    const option* const row = find_row(rows, one.key);
    if (row != nullptr) row->read(to, one, &into);
    return row != nullptr;
  }
  void read(reading& to, std::span<const entry> fields, Block& into) const {
    for (const entry& one : fields)
      if (!read_field(to, one, into)) to.unknown(one, spelling_hint(rows, one.key));
  }
  /// For the block `name`, in which nats-server accepts any field. returns: a spelling hint for the
  /// error about a missing field, because the notes of an invalid file are not printed.
  [[nodiscard]] std::string read_leniently(reading& to, std::string_view name,
                                           std::span<const entry> fields, Block& into) const {
    std::string misspelt;
    for (const entry& one : fields) {
      if (read_field(to, one, into) || one.content.is_variable) continue;
      const std::string hint = spelling_hint(rows, one.key);
      to.note_unknown(name, one, hint);
      if (!hint.empty()) misspelt = "; unknown field " + quoted(one.key) + hint;
    }
    return misspelt;
  }
  [[nodiscard]] value print(const Block& from) const { return print_fields(*this, &from); }
};

}  // namespace wirebird::config

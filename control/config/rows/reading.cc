#include "control/config/rows/reading.hh"

#include "control/config/duration.hh"
#include "control/config/letters.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

bool is_same(std::string_view lowered, std::string_view name) noexcept {
  return std::ranges::equal(lowered, name, {}, {}, lower);
}

/// Text that was copied from a web page may have a space that does not separate.
std::string hint_about(const value& of) {
  const auto* const text = of.as<std::string>();
  const bool has_one = text != nullptr && text->find("\u00a0") != std::string::npos;
  return has_one ? ": the value contains a no-break space (U+00A0)" : "";
}

std::string_view key_at(const position&, const map&);

/// `key`: of the entry that contains `within`. The elements of a list have the key of the list.
std::string_view key_at(const position& where, const value& within, std::string_view key) {
  const position& own = within.where;
  if (own.file == where.file && own.line == where.line && own.column == where.column) return key;
  if (const map* const fields = within.as<map>()) return key_at(where, *fields);
  if (const array* const list = within.as<array>())
    for (const value& each : *list)
      if (const std::string_view found = key_at(where, each, key); !found.empty()) return found;
  return {};
}

/// returns: the key of the value at this position of the file; empty if there is none.
std::string_view key_at(const position& where, const map& fields) {
  for (const entry& each : fields)
    if (const std::string_view found = key_at(where, each.content, each.key); !found.empty())
      return found;
  return {};
}

const char* describe_type(const value& example) noexcept {
  if (example.as<bool>() != nullptr) return "true or false, without quotes";
  if (example.as<std::int64_t>() != nullptr) return "an integer, without quotes";
  if (example.as<array>() != nullptr) return "a list in [ ]";
  return example.as<map>() != nullptr ? "a block in { }" : "a string in quotes";
}

template <typename T>
const T* of_type(reading& to, const value& from) {
  const T* const found = from.as<T>();
  if (found == nullptr) to.wrong_type(from, {T{}});
  return found;
}

template <typename T>
std::optional<T> copy_of(const T* found) {
  return found == nullptr ? std::nullopt : std::optional<T>(*found);
}

/// If a key or credentials file is read as a configuration, its lines become the names of fields.
bool may_be_encoded_secret(std::string_view name) {
  // A name such as `connection_limit_100` is numbered, and not encoded.
  const std::string_view stem = name.substr(0, name.find_last_not_of("0123456789") + 1);
  if (stem.ends_with('_')) name = stem;
  // Few names that people write are this long and also have several digits or no separator.
  constexpr std::size_t secret_min = 16;
  const auto digits =
      std::ranges::count_if(name, [](char one) { return one >= '0' && one <= '9'; });
  const bool is_one_word = name.find_first_of("_-. ") == name.npos;
  return name.size() >= secret_min &&
         (digits > 2 || (is_one_word && lower_case(std::string(name)) != name));
}

}  // namespace

void reading::error(const position& where, const std::string& reason) {
  error(placed(where, reason));
}

void reading::error(std::string reason) {
  if (errors.size() < complaints_max)
    errors.push_back(std::move(reason));
  else if (errors.size() == complaints_max)
    errors.emplace_back("there are more");
}

void reading::warning(const position& where, const std::string& reason) {
  warnings.push_back(placed(where, reason));
}

void reading::refuse(const position& where, std::string_view danger,
                     std::initializer_list<cure> cures) {
  std::string text = refusal_text(placed(where, ""), danger, cures);
  // A variable repeats its position wherever it is used.
  if (refusals.size() < complaints_max && !std::ranges::contains(refusals, text))
    refusals.push_back(std::move(text));
  else if (refusals.size() == complaints_max)
    refusals.emplace_back("there are more refusals");
}

void reading::unknown(const entry& one, const std::string& hint) {
  if (one.content.is_variable) return;
  error(one.content.where,
        hint.empty() && may_be_encoded_secret(one.key)
            ? "unknown field, which looks like a key or token: is this a configuration file?"
            : "unknown field " + quoted(one.key) + hint);
}

void reading::note_unknown(std::string_view context, const entry& one, const std::string& hint) {
  if (one.content.is_variable) return;
  note(placed(one.content.where,
              std::string(context) + ": unknown field " + quoted(one.key) + hint));
}

// The text before the hint is that of nats-server.
void reading::wrong_type(const value& given, const value& example) {
  if (errors.size() > complaints_max) return;  // each search for a key reads the whole file
  const std::string_view key = key_at(given.where, file);
  error(given.where, "interface conversion: interface {} is " + std::string(type_name(given)) +
                         ", not " + std::string(type_name(example)) + hint_about(given) +
                         "; hint: " + (key.empty() ? "this option" : quoted(key)) + " needs " +
                         describe_type(example));
}

void reading::unsupported(const entry& one) {
  lacks_.push_back({one.content.where, one.key});
}

void reading::unsupported_guard(const entry& one) {
  error(one.content.where, one.key +
                               " is not supported: without it, more clients could connect "
                               "than you mean to let in");
}

bool reading::ignore_errors_from(std::size_t first, std::string_view consequence) {
  if (!into.ignore_unsupported || errors.size() == first) return false;
  for (std::size_t i = first; i < errors.size(); ++i)
    note(errors[i].append("; ").append(consequence));
  errors.resize(first);
  return true;
}

void reading::excuse_errors_from(std::size_t first) {
  for (std::size_t i = first; i < errors.size(); ++i) note(errors[i] + "; using the default");
  errors.resize(first);
}

void reading::without_effect(const entry& one, std::string_view reason) {
  if (!one.content.is_variable) note(one.key + " has no effect: " + std::string(reason));
}

void reading::judge_unsupported() {
  for (const lack& one : lacks_) {
    if (into.ignore_unsupported)
      note(placed(one.where, one.name + " is not supported, and ignored"));
    else
      error(one.where, one.name + " is not supported; ignore_unsupported starts without it");
  }
  lacks_.clear();
}

std::optional<std::string> reading::text(const value& from) {
  return copy_of(of_type<std::string>(*this, from));
}

std::optional<std::int64_t> reading::integer(const value& from) {
  return copy_of(of_type<std::int64_t>(*this, from));
}

std::optional<bool> reading::boolean(const value& from) {
  return copy_of(of_type<bool>(*this, from));
}

const map* reading::fields(const value& from) {
  return of_type<map>(*this, from);
}

std::optional<duration> reading::length(const entry& one) {
  const auto written = text(one.content);
  if (!written) return std::nullopt;
  const auto parsed = parse_duration(*written);
  if (parsed) return *parsed;
  error(one.content.where, "error parsing " + one.key + ": " + parsed.error());
  return std::nullopt;
}

bool is_named(std::string_view names, std::string_view name) noexcept {
  for (;;) {
    const auto blank = names.find(' ');
    if (is_same(names.substr(0, blank), name)) return true;
    if (blank == std::string_view::npos) return false;
    names.remove_prefix(blank + 1);
  }
}

}  // namespace wirebird::config

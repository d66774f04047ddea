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

template <typename T>
const T* expect(reading& to, const value& from, std::string_view wanted) {
  const T* const found = from.as<T>();
  if (found == nullptr)
    to.error(from.where, "interface conversion: interface {} is " + std::string(type_name(from)) +
                             ", not " + std::string(wanted) + hint_about(from));
  return found;
}

template <typename T>
std::optional<T> copy_of(const T* found) {
  return found == nullptr ? std::nullopt : std::optional<T>(*found);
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

void reading::unknown(const entry& one) {
  if (!one.content.is_variable) error(one.content.where, "unknown field " + quoted(one.key));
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
  return copy_of(expect<std::string>(*this, from, "string"));
}

std::optional<std::int64_t> reading::integer(const value& from) {
  return copy_of(expect<std::int64_t>(*this, from, "int64"));
}

std::optional<bool> reading::boolean(const value& from) {
  return copy_of(expect<bool>(*this, from, "bool"));
}

const map* reading::fields(const value& from) {
  return expect<map>(*this, from, "map[string]interface {}");
}

std::optional<duration> reading::length(const entry& one) {
  const auto written = text(one.content);
  if (!written) return std::nullopt;
  const parsed_duration parsed = parse_duration(*written);
  if (parsed.error.empty()) return parsed.value;
  error(one.content.where, "error parsing " + one.key + ": " + parsed.error);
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

#include "control/config/rows/types.hh"

#include "control/config/duration.hh"

namespace wirebird::config {

namespace {

void number_secrets(value& in, std::size_t& last) {
  if (in.is_variable) std::get<std::string>(in.content) += std::to_string(++last);
  if (auto* const list = std::get_if<array>(&in.content))
    for (value& each : *list) number_secrets(each, last);
  if (auto* const fields = std::get_if<map>(&in.content))
    for (entry& each : *fields) {
      if (each.key == "password" && !each.content.is_variable) ++last;
      number_secrets(each.content, last);
    }
}

}  // namespace

std::optional<value> as_value(const std::string& content) {
  return value{content};
}
std::optional<value> as_value(const std::vector<std::string>& texts) {
  array list;
  for (const std::string& one : texts) list.push_back({one});
  return value{std::move(list)};
}
std::optional<value> as_value(bool content) {
  return value{content};
}
std::optional<value> as_value(duration length) {
  return value{to_text(length)};
}
std::optional<value> as_value(const endpoint& address) {
  return value{to_string(address)};
}
std::optional<value> as_value(const ip_address& address) {
  return value{to_string(address)};
}
std::optional<value> as_value(const interface_address& address) {
  return value{to_string(address.address) + "/" + std::to_string(address.prefix_length)};
}

std::optional<value> as_value(const std::vector<std::pair<std::string, std::string>>& pairs) {
  map fields;
  fields.reserve(pairs.size());
  for (const auto& [key, text] : pairs) fields.push_back({key, {text}});
  return value{std::move(fields)};
}

std::span<const value> elements_of(const value& of) noexcept {
  const array* const list = of.as<array>();
  return list == nullptr ? std::span(&of, 1) : std::span(*list);
}

std::vector<std::string> read_texts(reading& to, const entry& one) {
  std::vector<std::string> texts;
  for (const value& each : elements_of(one.content))
    if (auto text = to.text(each)) texts.push_back(std::move(*text));
  return texts;
}

std::optional<std::chrono::duration<double>> seconds_in(const value& of) noexcept {
  using seconds = std::chrono::duration<double>;
  if (const auto* const whole = of.as<std::int64_t>()) return seconds(static_cast<double>(*whole));
  if (const auto* const number = of.as<double>()) return seconds(*number);
  return std::nullopt;
}

const value* find_field(const value& block, std::string_view name) noexcept {
  const value* found = nullptr;
  if (const map* const fields = block.as<map>())
    for (const entry& each : *fields)
      if (is_named(name, each.key)) found = &each.content;
  return found;
}

value secret_value(const auth::secret& content, std::string name) {
  if (content.empty()) return *as_value(std::string());
  return {std::move(name), {}, true};
}

value with_numbered_secrets(value in, std::size_t last) {
  number_secrets(in, last);
  return in;
}

void read_secret(reading& to, const entry& one, auth::secret& field) {
  if (auto content = to.text(one.content)) field = auth::secret(std::move(*content));
}

void read_text(reading& to, const entry& one, std::string& field) {
  if (auto content = to.text(one.content)) field = std::move(*content);
}

void read_boolean(reading& to, const entry& one, bool& field) {
  if (const auto truth = to.boolean(one.content)) field = *truth;
}

void read_boolean_or_variable(reading& to, const entry& one, bool& field) {
  if (!one.content.is_variable || one.content.as<bool>() != nullptr) read_boolean(to, one, field);
}

void store_port(reading& to, const entry& one, std::int64_t port, std::uint16_t& field) {
  if (port < -1 || port > 65535)
    to.error(one.content.where, "port " + std::to_string(port) + " is not in -1 to 65535");
  else
    field = static_cast<std::uint16_t>(port < 0 ? 0 : port);
}

void read_seconds_or_duration(reading& to, const entry& one, duration& length) {
  constexpr std::int64_t year = 365 * 24 * 3600;
  if (const auto* whole = one.content.as<std::int64_t>())
    length = std::chrono::seconds(std::clamp(*whole, -year, year));
  else
    length = std::min<duration>(to.length(one).value_or(duration{}), std::chrono::seconds(year));
  if (length >= duration::zero()) return;
  to.error(one.content.where, one.key + " needs to be positive");
  length = {};
}

void read_write_timeout(reading& to, const entry& one, std::string& policy) {
  const std::string* const text = one.content.as<std::string>();
  if (text != nullptr && (*text == "close" || *text == "retry"))
    policy = *text;
  else if (text == nullptr || (!text->empty() && *text != "default"))
    to.without_effect(one, "it must be default, close or retry");
}

void read_deadline(reading& to, const entry& one, duration& field, duration usual) {
  duration length{};
  if (one.content.as<std::string>() != nullptr) {
    const auto written = to.length(one);
    if (!written) return;
    length = *written;
  } else {
    to.warning(one.content.where, "invalid use of field " + quoted(one.key) + ": " + one.key +
                                      " should be converted to a duration");
    const auto seconds = to.integer(one.content);
    if (!seconds) return;
    constexpr std::int64_t most = duration::max() / std::chrono::seconds(1);
    length = std::chrono::seconds(std::clamp(*seconds, -most, most));
  }
  if (length < duration::zero())
    to.error(one.content.where, one.key + " needs to be positive");
  else
    field = length == duration::zero() ? usual : length;
}

}  // namespace wirebird::config

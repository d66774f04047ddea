#include "control/config/rows/types.hh"

#include "control/config/duration.hh"

namespace wirebird::config {

namespace {

std::optional<value> text(std::string content) {
  return value{std::move(content), {}, false};
}

}  // namespace

std::optional<value> as_value(const std::string& content) {
  return text(content);
}
std::optional<value> as_value(const std::vector<std::string>& texts) {
  array list;
  for (const std::string& one : texts) list.push_back({one, {}, false});
  return value{std::move(list), {}, false};
}
std::optional<value> as_value(bool content) {
  return value{content, {}, false};
}
std::optional<value> as_value(duration length) {
  return text(to_text(length));
}
std::optional<value> as_value(const endpoint& address) {
  return text(to_string(address));
}
std::optional<value> as_value(const ip_address& address) {
  return text(to_string(address));
}
std::optional<value> as_value(const interface_address& address) {
  return text(to_string(address.address) + "/" + std::to_string(address.prefix_length));
}

void read_text(reading& to, const entry& one, std::string& field) {
  if (auto content = to.text(one.content)) field = std::move(*content);
}

void read_boolean(reading& to, const entry& one, bool& field) {
  if (const auto truth = to.boolean(one.content)) field = *truth;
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

void excuse_errors_from(reading& to, std::size_t first) {
  for (std::size_t i = first; i < to.errors.size(); ++i)
    to.note(to.errors[i] + "; using the default");
  to.errors.resize(first);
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

#include "protocol/rfc3339.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::protocol {

namespace {

void append_digits(std::string& out, std::int64_t value, std::size_t width, char after) {
  const std::string digits = std::to_string(value);
  out.append(width - std::min(width, digits.size()), '0').append(digits).push_back(after);
}

}  // namespace

std::string rfc3339_time(std::chrono::nanoseconds since_1970) {
  const auto days = std::chrono::floor<std::chrono::days>(since_1970);
  const std::chrono::year_month_day date{std::chrono::sys_days(days)};
  const std::chrono::hh_mm_ss<std::chrono::nanoseconds> time(since_1970 - days);
  std::string text;
  append_digits(text, int{date.year()}, 4, '-');
  append_digits(text, unsigned{date.month()}, 2, '-');
  append_digits(text, unsigned{date.day()}, 2, 'T');
  append_digits(text, time.hours().count(), 2, ':');
  append_digits(text, time.minutes().count(), 2, ':');
  append_digits(text, time.seconds().count(), 2, '.');
  append_digits(text, time.subseconds().count(), 9, '0');
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text.append("Z");
}

}  // namespace wirebird::protocol

#include "tests/tcp/runner/script_line.hh"

#include <algorithm>
#include <charconv>
#include <map>
#include <sstream>
#include <stdexcept>

namespace wirebird::tcp {

namespace {

constexpr std::uint16_t usual_port = 50000;

/// The letters as a dialogue writes them: sorted, `A` for `.`, no `P`.
std::string flags_in(std::string letters) {
  for (const auto& [letter, meant] : std::map<char, char>{{'.', 'A'}})
    std::replace(letters.begin(), letters.end(), letter, meant);
  std::erase(letters, 'P');
  std::sort(letters.begin(), letters.end());
  return letters;
}

/// `10-20,30-40`
std::vector<std::pair<std::uint32_t, std::uint32_t>> ranges_in(const std::string& text) {
  std::vector<std::pair<std::uint32_t, std::uint32_t>> all;
  std::istringstream parts(text);
  for (std::string part; std::getline(parts, part, ',');) {
    const std::size_t dash = part.find('-');
    if (dash == std::string::npos) throw std::invalid_argument(part + " is no range");
    all.emplace_back(number_in(part.substr(0, dash)), number_in(part.substr(dash + 1)));
  }
  return all;
}

}  // namespace

std::uint32_t number_in(const std::string& text) {
  std::uint32_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size())
    throw std::invalid_argument("'" + text + "' is no number");
  return value;
}

duration duration_in(const std::string& text) {
  const std::size_t unit = text.find_first_not_of("0123456789");
  const std::uint32_t count = number_in(text.substr(0, unit));
  const std::string name = unit == std::string::npos ? "" : text.substr(unit);
  const std::map<std::string, duration> units{
      {"us", 1us}, {"ms", 1ms}, {"s", 1s}, {"min", 1min}, {"h", 1h}};
  const auto found = units.find(name);
  if (found == units.end()) throw std::invalid_argument("'" + text + "' is no time");
  return count * found->second;
}

std::string script_text(std::uint32_t begin, std::uint32_t end) {
  std::string text;
  for (; begin < end; ++begin) text += static_cast<char>('a' + begin % 26);
  return text;
}

script_line::script_line(std::string_view text) {
  std::istringstream in{std::string(text.substr(0, text.find('#')))};
  std::string word;
  if (!(in >> word)) return;
  if (word.front() == '+') {
    pause_ = duration_in(word.substr(1));
    if (!(in >> word)) throw std::invalid_argument("a pause, and nothing happens");
  }
  event_ = word;
  while (in >> word) {
    const std::size_t sign = word.find('=');
    words_.emplace_back(word.substr(0, sign),
                        sign == std::string::npos ? "" : word.substr(sign + 1));
  }
}

std::string script_line::value_of(std::string_view name, std::string_view otherwise) const {
  for (const auto& [key, value] : words_)
    if (key == name) return value;
  return std::string(otherwise);
}

// < FLAGS SEQ[:END] [ack=N] [win=N] [mss=N] [ws=N] [sackOK] [ts=VALUE[:ECHO]] [sack=A-B,C-D]
script_line::spoken_segment script_line::segment() const {
  if (words_.size() < 2) throw std::invalid_argument("a segment has flags and a number");
  spoken_segment result{.what = {}, .length = {}, .port = usual_port};
  spoken& what = result.what;
  what.flags = flags_in(words_[0].first);
  result.has_push = words_[0].first.find('P') != std::string::npos;
  const std::string& numbers = words_[1].first;
  const std::size_t colon = numbers.find(':');
  what.seq = number_in(numbers.substr(0, colon));
  if (colon == std::string::npos) {
    result.length = 0;
  } else if (numbers.substr(colon + 1) != "*") {
    const std::uint32_t end = number_in(numbers.substr(colon + 1));
    result.length = end - what.seq;
    what.text = script_text(what.seq, end);
  }
  if (what.flags.find('A') != std::string::npos) what.ack = 1;
  for (std::size_t i = 2; i < words_.size(); ++i) {
    const auto& [name, value] = words_[i];
    if (name == "ack")
      what.ack = number_in(value);
    else if (name == "win")
      what.win = number_in(value);
    else if (name == "mss")
      what.mss = static_cast<std::uint16_t>(number_in(value));
    else if (name == "ws")
      what.ws = static_cast<std::uint8_t>(number_in(value));
    else if (name == "sackOK")
      what.sack_ok = true;
    else if (name == "sack")
      what.sack = ranges_in(value);
    else if (name == "ect" || name == "ce")
      what.ecn = name == "ce" ? ecn_field::ce : ecn_field::ect0;
    else if (name == "port")
      result.port = static_cast<std::uint16_t>(number_in(value));
    else if (name == "ts") {
      const std::size_t part = value.find(':');
      if (value.front() != '*') what.ts = number_in(value.substr(0, part));
      if (part != std::string::npos) what.echo = number_in(value.substr(part + 1));
    } else
      throw std::invalid_argument("no segment has '" + name + "'");
  }
  return result;
}

}  // namespace wirebird::tcp

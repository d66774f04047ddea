#include "protocol/route/flow.hh"

#include "protocol/route/arguments.hh"

#include <algorithm>
#include <charconv>
#include <span>

namespace wirebird::protocol {
namespace {

struct flow_syntax {
  std::string_view word;
  std::size_t numbers;
};

/// In the order of flow_word.
constexpr auto flow_syntaxes = std::to_array<flow_syntax>({
    {"FROM", 2},
    {"SYNC", 1},
    {"ACK", 1},
    {"AFTER", 1},
    {"MARK", 3},
    {"WAIT", 5},
    {"GO", 1},
    {"PACE", 3},
    {"BYE", 0},
});

constexpr std::size_t flow_digits_max = 20;

}  // namespace

bool read_arguments(std::string_view line, flow_op& op) noexcept {
  const auto* const syntax =
      std::ranges::find(flow_syntaxes, take_argument(line), &flow_syntax::word);
  if (syntax == flow_syntaxes.end()) return false;
  op.word = static_cast<flow_word>(syntax - flow_syntaxes.begin());
  for (std::uint64_t& number : std::span(op.numbers).first(syntax->numbers)) {
    const std::string_view digits = take_argument(line);
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number);
    if (error != std::errc() || end != digits.end()) return false;
  }
  return take_argument(line).empty();
}

flow_line::flow_line(const flow_op& op) noexcept {
  const flow_syntax& syntax = flow_syntaxes[static_cast<std::size_t>(op.word)];
  char* at = std::ranges::copy(std::string_view("FLOW "), bytes_.data()).out;
  at = std::ranges::copy(syntax.word, at).out;
  for (const std::uint64_t number : std::span(op.numbers).first(syntax.numbers)) {
    *at++ = ' ';
    at = std::to_chars(at, at + flow_digits_max, number).ptr;
  }
  at = std::ranges::copy(std::string_view("\r\n"), at).out;
  size_ = static_cast<std::size_t>(at - bytes_.data());
}

}  // namespace wirebird::protocol

#include "control/commands/command_line.hh"

#include "control/config/duration.hh"
#include "protocol/spelling.hh"
#include "protocol/utf8.hh"

#include <algorithm>
#include <chrono>
#include <climits>
#include <cmath>
#include <cstdlib>
#include <sstream>
#include <utility>

#include <boost/program_options/parsers.hpp>
#include <boost/program_options/positional_options.hpp>
#include <boost/program_options/variables_map.hpp>

namespace wirebird::commands {

namespace po = boost::program_options;

namespace {

std::string flag_of(std::string_view names) {
  return "--" + std::string(names.substr(0, names.find(',')));
}

/// returns: name and value if `token` abbreviates exactly one of `preferred`; else empty texts.
std::pair<std::string, std::string> expand_abbreviation(const std::string& token,
                                                        const po::options_description& preferred,
                                                        const po::options_description& all) {
  if (!token.starts_with("--") || token.ends_with('=')) return {};
  const std::size_t equals = std::min(token.find('='), token.size());
  const std::string written = token.substr(2, equals - 2);
  if (written.empty() || all.find_nothrow(written, false) != nullptr) return {};
  const po::option_description* const found = preferred.find_nothrow(written, true);
  if (found == nullptr) return {};
  return {found->long_name(), token.substr(std::min(equals + 1, token.size()))};
}

/// `token`: an unknown option, perhaps with its value.
std::string advice_on_option(std::string_view token, const po::options_description& known) {
  protocol::nearest_name nearest(protocol::option_name_in(token));
  for (const auto& each : known.options()) nearest.consider(each->long_name());
  return nearest.best().empty() ? "; --help lists all options" : nearest.hint("--");
}

}  // namespace

failure wrong_value(const std::string& rule, std::string_view given) {
  return failure(rule + ", not \"" + terminal_text(given) + '"', exit_usage);
}

double seconds_in(const std::string& text, const std::string& source) {
  char* end = nullptr;
  const double seconds = std::strtod(text.c_str(), &end);
  if (!text.empty() && *end == '\0' && !std::isnan(seconds)) return seconds;
  const auto read = config::parse_duration(text);
  if (!read)
    throw wrong_value(source + " takes seconds, or a duration such as 500ms, 2s or 1m30s", text);
  return std::chrono::duration<double>(*read).count();
}

std::string environment_text(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string terminal_text(std::string_view text) {
  std::string safe;
  while (!text.empty()) {
    const std::size_t length = protocol::utf8_length(text);
    const std::string_view letter = text.substr(0, std::max<std::size_t>(length, 1));
    // C0, DEL and C1; line separators, and the controls for the direction of text.
    const bool is_control = letter < " " || (letter >= "\x7f" && letter <= "\xc2\x9f") ||
                            (letter > "\u2027" && letter < "\u202f") ||
                            (letter > "\u2065" && letter < "\u206a") || letter == "\u061c" ||
                            (letter > "\u200d" && letter < "\u2010");
    safe += length == 0 || is_control ? "?" : letter;
    text.remove_prefix(letter.size());
  }
  return safe;
}

command_line::command_line(std::string usage, std::string about)
    : usage_(std::move(usage)), about_(std::move(about)) {
  options_.add_options()("help,h", "show this message");
}

void command_line::add(const char* name, bool& into, const char* help_text) {
  add(name, po::bool_switch(&into), help_text);
}

void command_line::add_duration(const char* names, double& seconds, const char* help_text) {
  const auto store = [&seconds, flag = flag_of(names)](const std::string& text) {
    seconds = seconds_in(text, flag);
  };
  add(names, po::value<std::string>()->value_name("DURATION")->notifier(store), help_text);
}

void command_line::add_whole_seconds(const char* name, std::function<void(int)> store,
                                     const char* help_text) {
  const auto read = [store = std::move(store), flag = flag_of(name)](const std::string& text) {
    const double seconds = seconds_in(text, flag);
    if (seconds != std::floor(seconds) || std::abs(seconds) > INT_MAX)
      throw wrong_value(flag + " takes whole seconds", text);
    store(static_cast<int>(seconds));
  };
  add(name, po::value<std::string>()->value_name("DURATION")->notifier(read), help_text);
}

std::vector<std::string> command_line::parse(const std::vector<std::string>& arguments,
                                             std::size_t words_min, std::size_t words_max) const {
  std::vector<std::string> words;
  po::options_description shown = options_, all;
  if (group_) shown.add(*group_);
  all.add(shown);
  all.add_options()("words", po::value(&words));
  po::positional_options_description rest;
  rest.add("words", -1);
  po::variables_map found;
  try {
    po::command_line_parser parser(arguments);
    parser.options(all).positional(rest).extra_parser(
        [&](const std::string& token) { return expand_abbreviation(token, options_, all); });
    po::store(parser.run(), found);
    if (found.contains("help")) {
      std::ostringstream text;
      text << "Usage: wirebird " << usage_ << "\n\n" << about_ << "\n\n" << shown;
      throw help{text.str()};
    }
    po::notify(found);
  } catch (const po::unknown_option& wrong) {
    throw failure(wrong.what() + advice_on_option(wrong.get_option_name(), shown), exit_usage);
  } catch (const po::error& wrong) {
    throw failure(std::string(wrong.what()) + "; --help lists all options", exit_usage);
  }
  if (words.size() < words_min || words.size() > words_max)
    throw failure("usage: wirebird " + usage_, exit_usage);
  return words;
}

}  // namespace wirebird::commands

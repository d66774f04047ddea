#pragma once

#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <boost/program_options/options_description.hpp>
#include <boost/program_options/value_semantic.hpp>

namespace wirebird::commands {

/// Exit codes of every sub-command; scripts rely on them.
enum exit_code : int {
  exit_done = 0,
  exit_failure = 1,
  exit_usage = 2,          ///< unknown options or words
  exit_no_responders = 3,  ///< a request met no subscription
  exit_timeout = 4,
  exit_warning = 5,  ///< `check` has findings, and none is critical
  exit_critical = 6,
};

/// Ends the program with a sentence on stderr.
struct failure : std::runtime_error {
  explicit failure(const std::string& why, exit_code with = exit_failure)
      : std::runtime_error(why), code(with) {}
  exit_code code;
};

/// `--help`: ends the program with this text on stdout.
struct help {
  std::string text;
};

/// Options of one sub-command. `add("name,n", ...)` as in Boost.Program_options.
class command_line {
 public:
  /// `usage`: the words behind the program's name, such as `pub SUBJECT [PAYLOAD]`.
  command_line(std::string usage, std::string about);

  void add(const char* names, const boost::program_options::value_semantic* value,
           const char* help_text) {
    (group_ ? *group_ : options_).add_options()(names, value, help_text);
  }
  void add(const char* name, bool& into, const char* help_text);
  /// An option that takes what seconds_in() reads.
  void add_duration(const char* names, double& seconds, const char* help_text);
  /// The same for whole seconds, which `store` gets.
  void add_whole_seconds(const char* name, std::function<void(int)> store, const char* help_text);
  /// Later options stand under this heading. An abbreviation prefers the options in front of it.
  void begin_group(const char* title) { group_.emplace(title); }

  /// Stores the options. returns: the other words. Throws `help` or a failure.
  [[nodiscard]] std::vector<std::string> parse(const std::vector<std::string>& arguments,
                                               std::size_t words_min, std::size_t words_max) const;

 private:
  std::string usage_, about_;
  boost::program_options::options_description options_{"Options"};
  std::optional<boost::program_options::options_description> group_;
};

/// A usage error that states the rule and quotes the value. requires: `given` is no secret.
[[nodiscard]] failure wrong_value(const std::string& rule, std::string_view given);

/// `text`: a number of seconds, or a duration as Go writes it, such as `500ms` or `1m30s`. Throws a
/// failure that names `source` for anything else.
[[nodiscard]] double seconds_in(const std::string& text, const std::string& source);

/// returns: the variable's value, or an empty text.
[[nodiscard]] std::string environment_text(const char* name);

/// Text from a server or its clients, with `?` for whatever could control a terminal.
[[nodiscard]] std::string terminal_text(std::string_view);

/// An option's value with a default, which is the content of `into`.
template <typename Value>
[[nodiscard]] auto* value_of(Value& into, const char* name) {
  return boost::program_options::value<Value>(&into)->value_name(name);
}

}  // namespace wirebird::commands

// Reads a command line by a table of options, which options.cc fills. The reader refuses an option
// that would have no effect, and keeps a form of the line that has no secrets.
#pragma once

#include "perf/load/option_rules.hh"
#include "perf/load/options.hh"

#include <functional>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/program_options.hpp>

namespace wirebird::load {

class option_reader {
 public:
  /// `is_load`: the words are those of --load. returns: false if they ask for help.
  /// throws: start_error.
  [[nodiscard]] bool read(const std::vector<std::string>& words, bool is_load);
  [[nodiscard]] bool has(const std::string& name) const { return found_.contains(name); }
  void print(std::ostream&) const;

 protected:
  using setter = std::function<void(std::string_view text, std::string_view option)>;

  /// `listed`: options that mean nothing in these modes are left out.
  option_reader(options& result, mode_set listed) : result_(result), listed_(listed) {}

  void open_group(const char* title) { group_.emplace(title, line_length); }
  void close_group();

  /// `name`: the long one, and the letter behind a comma. `meaning`: the modes that use the option.
  void add(const char* name, const char* value, mode_set meaning, const char* help, setter);
  /// The same for an option that may be given several times.
  void add_repeated(const char* name, const char* value, mode_set meaning, const char* help,
                    setter);
  /// The code of the other commands interprets these two kinds.
  void add_shared(const char* name, const char* value, const char* help,
                  mode_set meaning = with_server);
  void add_shared_switch(const char* name, const char* help);
  void add_switch(const char* name, mode_set meaning, const char* help, bool& target);
  void add_duration(const char* name, mode_set meaning, const char* help, nanoseconds& target);
  void add_help() { group_->add_options()("help,h", "this text"); }
  template <typename Number>
  void add_number(const char* name, mode_set meaning, const char* help, Number& target,
                  Number least, Number most) {
    add(name, "N", meaning, help, [&target, least, most](auto text, auto option) {
      target = parse_bounded(text, option, least, most);
    });
  }

  options& result_;

 private:
  static constexpr unsigned line_length = 100;

  /// returns: the option with its dashes, or nothing if it is left out.
  [[nodiscard]] std::optional<std::string> enlist(const char* name, mode_set meaning);
  void note_word(const boost::program_options::option&);
  [[nodiscard]] std::string hint_for(const std::string& name) const;
  [[noreturn]] void refuse_unknown(const std::string& word) const;
  void refuse_what_means_nothing(bool is_load) const;

  mode_set listed_;
  std::optional<boost::program_options::options_description> group_;  ///< that is being filled
  boost::program_options::options_description all_{line_length};
  boost::program_options::variables_map found_;
  std::vector<std::pair<std::string, mode_set>> meaning_;
};

}  // namespace wirebird::load

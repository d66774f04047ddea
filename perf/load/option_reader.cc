#include "perf/load/option_reader.hh"

#include "protocol/spelling.hh"

#include <cstring>
#include <ostream>

namespace wirebird::load {

namespace po = boost::program_options;

namespace {

/// A URL may have a login, and a header a token.
std::string shown_value(const std::string& name, const std::string& value) {
  if (is_secret_option(name) || value.contains('@')) return "REDACTED";
  return name == "header" ? value.substr(0, value.find(':')) + ":REDACTED" : value;
}

}  // namespace

bool option_reader::read(const std::vector<std::string>& words, bool is_load) {
  using style = po::command_line_style::style_t;
  try {
    po::command_line_parser parser(words);
    parser.options(all_).style(style::unix_style & ~style::allow_guessing);
    const po::positional_options_description none;
    if ((bit(result_.mode) & (comparing | reporting)) == 0) parser.positional(none);
    const po::parsed_options parsed = parser.run();
    po::store(parsed, found_);
    result_.shown_load = name_of(result_.mode);
    for (const po::option& each : parsed.options) note_word(each);
    if (has("help")) return false;
    refuse_what_means_nothing(is_load);
    po::notify(found_);
  } catch (const po::unknown_option& error) {
    refuse_unknown(error.get_option_name());
  } catch (const po::error& error) {
    throw start_error(std::string(error.what()) + "; see wirebird-bench --help");
  }
  return true;
}

void option_reader::print(std::ostream& out) const {
  out << all_;
}

void option_reader::note_word(const po::option& given) {
  const std::string& name = given.string_key;
  if (name.empty()) {
    (result_.mode == run_mode::report ? result_.saved_runs : result_.compared_urls)
        .push_back(given.value.at(0));
    return;
  }
  if (name == "load") return;  // Its own reader knows which of its words are secret.
  std::string shown = " --" + name;
  for (const std::string& value : given.value) shown += " " + shown_value(name, value);
  result_.shown_options += shown;
  if (describes_load(name)) result_.shown_load += shown;
}

std::string option_reader::hint_for(const std::string& name) const {
  const std::string own(own_name_for(name, result_.mode));
  return own.empty() ? "" : "; for this option of the NATS tools, use --" + own;
}

void option_reader::refuse_unknown(const std::string& word) const {
  const std::string token = word.substr(0, word.find('='));  // The value may be a password.
  const std::string name(protocol::option_name_in(token));
  const std::string text = "unrecognised option '" + token + "'";
  if (const std::string hint = hint_for(name); !hint.empty()) throw start_error(text + hint);
  protocol::nearest_name nearest(name);
  for (const auto& each : all_.options()) nearest.consider(each->long_name());
  throw start_error(text +
                    (nearest.best().empty() ? "; see wirebird-bench --help" : nearest.hint("--")));
}

void option_reader::refuse_what_means_nothing(bool is_load) const {
  for (const auto& [name, meaning] : meaning_) {
    if (!has(name)) continue;
    if (is_load && !describes_load(name))
      refuse("--" + name, "",
             (meaning & comparing) != 0 ? "applies to the whole comparison; give it outside --load"
                                        : "has no meaning in a comparison");
    if ((meaning & bit(result_.mode)) != 0) continue;
    const bool fits_load = result_.mode == run_mode::compare && describes_load(name);
    refuse("--" + name, "",
           "has no meaning in mode " + std::string(name_of(result_.mode)) +
               (fits_load ? "; give it inside --load" : hint_for(name)));
  }
}

void option_reader::close_group() {
  if (!group_->options().empty()) all_.add(*group_);
}

std::optional<std::string> option_reader::enlist(const char* name, mode_set meaning) {
  if ((meaning & listed_) == 0) return std::nullopt;
  return "--" + meaning_.emplace_back(std::string(name, std::strcspn(name, ",")), meaning).first;
}

void option_reader::add(const char* name, const char* value, mode_set meaning, const char* help,
                        setter set) {
  const auto option = enlist(name, meaning);
  if (!option) return;
  const auto take = [option, set = std::move(set)](const std::string& text) { set(text, *option); };
  group_->add_options()(name, po::value<std::string>()->value_name(value)->notifier(take), help);
}

void option_reader::add_repeated(const char* name, const char* value, mode_set meaning,
                                 const char* help, setter set) {
  const auto option = enlist(name, meaning);
  if (!option) return;
  const auto take = [option, set = std::move(set)](const std::vector<std::string>& texts) {
    for (const std::string& each : texts) set(each, *option);
  };
  group_->add_options()(
      name, po::value<std::vector<std::string>>()->value_name(value)->notifier(take), help);
}

void option_reader::add_shared(const char* name, const char* value, const char* help,
                               mode_set meaning) {
  add(name, value, meaning, help, [this](auto text, auto option) {
    result_.connect_words.emplace_back(option);
    result_.connect_words.emplace_back(text);
  });
}

void option_reader::add_shared_switch(const char* name, const char* help) {
  const auto option = enlist(name, with_server);
  if (!option) return;
  const auto pass_on = [this, option](bool) { result_.connect_words.push_back(*option); };
  group_->add_options()(
      name, po::value<bool>()->zero_tokens()->implicit_value(true)->notifier(pass_on), help);
}

void option_reader::add_switch(const char* name, mode_set meaning, const char* help, bool& target) {
  if (!enlist(name, meaning)) return;
  group_->add_options()(name, po::value<bool>(&target)->zero_tokens()->implicit_value(true), help);
}

void option_reader::add_duration(const char* name, mode_set meaning, const char* help,
                                 nanoseconds& target) {
  add(name, "TIME", meaning, help,
      [&target](auto text, auto option) { target = parse_duration(text, option); });
}

}  // namespace wirebird::load

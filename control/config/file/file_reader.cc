#include "control/config/file/file_reader.hh"

#include "control/config/file/scalar_reader.hh"
#include "control/config/file/text_cursor.hh"
#include "control/config/file/url_list.hh"
#include "control/config/letters.hh"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::config {

namespace {

std::optional<bool> truth_of(const std::string& text) {
  const std::string word = lower_case(text);
  for (const std::string_view known : {"true", "yes", "on"})
    if (word == known) return true;
  for (const std::string_view known : {"false", "no", "off"})
    if (word == known) return false;
  return std::nullopt;
}

/// An error whose message quotes no value, so it may describe a variable that holds a secret.
struct valueless_error : syntax_error {
  using syntax_error::syntax_error;
};

/// Reads one text, and makes others like itself for what that includes.
class reader {
 public:
  struct shared {
    const sources& from;
    expansion used;
    std::vector<std::string> notes{};

    /// Keeps the first note of each kind.
    void note(const position& where, const std::string& text) {
      const auto is_alike = [&text](const std::string& each) { return each.ends_with(text); };
      if (std::ranges::none_of(notes, is_alike)) notes.push_back(placed(where, text));
    }
  };
  /// How deep this text stands in others, and in their maps and arrays.
  struct depth {
    int texts = 0;
    int values = 0;
  };

  reader(shared& all, const std::string& path, std::string_view text, depth at)
      : all_(all),
        path_(path),
        at_(text, std::make_shared<const std::string>(path)),
        depth_(at.texts),
        nested_(at.values) {
    take({0, text.size()});
  }

  map read() {
    growing_map content;
    scopes_.push_back(&content);
    at_.skip_between();
    if (at_.peek() == '{') at_.take();
    for (at_.skip_between(); !at_.at_end(); at_.skip_between()) {
      read_entry(content, false);
      end_top_value();
    }
    scopes_.pop_back();
    return std::move(content).take();
  }

  /// Reads the text of an environment variable, which may refer to the variables of `scopes`.
  /// throws: valueless_error unless the whole text is one value or a list of URLs.
  value read_alone(std::vector<growing_map*> scopes) {
    scopes_ = std::move(scopes);
    at_.skip_blanks();
    const text_cursor start = at_;
    const bool is_compound = at_.peek() == '[' || at_.peek() == '{';
    try {
      if (std::optional<value> whole = read_whole_value()) return std::move(*whole);
      if (std::optional<value> urls = read_url_list(start)) return std::move(*urls);
    } catch (const valueless_error&) {
      throw;
    } catch (const syntax_error&) {  // its message may quote a part of the text
      if (is_compound)
        throw valueless_error("its list or block is invalid at line " + std::to_string(at_.line()) +
                              ", column " + std::to_string(at_.here().column));
    }
    throw valueless_error(
        "it is not a single value; text with spaces or punctuation needs quotes inside the "
        "variable, as in NAME='\"a,b\"'");
  }

 private:
  /// returns: nothing if the value leaves out a part of the text.
  std::optional<value> read_whole_value() {
    const std::string_view text = at_.ahead(std::string_view::npos);
    value first = read_value();
    if (all_.from.cuts_variables) return first;
    const std::size_t length = text.size() - at_.ahead(std::string_view::npos).size();
    // An apostrophe ends unquoted text and is dropped.
    if (!text.starts_with('\'') && text.substr(0, length).ends_with('\'')) return std::nullopt;
    // After any other type of value, a separator or a comment cannot be a part of that value.
    if (first.as<std::string>() == nullptr) {
      at_.skip_blanks();
      if (at_.peek() == ',' || at_.peek() == ';') at_.take();
      at_.skip_between();
    }
    at_.skip_space();
    if (!at_.at_end()) return std::nullopt;
    return first;
  }

  void read_entry(growing_map& into, bool in_map) {
    const char first = at_.peek();
    if (first == '=' || first == ':') {
      const std::string separator(1, at_.take());
      at_.fail("Unexpected key separator '" + separator + "'");
    }
    position where = at_.here();
    std::string key;
    if (first == '"' || first == '\'') {
      ++where.column;
      at_.take();
      while (!at_.at_end() && at_.peek() != first) key += at_.take();
      if (at_.at_end()) at_.fail("Unexpected EOF.");
      at_.take();
    } else {
      key = read_bare_key();
      if (lower_case(key) == "include" && (at_.at_blank() || at_.peek() == '\n')) {
        include(into, in_map);
        return;
      }
    }
    if (!skip_to_value(in_map)) {
      if (key != "}")
        all_.note(where, "the last word has no value and is ignored: is the file cut short?");
      return;
    }
    if (in_map && (at_.peek() == ',' || at_.peek() == '}')) {
      const std::string terminator(1, at_.take());
      at_.fail("Unexpected map value terminator \"" + terminator + "\".");
    }
    if (at_.starts_with("\u00a0"))
      all_.note(where, "the value begins with a no-break space (U+00A0), which is a part of it");
    value content = read_value();
    content.where = std::move(where);
    into.set({std::move(key), std::move(content)});
  }

  std::string read_bare_key() {
    std::string key;
    while (!at_.at_end() && at_.space_size() == 0 && at_.peek() != '=' && at_.peek() != ':')
      key += at_.take();
    return key;
  }

  /// returns: whether there is a value. A key without one ends a file without complaint.
  bool skip_to_value(bool in_map) {
    at_.skip_space();
    if (at_.peek() != '=' && at_.peek() != ':') {
      if (at_.at_end() && in_map) fail_in_map();
      return !at_.at_end();
    }
    at_.take();
    at_.skip_blanks();
    if (in_map) at_.skip_space();
    if (at_.peek() == '\n') {
      at_.take();
      at_.fail("Expected value but found new line");
    }
    return true;
  }

  value read_value() {
    take({1});
    const position start = at_.here();
    value result;
    switch (at_.peek()) {
      case '{': return read_map();
      case '[':
        result = read_array();
        result.where = at_.here();  // its end, as nats-server has it
        return result;
      case '"':
      case '\'':
        result.content = read_quoted(at_);
        result.where = start;
        ++result.where.column;
        return result;
      case '(': result.content = read_block(at_); break;
      case '.': at_.take(); at_.fail("Floats must start with a digit");
      default:
        if (at_.peek() == '-' || (at_.peek() >= '0' && at_.peek() <= '9'))
          result = read_number(at_);
        else
          result = read_word(start.line);
    }
    result.where = start;
    return result;
  }

  value read_word(int line) {
    bare_text word = read_bare(at_);
    value result;
    if (!word.has_escapes && word.text.starts_with('$') && !word.text.starts_with("$2a$"))
      return variable(word.text.substr(1), line);
    const auto truth = word.has_escapes ? std::nullopt : truth_of(word.text);
    if (truth)
      result.content = *truth;
    else
      result.content = std::move(word.text);
    return result;
  }

  value variable(const std::string& name, int line) {
    for (auto scope = scopes_.rbegin(); scope != scopes_.rend(); ++scope) {
      value* const known = (*scope)->find(name);
      if (known == nullptr) continue;
      take(extent_of(*known, nested_));
      known->is_variable = true;
      value copy = *known;
      copy.is_variable = false;
      return copy;
    }
    // What follows a second `$` is likely the hash of a password.
    const std::string shown = name.substr(0, name.find('$'));
    const std::string start =
        "variable reference for '" + shown + "' on line " + std::to_string(line) + " ";
    const auto text = all_.from.environment(name);
    if (!text) throw syntax_error(start + "can not be found");
    try {
      if (depth_ >= includes_nested_max)
        throw valueless_error("variables are nested too deeply: the limit is " +
                              std::to_string(includes_nested_max));
      return reader(all_, path_, *text, {depth_ + 1, nested_}).read_alone(scopes_);
    } catch (const valueless_error& error) {
      throw valueless_error(start + "could not be parsed: " + error.what());
    }
  }

  value read_map() {
    at_.take();
    enter();
    value result{map{}, at_.here(), false};
    growing_map content;
    scopes_.push_back(&content);
    for (;;) {
      at_.skip_between();
      if (at_.peek() == '}') break;
      if (at_.at_end()) fail_in_map();
      if (content.empty()) result.where = at_.here();
      read_entry(content, true);
      if (end_value('}', "a map")) break;
    }
    at_.take();
    scopes_.pop_back();
    --nested_;
    result.content = std::move(content).take();
    return result;
  }

  value read_array() {
    at_.take();
    enter();
    value result{array{}, {}, false};
    array& elements = std::get<array>(result.content);
    for (;;) {
      at_.skip_between();
      if (at_.peek() == ']') break;
      if (at_.at_end()) fail_at_end("an array", ']');
      if (at_.peek() == ',') {
        at_.take();
        at_.fail("Unexpected array value terminator ','.");
      }
      if (at_.peek() == '$')
        append_variable(elements, read_value());
      else
        elements.push_back(read_value());
      if (end_value(']', "an array")) break;
    }
    at_.take();
    --nested_;
    return result;
  }

  void enter() {
    if (++nested_ > values_nested_max) fail_of_depth();
  }

  /// Ends a configuration that comes to more than it may.
  void take(const extent& more) {
    if (more.nesting > values_nested_max) fail_of_depth();
    if (!all_.used.take(more))
      fail_of_size("the configuration comes to more than " +
                   std::to_string(all_.used.most().values) + " values or " +
                   std::to_string(all_.used.most().text_bytes >> 20) +
                   " MiB of text here: does a variable or a file repeat itself?");
  }
  [[noreturn]] void fail_of_depth() {
    fail_of_size("values are nested too deeply: the limit is " + std::to_string(values_nested_max));
  }
  [[noreturn]] void fail_of_size(const std::string& what) {
    throw valueless_error(placed(at_.here(), what));
  }

  /// After a value of a map or an array. returns: whether its end stands here.
  bool end_value(char closing, const std::string& what) {
    at_.skip_blanks();
    if (at_.peek() == closing) return true;
    if (at_.peek() == '\n' || at_.at_comment()) return false;
    if (at_.peek() != ',' && (at_.peek() != ';' || closing != '}')) fail_at_end(what, closing);
    at_.take();
    return false;
  }

  [[noreturn]] void fail_at_end(const std::string& what, char closing) {
    at_.fail_at_character("Expected " + what + " value terminator \",\" or " + what +
                              " terminator \"" + closing + "\", but got ",
                          " instead.");
  }
  [[noreturn]] void fail_in_map() { at_.fail("Unexpected EOF processing map."); }

  void end_top_value() {
    at_.skip_blanks();
    if (at_.at_end() || at_.peek() == '\n' || at_.at_comment()) return;
    if (at_.peek() != ',' && at_.peek() != ';' && at_.peek() != '}')
      at_.fail_at_character(
          "Expected a top-level value to end with a new line, comment or EOF, but got ",
          " instead.");
    at_.take();
  }

  void include(growing_map& into, bool in_map) {
    at_.skip_blanks();
    if (at_.peek() == '\n') {
      at_.take();
      at_.fail("Expected include value but found new line");
    }
    const std::string name = read_include_name(in_map);
    // Always below the including file's folder, as nats-server has it, even where it is absolute.
    const auto folder = std::filesystem::path(path_).parent_path();
    const std::string path = (folder / ("./" + name)).lexically_normal().string();
    const std::string fault = "error parsing include file '" + name + "', ";
    if (depth_ >= includes_nested_max || !all_.used.take_include())
      throw syntax_error(
          placed(at_.here(), fault + "too many files include each other: the limits are " +
                                 std::to_string(includes_nested_max) + " levels and " +
                                 std::to_string(includes_max) + " files"));
    result<std::string> file = all_.from.open(path);
    if (!file) throw syntax_error(fault + "open " + path + ": " + file.error());
    try {
      for (entry& one : reader(all_, path, *file, {depth_ + 1, nested_}).read())
        into.set(std::move(one));
    } catch (const syntax_error& error) {
      throw syntax_error(fault + error.what());
    }
  }

  std::string read_include_name(bool in_map) {
    if (at_.peek() == '"' || at_.peek() == '\'') return read_quoted(at_);
    std::string name;
    while (!at_.at_end() && !at_.at_blank() && at_.peek() != '\n' && at_.peek() != ';' &&
           !(in_map && at_.peek() == '}'))
      name += at_.take();
    return name;
  }

  shared& all_;
  std::string path_;
  text_cursor at_;
  int depth_;
  int nested_;
  std::vector<growing_map*> scopes_;  ///< the maps being read, the innermost last
};

}  // namespace

read_result read_configuration(const std::string& path, const sources& from) {
  reader::shared all{from, expansion(from.most)};
  try {
    const result<std::string> file = from.open(path);
    if (!file) return {{}, "open " + path + ": " + file.error()};
    map content = reader(all, path, *file, {}).read();
    return {std::move(content), "", std::move(all.notes)};
  } catch (const syntax_error& error) {
    return {{}, error.what()};
  } catch (const std::bad_alloc&) {
    return {{}, path + ": there is not enough memory for this configuration"};
  }
}

}  // namespace wirebird::config

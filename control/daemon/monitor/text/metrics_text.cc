#include "control/daemon/monitor/text/metrics_text.hh"

#include "control/common/go_text.hh"

#include <cctype>

namespace wirebird::control {

namespace {

constexpr std::string_view prefix = "wirebird_";

const char* type_name(metric_type type) noexcept {
  switch (type) {
    case metric_type::counter: return "counter";
    case metric_type::gauge: return "gauge";
    case metric_type::histogram: break;
  }
  return "histogram";
}

std::string label_text(std::string_view value) {
  std::string made;
  for (const char letter : value) {
    if (letter == '"' || letter == '\\') made += '\\';
    if (letter == '\n')
      made += "\\n";
    else
      made += letter;
  }
  return made;
}

}  // namespace

void metrics_text::begin(std::string_view name, metric_type type, std::string_view help) {
  name_ = std::string(prefix).append(name);
  std::string sentence(help);
  if (!sentence.empty())
    sentence.front() =
        static_cast<char>(std::toupper(static_cast<unsigned char>(sentence.front())));
  text_ += "# HELP " + name_ + " " + sentence + ".\n";
  text_ += "# TYPE " + name_ + " " + type_name(type) + "\n";
}

void metrics_text::add(labels with, double value) {
  add("", with, go_number(value));
}

void metrics_text::add(std::string_view suffix, labels with, const std::string& value) {
  text_.append(name_).append(suffix);
  char before = '{';
  for (const auto& [name, content] : with) {
    text_ += before;
    text_.append(name).append("=\"").append(label_text(content)).append("\"");
    before = ',';
  }
  if (with.size() > 0) text_ += '}';
  text_.append(" ").append(value).append("\n");
}

}  // namespace wirebird::control

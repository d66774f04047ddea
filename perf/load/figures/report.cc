#include "perf/load/figures/report.hh"

#include "perf/load/figures/csv.hh"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ostream>

namespace wirebird::load {

namespace {

// 1234567 -> "1,234,567"
std::string grouped(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (auto place = static_cast<std::ptrdiff_t>(digits.size()) - 3; place > 0; place -= 3) {
    digits.insert(static_cast<std::size_t>(place), 1, ',');
  }
  return digits;
}

std::string decimal(double number, const char* format) {
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), format, number);
  return text.data();
}

std::string for_people(const std::variant<std::string, std::uint64_t, double>& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* number = std::get_if<std::uint64_t>(&value)) return grouped(*number);
  const double number = std::get<double>(value);
  if (number >= 1000) return grouped(static_cast<std::uint64_t>(number + 0.5));
  return decimal(number, number >= 100 ? "%.1f" : "%.2f");
}

std::string json_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (static_cast<unsigned char>(c) < 0x20) {
      out += ' ';
    } else {
      out += c;
    }
  }
  return out + '"';
}

std::string for_json(const std::variant<std::string, std::uint64_t, double>& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return json_string(*text);
  if (const auto* number = std::get_if<std::uint64_t>(&value)) return std::to_string(*number);
  return decimal(std::get<double>(value), "%.3f");
}

}  // namespace

void report::add(std::string_view key, std::string_view text) {
  figures_.push_back({std::string(key), std::string(text)});
}

void report::add(std::string_view key, std::uint64_t number) {
  figures_.push_back({std::string(key), number});
}

void report::add(std::string_view key, double number) {
  figures_.push_back({std::string(key), number});
}

void report::prepend_figures(const report& other) {
  figures_.insert(figures_.begin(), other.figures_.begin(), other.figures_.end());
}

double report::number(std::string_view key) const {
  const auto found = std::ranges::find(figures_, key, &figure::key);
  if (found == figures_.end()) return 0;
  if (const auto* whole = std::get_if<std::uint64_t>(&found->value))
    return static_cast<double>(*whole);
  const auto* real = std::get_if<double>(&found->value);
  return real != nullptr ? *real : 0;
}

void report::print_text(std::ostream& out) const {
  std::size_t width = 0;
  for (const figure& entry : figures_) width = std::max(width, entry.key.size());
  for (const figure& entry : figures_) {
    if (!entry.is_in_text) continue;
    const bool is_text = std::holds_alternative<std::string>(entry.value);
    const std::string value = for_people(entry.value);
    const std::size_t indent = is_text || value.size() >= 16 ? 0 : 16 - value.size();
    out << "  " << entry.key << std::string(width - entry.key.size() + 2 + indent, ' ') << value
        << '\n';
  }
  for (const warning& each : warnings_)
    out << "WARNING: this result is invalid: " << each.text << '\n';
  for (const std::string& text : faults_) out << "FAULT: " << text << '\n';
}

void report::print_json(std::ostream& out) const {
  out << '{';
  for (const figure& entry : figures_) {
    out << json_string(entry.key) << ": " << for_json(entry.value) << ", ";
  }
  out << "\"warnings\": [";
  for (std::size_t i = 0; i < warnings_.size(); ++i)
    out << (i > 0 ? ", " : "") << json_string(warnings_[i].text);
  out << "], \"faults\": [";
  for (std::size_t i = 0; i < faults_.size(); ++i)
    out << (i > 0 ? ", " : "") << json_string(faults_[i]);
  out << "]}\n";
}

std::string report::csv() const {
  std::vector<std::string> keys, values;
  for (const figure& entry : figures_) {
    keys.push_back(entry.key);
    const auto* const text = std::get_if<std::string>(&entry.value);
    values.push_back(text != nullptr ? *text : for_json(entry.value));
  }
  std::string warnings, faults;
  for (const warning& each : warnings_) warnings += (warnings.empty() ? "" : "; ") + each.text;
  for (const std::string& each : faults_) faults += (faults.empty() ? "" : "; ") + each;
  keys.insert(keys.end(), {"warnings", "faults"});
  values.insert(values.end(), {warnings, faults});
  return csv_line(keys) + csv_line(values);
}

}  // namespace wirebird::load

// What a run found: figures in the order they were added, and faults. Printed once at the end, for
// people or as one JSON object for scripts; both show the same keys.
#pragma once

#include "perf/load/figures/histogram.hh"

#include <cstdint>
#include <iosfwd>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace wirebird::load {

// Why the figures of a run do not describe the server.
enum class flaw : std::uint8_t { foreign_messages, generator_starved, generator_limit };

class report {
 public:
  // Keys are snake_case and end in their unit where they have one.
  void add(std::string_view key, std::string_view text);
  void add(std::string_view key, std::uint64_t number);
  void add(std::string_view key, double number);
  void hide_last_from_text() { figures_.back().is_in_text = false; }
  void prepend_figures(const report& other);
  // returns: 0 if there is no such number.
  [[nodiscard]] double number(std::string_view key) const;

  // The distribution behind the run's percentiles, for merging; null if it has none.
  void keep_latency(const histogram& spans) { latency_ = std::make_shared<histogram>(spans); }
  [[nodiscard]] const histogram* latency() const { return latency_.get(); }

  // The result is invalid. The exit code stays as it is.
  struct warning {
    flaw kind;
    std::string text;
  };
  void warn(flaw kind, std::string text) { warnings_.push_back({kind, std::move(text)}); }
  [[nodiscard]] const std::vector<warning>& warnings() const { return warnings_; }

  // Something was delivered wrongly or not at all; the exit code becomes 1.
  void fault(std::string text) { faults_.push_back(std::move(text)); }
  // A fault that explains the others, and so comes before them.
  void add_cause(std::string text) { faults_.insert(faults_.begin(), std::move(text)); }
  [[nodiscard]] const std::vector<std::string>& faults() const { return faults_; }
  [[nodiscard]] bool failed() const { return !faults_.empty(); }

  void print_text(std::ostream& out) const;
  void print_json(std::ostream& out) const;
  // A line with the keys of the JSON, and one with their values.
  [[nodiscard]] std::string csv() const;

 private:
  struct figure {
    std::string key;
    std::variant<std::string, std::uint64_t, double> value;
    bool is_in_text = true;
  };
  std::vector<figure> figures_;
  std::vector<std::string> faults_;
  std::vector<warning> warnings_;
  std::shared_ptr<const histogram> latency_;
};

}  // namespace wirebird::load

#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::control {

enum class metric_type { counter, gauge, histogram };

/// Metrics in Prometheus' text format, version 0.0.4. Any thread, one at a time.
class metrics_text {
 public:
  /// Name and value of each label; values may be any UTF-8.
  using labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  /// Begins a metric; the samples that follow are its own. `name`: without the prefix `wirebird_`,
  /// in base units, and `_total` at the end of a counter. `help`: a phrase without a full stop.
  void begin(std::string_view name, metric_type, std::string_view help);
  void add(labels with, std::uint64_t value) { add("", with, std::to_string(value)); }
  void add(labels, double value);
  /// `suffix`: `_bucket`, `_sum` or `_count` of a histogram.
  void add(std::string_view suffix, labels, const std::string& value);

  [[nodiscard]] std::string take() && { return std::move(text_); }

 private:
  std::string name_;
  std::string text_;
};

}  // namespace wirebird::control

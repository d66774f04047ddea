// Draws charts as SVG elements. Each is complete in itself, so it can also be saved as a file.
#pragma once

#include "perf/load/comparison/texts.hh"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace wirebird::load {

struct chart_frame {
  std::string id;
  std::string title;
  std::vector<std::string> servers;  ///< their labels, in the order of their colours
  std::string footnote{};
};

struct chart_point {
  double x = 0;
  double y = 0;  ///< microseconds
  bool is_invalid = false;
};

struct chart_curve {
  std::size_t server = 0;
  bool is_dashed = false;
  bool has_markers = false;
  std::vector<chart_point> points{};
};

/// A logarithmic axis with a tick at each power of ten.
struct chart_axis {
  std::string title;
  std::function<std::string(double)> tick_text;
};

/// A vertical line, where a server is saturated.
struct chart_limit {
  std::size_t server = 0;
  double x = 0;
};

struct chart_bar {
  double value = 0;  ///< 0: only the text is shown
  double least = 0;
  double most = 0;
  bool is_invalid = false;
  std::string text{};
  bool is_open = false;  ///< the true bar is longer
};

struct bar_group {
  std::string title;
  std::vector<chart_bar> bars;  ///< one for each server
};

/// These two return a chart twice: with the class `broad`, and with the class `narrow` in a layout
/// for a phone. The style of the page shows one of them.
[[nodiscard]] std::string latency_chart(const chart_frame&, int width, const chart_axis&,
                                        const std::vector<chart_curve>&,
                                        const std::vector<chart_limit>& = {});
/// Each group has a scale of its own, which begins at 0.
[[nodiscard]] std::string bar_chart(const chart_frame&, const std::vector<bar_group>&);

}  // namespace wirebird::load

#include "perf/load/comparison/charts.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <iomanip>
#include <limits>
#include <ranges>
#include <sstream>

namespace wirebird::load {

namespace {

/// From the palette of Okabe and Ito, which colour-blind readers can tell apart.
constexpr std::array server_colours{"#0072b2", "#d55e00", "#009e73", "#cc79a7",
                                    "#e69f00", "#56b4e9", "#000000", "#999999"};
constexpr double margin = 16;
constexpr double line_height = 18;
/// What a phone of 375 pixels has beside the page's margins.
constexpr int narrow_width = 340;
/// No common text of 13 pixels is wider.
constexpr double character_width = 7;

const char* colour_of(std::size_t server) {
  return server_colours.at(server % server_colours.size());
}

/// Writes the title and the legend at once, and the footnote at the end.
class svg_canvas {
 public:
  svg_canvas(const chart_frame& frame, double width) : frame_(frame), width_(width) {
    out_ << std::fixed << std::setprecision(1);
    top_ =
        paragraph(24, frame.title, 1.3 * character_width, R"(font-size="15" font-weight="600")") +
        22;
    double x = margin;
    for (std::size_t i = 0; i < frame.servers.size(); ++i) {
      const std::string label = cut_text(frame.servers[i], characters_in(character_width) - 2);
      const double length = 34 + character_width * static_cast<double>(width_of(label));
      if (x > margin && x + length > width) {
        x = margin;
        top_ += line_height;
      }
      box(x, top_ - 10, 11, 11, colour_of(i), 1);
      text(x + 16, top_, label);
      x += length;
    }
  }

  [[nodiscard]] bool is_narrow() const { return width_ == narrow_width; }
  /// Where the space for the data begins.
  [[nodiscard]] double top() const { return top_ + line_height; }

  void text(double x, double y, std::string_view words, std::string_view attributes = {}) {
    out_ << "<text x=\"" << x << "\" y=\"" << y << "\" " << attributes << '>' << html_text(words)
         << "</text>\n";
  }
  /// Breaks the text into lines that fit. returns: the y of the last line.
  double paragraph(double y, std::string_view words, double each_width,
                   std::string_view attributes = {}) {
    const std::size_t fitting = characters_in(each_width);
    std::string line;
    for (const auto part : std::views::split(words, ' ')) {
      const std::string word = cut_text({part.begin(), part.end()}, fitting);
      if (!line.empty() && width_of(line) + 1 + width_of(word) > fitting) {
        text(margin, y, line, attributes);
        line.clear();
        y += line_height;
      }
      line.append(line.empty() ? "" : " ").append(word);
    }
    text(margin, y, line, attributes);
    return y;
  }
  void box(double x, double y, double width, double height, const char* colour, double opacity) {
    out_ << "<rect x=\"" << x << "\" y=\"" << y << "\" width=\"" << width << "\" height=\""
         << height << "\" fill=\"" << colour << "\" opacity=\"" << opacity << "\"/>\n";
  }
  void line(const std::vector<chart_point>& points, const char* colour,
            std::string_view attributes = {}) {
    out_ << R"(<polyline fill="none" stroke=")" << colour << "\" " << attributes << " points=\"";
    for (const chart_point& each : points) out_ << each.x << ',' << each.y << ' ';
    out_ << "\"/>\n";
  }
  void marker(const chart_point& at, const char* colour) {
    out_ << "<circle cx=\"" << at.x << "\" cy=\"" << at.y << R"(" r="3.5" stroke=")" << colour
         << "\" fill=\"" << (at.is_invalid ? "#fff" : colour) << "\"/>\n";
  }

  [[nodiscard]] std::string finish(double bottom) {
    if (!frame_.footnote.empty())
      bottom = paragraph(bottom + line_height, frame_.footnote, 0.93 * character_width,
                         R"(fill="#555" font-size="12")");
    std::ostringstream all;
    all << "<svg id=\"" << frame_.id
        << (is_narrow() ? R"(-narrow" class="narrow)" : R"(" class="broad)")
        << R"(" xmlns="http://www.w3.org/2000/svg" role="img")"
        << " width=\"" << width_ << "\" viewBox=\"0 0 " << width_ << ' ' << bottom + margin
        << R"(" font-family="sans-serif" font-size="13" fill="#222">)"
        << "\n<title>" << html_text(frame_.title)
        << R"(</title><rect width="100%" height="100%" fill="#fff"/>)" << '\n'
        << out_.str() << "</svg>\n";
    return all.str();
  }

 private:
  [[nodiscard]] std::size_t characters_in(double each_width) const {
    return static_cast<std::size_t>((width_ - 2 * margin) / each_width);
  }

  const chart_frame& frame_;
  double width_;
  double top_ = 0;
  std::ostringstream out_;
};

/// Maps whole powers of ten, which enclose the values, to a range of pixels.
struct log_scale {
  double from_pixel;
  double to_pixel;
  int first = std::numeric_limits<int>::max();
  int last = std::numeric_limits<int>::min();

  [[nodiscard]] static double exponent_of(double value) { return std::log10(std::max(value, 0.1)); }
  void include(double value) {
    constexpr double rounding = 1e-9;
    first = std::min(first, static_cast<int>(std::floor(exponent_of(value) + rounding)));
    last = std::max({last, static_cast<int>(std::ceil(exponent_of(value) - rounding)), first + 1});
  }
  [[nodiscard]] double pixel_of(double value) const {
    return from_pixel + (to_pixel - from_pixel) * (exponent_of(value) - first) / (last - first);
  }
};

void draw_grid(svg_canvas& canvas, const log_scale& across, const log_scale& up,
               const chart_axis& axis) {
  constexpr double label_width = 52;
  const double spacing = (across.to_pixel - across.from_pixel) / (across.last - across.first);
  const int labelled = static_cast<int>(std::ceil(label_width / spacing));
  for (int power = across.first; power <= across.last; ++power) {
    const double value = std::pow(10.0, power);
    const double x = across.pixel_of(value);
    canvas.line({{x, up.from_pixel}, {x, up.to_pixel}}, "#ddd");
    if ((power - across.first) % labelled != 0) continue;
    canvas.text(x, up.from_pixel + line_height, axis.tick_text(value), R"(text-anchor="middle")");
  }
  for (int power = up.first; power <= up.last; ++power) {
    const double value = std::pow(10.0, power);
    const double y = up.pixel_of(value);
    canvas.line({{across.from_pixel, y}, {across.to_pixel, y}}, "#ddd");
    canvas.text(across.from_pixel - 6, y + 4, rounded_text(value, quantity_kind::microseconds),
                R"(text-anchor="end")");
  }
  canvas.text((across.from_pixel + across.to_pixel) / 2, up.from_pixel + 2 * line_height,
              axis.title, R"(text-anchor="middle" fill="#555")");
}

std::string draw_curves(const chart_frame& frame, int width, const chart_axis& axis,
                        const std::vector<chart_curve>& curves,
                        const std::vector<chart_limit>& limits) {
  svg_canvas canvas(frame, width);
  log_scale across{70, width - 36.0};
  log_scale up{canvas.top() + 110 + width / 5.0, canvas.top()};
  for (const chart_curve& curve : curves) {
    for (const chart_point& each : curve.points) {
      across.include(each.x);
      up.include(each.y);
    }
  }
  if (up.first > up.last) {
    chart_frame without_caption = frame;
    without_caption.footnote = "There are too few samples.";
    svg_canvas empty(without_caption, width);
    return empty.finish(empty.top());
  }
  for (const chart_limit& each : limits) across.include(each.x);
  draw_grid(canvas, across, up, axis);
  for (const chart_limit& each : limits) {
    const double x = across.pixel_of(each.x);
    canvas.line({{x, up.from_pixel}, {x, up.to_pixel}}, colour_of(each.server),
                R"(stroke-width="5" opacity="0.3")");
  }
  for (chart_curve curve : curves) {
    for (chart_point& each : curve.points)
      each = {across.pixel_of(each.x), up.pixel_of(each.y), each.is_invalid};
    canvas.line(
        curve.points, colour_of(curve.server),
        curve.is_dashed ? R"(stroke-width="2" stroke-dasharray="6 4")" : R"(stroke-width="2")");
    for (const chart_point& each : curve.points)
      if (curve.has_markers) canvas.marker(each, colour_of(curve.server));
  }
  return canvas.finish(up.from_pixel + 2 * line_height);
}

std::string draw_bars(const chart_frame& frame, int width, const std::vector<bar_group>& groups) {
  constexpr double bar_height = 14, pitch = 16, titles_width = 190, texts_width = 150;
  svg_canvas canvas(frame, width);
  const bool has_titles_above =
      canvas.is_narrow() || std::ranges::any_of(groups, [](const bar_group& each) {
        return character_width * static_cast<double>(width_of(each.title)) > titles_width - 10;
      });
  const double left = has_titles_above ? margin : titles_width;
  const double longest = width - left - texts_width;
  double y = canvas.top();
  for (const bar_group& group : groups) {
    double largest = 1e-9;
    for (const chart_bar& bar : group.bars) largest = std::max(largest, bar.most);
    const auto x_of = [&](double value) { return left + longest * value / largest; };
    if (has_titles_above)
      y = canvas.paragraph(y + 10, group.title, character_width) + 6;
    else
      canvas.text(left - 10, y + pitch * static_cast<double>(group.bars.size()) / 2 + 4,
                  group.title, R"(text-anchor="end")");
    for (std::size_t server = 0; server < group.bars.size(); ++server, y += pitch) {
      const chart_bar& bar = group.bars[server];
      const double middle = y + bar_height / 2;
      const double end = x_of(bar.value);
      canvas.box(left, y, end - left, bar_height, colour_of(server),
                 bar.is_invalid || bar.is_open ? 0.3 : 1);
      double text_x = x_of(bar.most) + 6;
      if (bar.is_open) {
        // An outline without its right side, which goes on in dots.
        const double top = y + 1, bottom = y + bar_height - 1, beyond = end + 24;
        canvas.line({{end, top}, {left + 1, top}, {left + 1, bottom}, {end, bottom}},
                    colour_of(server), R"(class="open" stroke-width="2")");
        for (const double edge : {top, bottom})
          canvas.line({{end, edge}, {beyond, edge}}, colour_of(server),
                      R"(stroke-width="2" stroke-dasharray="2 3")");
        text_x = std::max(text_x, beyond + 4);
      }
      canvas.line({{x_of(bar.least), middle}, {x_of(bar.most), middle}}, "#222");
      canvas.text(text_x, middle + 4, bar.text, R"(font-size="12")");
    }
    y += 10;
  }
  return canvas.finish(y - 6);
}

}  // namespace

std::string latency_chart(const chart_frame& frame, int width, const chart_axis& axis,
                          const std::vector<chart_curve>& curves,
                          const std::vector<chart_limit>& limits) {
  return draw_curves(frame, width, axis, curves, limits) +
         draw_curves(frame, narrow_width, axis, curves, limits);
}

std::string bar_chart(const chart_frame& frame, const std::vector<bar_group>& groups) {
  return draw_bars(frame, 900, groups) + draw_bars(frame, narrow_width, groups);
}

}  // namespace wirebird::load

#include "control/commands/top/findings_text.hh"

#include "control/commands/command_line.hh"
#include "control/common/go_text.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

namespace wirebird::commands {

namespace {

/// Takes words from the front of `rest`, as many as fit into a line of advice.
std::string take_advice_line(std::string& rest) {
  constexpr std::size_t columns = 80;
  const std::size_t end = rest.size() <= columns ? rest.npos : rest.rfind(' ', columns);
  std::string line = rest.substr(0, end);
  rest.erase(0, line.size() + 1);
  return line;
}

}  // namespace

bool is_active_finding(const boost::json::value& finding) {
  return text_at(finding, "/state") == "active";
}

void print_findings(const boost::json::value& findingz, bool with_advice) {
  const boost::json::array& list = list_at(findingz, "/findings");
  int kind_width = 4;
  for (const boost::json::value& each : list)
    kind_width = std::max(kind_width, static_cast<int>(name_at(each, "/kind").size()));
  const auto print = [kind_width](std::string_view severity, std::string_view age,
                                  std::string_view kind, std::string_view text) {
    std::printf("%-8s %7s  %-*s  %s\n", terminal_text(severity).c_str(), std::string(age).c_str(),
                kind_width, terminal_text(kind).c_str(), terminal_text(text).c_str());
  };
  print("SEVERITY", "AGE", "KIND", "FINDING");
  for (std::size_t i = 0; i < list.size(); ++i) {
    const boost::json::value& one = list[i];
    const std::string kind = name_at(one, "/kind");
    const std::int64_t age_ns =
        std::int64_t{number_at<std::uint32_t>(one, "/age_seconds")} * 1'000'000'000;
    print(text_at(one, is_active_finding(one) ? "/severity" : "/state"), control::uptime(age_ns),
          kind, text_at(one, "/text"));
    const bool ends_kind = i + 1 == list.size() || name_at(list[i + 1], "/kind") != kind ||
                           !is_active_finding(list[i + 1]);
    if (!is_active_finding(one) || !ends_kind) continue;
    if (const std::uint64_t more = number_at(json_at(findingz, "/omitted"), '/' + kind); more > 0)
      print(text_at(one, "/severity"), "", kind,
            "There are " + std::to_string(more) + " more of this kind.");
    for (std::string advice = with_advice ? text_at(one, "/advice") : ""; !advice.empty();)
      print("", "", "", take_advice_line(advice));
  }
}

void print_unchecked(const boost::json::value& findingz) {
  for (const boost::json::value& each : list_at(findingz, "/unchecked"))
    std::printf("Not checked: %s, because %s.\n", terminal_text(text_at(each, "/node")).c_str(),
                terminal_text(text_at(each, "/reason")).c_str());
}

}  // namespace wirebird::commands

#include "control/daemon/findings/finding.hh"

#include "control/common/go_text.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <sstream>

namespace wirebird::control::findings {

finding& finding::about(const std::string& key, std::string_view text) {
  if (!text.empty()) texts[key] = text;
  return *this;
}

finding& finding::about(const std::string& key, std::uint64_t number) {
  numbers[key] = number;
  return *this;
}

finding& finding::since(std::int64_t wall_ns) {
  since_ns = wall_ns;
  return *this;
}

finding& finding::operator<<(std::string_view text) {
  if (parts.empty() || !parts.back().of.empty()) parts.emplace_back();
  parts.back().text += text;
  return *this;
}

finding& finding::operator<<(part next) {
  parts.push_back(std::move(next));
  return *this;
}

finding& observations::add(known_kind what, const node_name& node, std::string_view key) {
  return add_shared(what, node, node.id + (key.empty() ? "" : " ") + std::string(key));
}

finding& observations::add_shared(known_kind what, const node_name& reporter,
                                  std::string_view key) {
  return list.emplace_back(finding{.id = std::string(what.is.name) + ' ' + std::string(key),
                                   .kind = std::string(what.is.name),
                                   .is_critical = what.is.is_critical,
                                   .advice = std::string(what.is.advice),
                                   .node = reporter});
}

void add_finding(json_text& out, const finding& one, std::int64_t now_ns) {
  const auto text_of = [&one](const part& each) -> std::string_view {
    return each.of == node_part ? one.node.label : each.text;
  };
  std::string sentence;
  for (const part& each : one.parts) sentence += text_of(each);
  out.begin_object();
  out.add("id", one.id);
  out.add("kind", one.kind);
  out.add("severity", severity_name(one.is_critical));
  out.add("state", one.is_active ? "active" : "resolved");
  out.add("since", go_time(one.since_ns));
  out.add("last_seen", go_time(one.last_seen_ns));
  out.add("age_seconds", std::max<std::int64_t>(now_ns - one.since_ns, 0) / 1'000'000'000);
  out.add("text", sentence);
  out.begin_array("parts");
  for (const part& each : one.parts) {
    out.begin_object();
    out.add("text", text_of(each));
    out.add_unless_empty("of", each.of);
    out.end_object();
  }
  out.end_array();
  out.add("advice", one.advice);
  out.begin_object("subject");
  out.add("node_id", one.node.id);
  out.add("node", one.node.label);
  for (const auto& [key, text] : one.texts) out.add(key, text);
  for (const auto& [key, number] : one.numbers) out.add(key, number);
  out.end_object();
  out.end_object();
}

std::optional<finding> read_finding(const boost::json::value& from) {
  finding made{.id = text_at(from, "/id"),
               .kind = name_at(from, "/kind"),
               .is_critical = name_at(from, "/severity") == severity_name(true),
               .is_active = name_at(from, "/state") == "active",
               .since_ns = read_time(name_at(from, "/since")),
               .last_seen_ns = read_time(name_at(from, "/last_seen")),
               .advice = text_at(from, "/advice"),
               .node = {name_at(from, "/subject/node_id"), name_at(from, "/subject/node")}};
  if (made.id.empty() || made.kind.empty() || made.since_ns == 0 || made.last_seen_ns == 0)
    return std::nullopt;
  for (const boost::json::value& each : list_at(from, "/parts"))
    made.parts.push_back({text_at(each, "/text"), name_at(each, "/of")});
  if (const boost::json::object* const subject = json_at(from, "/subject").if_object())
    for (const auto& each : *subject) {
      if (each.key() == "node_id" || each.key() == "node") continue;
      if (each.value().is_string())
        made.texts[std::string(each.key())] = text_at(each.value());
      else
        made.numbers[std::string(each.key())] = number_at(each.value());
    }
  return made;
}

std::int64_t read_time(std::string_view text) {
  // Nanoseconds since 1970 overflow in the year 2262.
  if (!text.starts_with("20") && !text.starts_with("19")) return 0;
  std::istringstream in{std::string(text)};
  std::chrono::sys_time<std::chrono::nanoseconds> time;
  in >> std::chrono::parse("%FT%TZ", time);
  return in.fail() ? 0 : std::max<std::int64_t>(time.time_since_epoch().count(), 0);
}

double real_at(const boost::json::value& root, std::string_view path) {
  constexpr double real_max = 1e15;  // any integer type holds it, also after a multiplication
  const boost::json::value& found = json_at(root, path);
  const double number =
      found.is_double() ? found.get_double() : static_cast<double>(number_at(found));
  return std::clamp(number, 0.0, real_max);
}

std::string grouped(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (auto at = std::ssize(text) - 3; at > 0; at -= 3) text.insert(text.begin() + at, ',');
  return text;
}

std::string plural(std::uint64_t number, std::string_view noun) {
  return grouped(number) + ' ' + std::string(noun) + (number == 1 ? "" : "s");
}

std::string span_text(std::uint64_t seconds) {
  if (seconds < 120) return std::to_string(seconds) + " s";
  return seconds < 7200 ? std::to_string(seconds / 60) + " min"
                        : std::to_string(seconds / 3600) + " h";
}

std::string percent_text(double percent) {
  return std::to_string(std::llround(percent)) + " %";
}

part name_client(finding& in, const boost::json::value& row, std::string_view name_path) {
  const std::uint64_t cid = number_at(row, "/cid");
  std::string name = name_at(row, name_path);
  in.about("cid", cid).about("client", name).about("ip", name_at(row, "/ip"));
  in.about("account", name_at(row, "/account"));
  if (const std::uint64_t port = number_at(row, "/port"); port != 0) in.about("port", port);
  return {name.empty() ? "client " + std::to_string(cid) : std::move(name), "client"};
}

}  // namespace wirebird::control::findings

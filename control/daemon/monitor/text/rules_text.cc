#include "control/daemon/monitor/text/rules_text.hh"

#include <string>
#include <vector>

namespace wirebird::control {

namespace {

void add_subjects(json_text& out, std::string_view key, const std::vector<std::string>& subjects) {
  if (subjects.empty()) return;
  out.begin_array(key);
  for (const std::string& each : subjects) out.element(each);
  out.end_array();
}

}  // namespace

void add_rules(json_text& out, std::string_view key, const protocol::subject_rules& rules) {
  if (rules.empty()) return;
  out.begin_object(key);
  add_subjects(out, "allow", rules.allow);
  add_subjects(out, "deny", rules.deny);
  out.end_object();
}

}  // namespace wirebird::control

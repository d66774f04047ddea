#include "control/config/reload.hh"

#include "control/config/openness.hh"
#include "control/config/rows/option.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

std::string current_text(const option& row, const options& of) {
  const std::optional<value> content = row.type.current(of);
  return content ? printed(*content) : "";
}

void compare(const option& row, reload_plan& plan, const options& now, const options& next) {
  const std::string said(row.reload.text());
  const std::string name(row.name());
  switch (row.reload.what()) {
    case reload_rule::action::none: break;
    case reload_rule::action::judge: row.reload.by()(plan, now, next); break;
    case reload_rule::action::refuse:
      plan.refuse_change(said.empty() ? name : said, current_text(row, now),
                         current_text(row, next));
      break;
    case reload_rule::action::apply:
      if (std::string text = current_text(row, next); text != current_text(row, now))
        plan.add_change(said.empty() ? "Reloaded: " + name + " = " + text : said);
      break;
  }
}

}  // namespace

void reload_plan::add_change(const std::string& line) {
  if (std::ranges::find(changes, line) == changes.end()) changes.push_back(line);
}

void reload_plan::refuse_change(const std::string& name, const std::string& now,
                                const std::string& next) {
  if (now != next && refusal.empty())
    refusal = "config reload not supported for " + name + ": old=" + now + ", new=" + next;
}

reload_plan plan_reload(const options& now, const options& next) {
  reload_plan plan;
  for (const option_table& table : all_options())
    for (const option& row : table.rows) compare(row, plan, now, next);
  if (plan.refusal.empty()) plan.refusal = opened_by_absence(now, next);
  for (const std::string& note : next.notes)
    if (std::ranges::find(now.notes, note) == now.notes.end()) plan.warnings.push_back(note);
  return plan;
}

}  // namespace wirebird::config

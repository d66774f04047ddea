#include "control/config/reload.hh"

#include "control/config/access/refusals.hh"
#include "control/config/openness.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

/// An option, behind the options whose values enclose it.
using option_path = std::vector<const option*>;

/// Appends the text of the last option of `path`, for each block in `within` that has it.
void append_values(std::span<const option* const> path, const value& within, bool is_keyed,
                   std::string& text) {
  if (path.size() == 1) {
    text.append(text.empty() ? "" : " ").append(printed(within));
    return;
  }
  for (const value& block : elements_of(within)) {
    if (block.as<map>() == nullptr) continue;
    for (const entry& field : *block.as<map>()) {
      if (is_keyed)
        append_values(path, field.content, false, text);
      else if (field.key == path[1]->name())
        append_values(path.subspan(1), field.content, path.size() > 2 && path[1]->inner->is_keyed,
                      text);
    }
  }
}

std::string current_text(const option_path& path, const options& of) {
  const bool is_nested = path.size() > 1;
  std::string text;
  if (const auto content = path[0]->print(&of, defaults_of<options>()))
    append_values(path, *content, is_nested && path[0]->inner->is_keyed, text);
  if (!text.empty() || !is_nested) return text;
  return path.back()->printed_default(path[path.size() - 2]->inner->defaults());
}

void compare(const option_path& path, const reload_rule& rule, reload_plan& plan,
             const options& now, const options& next) {
  if (const nested_block* const inner = path.back()->inner)
    for (const option& field : inner->rows) {
      option_path longer = path;
      longer.push_back(&field);
      compare(longer, field.reload, plan, now, next);
    }
  const std::string said(rule.text());
  std::string name;
  for (const option* const each : path) name.append(name.empty() ? "" : " ").append(each->name());
  switch (rule.what()) {
    case reload_rule::action::inherit:
    case reload_rule::action::none: break;
    case reload_rule::action::judge:
      if (rule.by() != nullptr) rule.by()(plan, now, next);
      break;
    case reload_rule::action::refuse:
      if (path.back()->is_unchanged != nullptr && path.back()->is_unchanged(now, next)) break;
      plan.refuse_change(said.empty() ? name : said, current_text(path, now),
                         current_text(path, next));
      break;
    case reload_rule::action::apply:
      if (std::string text = current_text(path, next); text != current_text(path, now))
        plan.add_change(said.empty() ? "Reloaded: " + name + " = " + text : said);
      break;
  }
}

void compare_table(const option_table& table, reload_plan& plan, const options& now,
                   const options& next) {
  const bool is_unused = table.is_used != nullptr && !table.is_used(now) && !table.is_used(next);
  const bool was_refused = !plan.refusal.empty();
  for (const option& row : table.rows) compare({&row}, table.rule_of(row), plan, now, next);
  if (!is_unused || was_refused || plan.refusal.empty()) return;
  plan.refusal.clear();
  plan.add_change("Reloaded: " + std::string(table.block) + ", which is not enabled");
}

}  // namespace

void reload_plan::add_change(const std::string& line) {
  if (std::ranges::find(changes, line) == changes.end()) changes.push_back(line);
}

void reload_plan::refuse(std::string reason) {
  if (refusal.empty()) refusal = std::move(reason);
}

void reload_plan::refuse_change(const std::string& name, const std::string& now,
                                const std::string& next) {
  if (now != next)
    refuse("config reload not supported for " + name + ": old=" + now + ", new=" + next);
}

reload_plan plan_reload(const options& now, const options& next) {
  reload_plan plan;
  for (const option_table& table : all_options()) compare_table(table, plan, now, next);
  if (plan.refusal.empty()) plan.refusal = opened_by_absence(now, next);
  for (open_port& each : open_ports(next)) {
    if (admits_strangers(now, each.block))
      plan.errors.push_back("The next start will fail: " + each.refusal);
    else
      plan.refuse(std::move(each.refusal));
  }
  for (const std::string& note : next.notes)
    if (std::ranges::find(now.notes, note) == now.notes.end()) plan.warnings.push_back(note);
  return plan;
}

}  // namespace wirebird::config

#include "control/config/option_list.hh"

#include "control/config/letters.hh"
#include "control/config/rows/row.hh"

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

namespace wirebird::config {

namespace {

std::string code(std::string_view text) {
  return text.empty() ? "" : "`" + std::string(text) + "`";
}

/// Names in a file, each as code.
std::string codes(std::string_view names, std::string_view before = "") {
  std::string text;
  if (names.empty()) return text;
  for (const std::string& name : split(names, ' '))
    text += (text.empty() ? "" : " ") + code(std::string(before) + name);
  return text;
}

/// Markdown takes `<` for the begin of HTML.
std::string plain(std::string_view text) {
  std::string result;
  for (const char one : text) result += one == '<' ? std::string("\\<") : std::string(1, one);
  return result;
}

/// A link to the section with this title.
std::string link_to(std::string_view title) {
  std::string anchor = lower_case(std::string(title));
  std::ranges::replace(anchor, ' ', '-');
  return "[" + std::string(title) + "](#" + anchor + ")";
}

std::string_view reload_of(const reload_rule& rule) {
  switch (rule.what()) {
    case reload_rule::action::apply: return "changes";
    case reload_rule::action::refuse: return "refused";
    case reload_rule::action::judge: return rule.text();
    case reload_rule::action::inherit:
    case reload_rule::action::none: break;
  }
  return "";
}

/// The columns from Value on.
std::string cells_of(const option& row, const reload_rule& rule, const void* defaults) {
  std::string type(row.type.name);
  if (row.inner != nullptr) type.append("; see ").append(link_to(row.inner->title));
  const std::string usual =
      row.default_text.empty() ? code(row.printed_default(defaults)) : code(row.default_text);
  return " | " + type + " | " + usual + " | " + std::string(reload_of(rule)) + " | " +
         plain(row.help) + " |\n";
}

/// The nested blocks in the order of their first use, and the options that have each as a value.
struct block_index {
  std::vector<const nested_block*> blocks;
  std::map<const nested_block*, std::string> uses;

  void add(std::string_view title, std::span<const option> rows) {
    for (const option& row : rows) {
      if (row.inner == nullptr) continue;
      const bool is_new = !uses.contains(row.inner);
      uses[row.inner].append("- " + code(row.name()) + " in ").append(title) += '\n';
      if (!is_new) continue;
      blocks.push_back(row.inner);
      add(row.inner->title, row.inner->rows);
    }
  }
};

}  // namespace

std::string option_list() {
  std::string text =
      "# Options\n\nThis page lists every option of the [configuration file](configuration.md), "
      "with its flag if it has one.\n\nA reload (SIGHUP) that changes a refused option changes "
      "nothing and says so.\n";
  block_index index;
  for (const option_table& table : all_options()) {
    index.add(table.title, table.rows);
    text += "\n## " + std::string(table.title) + "\n";
    if (!table.block.empty()) text += "\nIn the block " + code(table.block) + " of a file.\n";
    text +=
        "\n| In a file | Flag | Value | Default | At a reload | Meaning "
        "|\n|---|---|---|---|---|---|\n";
    for (const option& row : table.rows)
      text += "| " + codes(row.names) + " | " + codes(row.flags, "-") +
              cells_of(row, table.rule_of(row), defaults_of<options>());
  }
  text +=
      "\n## Nested Blocks\n\nA reload treats a field without a rule of its own like the option "
      "that holds its block.\n";
  for (const nested_block* const block : index.blocks) {
    text += "\n### " + std::string(block->title) + "\n\nUsed by:\n\n" + index.uses[block] +
            "\n| Field | Value | Default | At a reload | Meaning |\n|---|---|---|---|---|\n";
    for (const option& row : block->rows)
      text += "| " + codes(row.names) + cells_of(row, row.reload, block->defaults());
  }
  return text;
}

}  // namespace wirebird::config

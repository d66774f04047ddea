#include "control/config/option_list.hh"

#include "control/config/rows/nested_blocks.hh"
#include "control/config/rows/option.hh"

#include <algorithm>
#include <string_view>

namespace wirebird::config {

namespace {

std::string code(std::string_view text) {
  return text.empty() ? "" : "`" + std::string(text) + "`";
}

/// Names in a file, each as code.
std::string codes(std::string_view names, std::string_view before = "") {
  std::string text;
  while (!names.empty()) {
    const auto blank = std::min(names.find(' '), names.size());
    text += (text.empty() ? "" : " ") + code(std::string(before).append(names.substr(0, blank)));
    names.remove_prefix(std::min(blank + 1, names.size()));
  }
  return text;
}

/// Markdown takes `<` for the begin of HTML.
std::string plain(std::string_view text) {
  std::string result;
  for (const char one : text) result += one == '<' ? std::string("\\<") : std::string(1, one);
  return result;
}

std::string default_of(const option& row) {
  if (row.type.current == nullptr) return "";
  const auto content = row.type.current(options());
  // The defaults of a block are listed with its fields.
  return content && content->as<map>() == nullptr ? code(printed(*content)) : "";
}

std::string_view reload_of(const option& row) {
  switch (row.reload.what()) {
    case reload_rule::action::apply: return "changes";
    case reload_rule::action::refuse: return "refused";
    case reload_rule::action::judge: return row.reload.text();
    case reload_rule::action::none: break;
  }
  return "";
}

std::string section_of(const nested_block& block) {
  std::string text = "\n### " + std::string(block.title) + "\n\n" + std::string(block.place) +
                     "\n\n| Field | Value | Default | Meaning |\n|---|---|---|---|\n";
  for (const nested_field& one : block.fields)
    text += "| " + codes(one.names) + " | " + std::string(one.type) + " | " + code(one.usual) +
            " | " + plain(one.help) + " |\n";
  return text;
}

}  // namespace

std::string option_list() {
  std::string text =
      "# Options\n\nThis page is generated from the tables in `control/config/rows/`. To "
      "regenerate it, run\n`WIREBIRD_WRITE_OPTIONS=1 meson test -C BUILD config`, where `BUILD` is "
      "your build directory.\n\nA reload (SIGHUP) that changes a refused option changes nothing "
      "and says so.\n";
  for (const option_table& table : all_options()) {
    text += "\n## " + std::string(table.title) + "\n";
    if (!table.block.empty()) text += "\nIn the block " + code(table.block) + " of a file.\n";
    text +=
        "\n| In a file | Flag | Value | Default | At a reload | Meaning "
        "|\n|---|---|---|---|---|---|\n";
    for (const option& row : table.rows)
      text += "| " + codes(row.names) + " | " + codes(row.flags, "-") + " | " +
              std::string(row.type.name) + " | " + default_of(row) + " | " +
              std::string(reload_of(row)) + " | " + plain(row.help) + " |\n";
  }
  text +=
      "\n## Nested Blocks\n\nA reload treats these fields like the option that holds their "
      "block.\n";
  for (const nested_block& block : nested_blocks()) text += section_of(block);
  return text;
}

}  // namespace wirebird::config

// The page of all options is made from their rows. To renew it:
//   WIREBIRD_WRITE_OPTIONS=1 meson test -C BUILD config
#include "control/config/option_list.hh"

#include "control/config/file/file_reader.hh"
#include "control/config/resolve.hh"
#include "control/config/rows/nested_blocks.hh"
#include "control/config/rows/option.hh"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

TEST(option_list, page_in_the_repository_is_up_to_date) {
  const char* const path = std::getenv("WIREBIRD_OPTIONS_PAGE");
  if (path == nullptr) GTEST_SKIP() << "important: WIREBIRD_OPTIONS_PAGE names no page";
  if (std::getenv("WIREBIRD_WRITE_OPTIONS") != nullptr) std::ofstream(path) << option_list();
  std::ifstream file(path);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), option_list())
      << "the first lines of this test say how to renew it";
}

TEST(option_list, each_row_is_complete_and_each_name_is_there_once) {
  std::set<std::string> names;
  for (const option_table& table : all_options())
    for (const option& row : table.rows) {
      const std::string name(row.name());
      EXPECT_FALSE(name.empty() || row.help.empty()) << name;
      const auto rule = row.reload.what();
      const bool compares =
          rule == reload_rule::action::apply || rule == reload_rule::action::refuse;
      EXPECT_TRUE(!compares || row.type.current != nullptr)
          << name << " has no value that a reload could compare";
      for (const auto& [all, where] :
           {std::pair{row.names, std::string(table.block)}, std::pair{row.flags, std::string("-")}})
        for (std::string_view rest = all; !rest.empty();) {
          const auto blank = std::min(rest.find(' '), rest.size());
          const std::string one = where + " " + std::string(rest.substr(0, blank));
          EXPECT_TRUE(names.insert(one).second) << one << " stands there twice";
          rest.remove_prefix(std::min(blank + 1, rest.size()));
        }
    }
}

bool is_unknown_field(const nested_block& block, const std::string& name) {
  std::string text(block.example);
  text.replace(text.find('@'), 1, name + ": 1");
  const auto open = [&text](const std::string&) { return sources::file{text, ""}; };
  const read_result file = read_configuration("f", {open, {}});
  EXPECT_EQ(file.error, "") << text;
  for (const std::string& error : resolve(file.content).errors)
    if (error.find("nknown field") != std::string::npos) return true;
  return false;
}

TEST(option_list, the_readers_know_each_field_of_a_nested_block) {
  for (const nested_block& block : nested_blocks()) {
    EXPECT_TRUE(is_unknown_field(block, "misspelt")) << block.title;
    for (const nested_field& one : block.fields) {
      std::istringstream names{std::string(one.names)};
      for (std::string name; names >> name;)
        EXPECT_FALSE(is_unknown_field(block, name)) << block.title << ": " << name;
    }
  }
}

TEST(option_list, has_no_value_in_the_notation_of_go) {
  EXPECT_EQ(option_list().find("map["), std::string::npos);
}

}  // namespace
}  // namespace wirebird::config

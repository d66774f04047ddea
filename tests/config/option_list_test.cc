// The page of all options is made from their rows. To renew it:
//   WIREBIRD_WRITE_OPTIONS=1 meson test -C BUILD config
#include "control/config/option_list.hh"

#include "control/config/rows/option.hh"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <set>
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
      const auto rule = table.rule_of(row).what();
      EXPECT_NE(rule, reload_rule::action::inherit) << name << " needs a reload rule";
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

void expect_distinct_fields(const option& holder) {
  if (holder.inner == nullptr) return;
  for (const option& row : holder.inner->rows) {
    EXPECT_FALSE(row.names.empty() || row.help.empty()) << holder.inner->title;
    EXPECT_EQ(row.flags, "") << "a nested field cannot have a flag";
    for (const std::string& name : split(row.names, ' '))
      EXPECT_EQ(find_row(holder.inner->rows, name), &row) << holder.inner->title << ": " << name;
    expect_distinct_fields(row);
  }
}

TEST(option_list, each_name_in_a_nested_block_leads_to_its_own_row) {
  for (const option_table& table : all_options())
    for (const option& row : table.rows) expect_distinct_fields(row);
}

TEST(option_list, has_no_value_in_the_notation_of_go) {
  EXPECT_EQ(option_list().find("map["), std::string::npos);
}

}  // namespace
}  // namespace wirebird::config

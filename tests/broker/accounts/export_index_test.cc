// The index of exports against a search through the whole list.
#include "dataplane/accounts/exports.hh"
#include "dataplane/base/random.hh"
#include "protocol/subject_sets.hh"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::accounts {
namespace {

std::string draw_export_pattern(random& choices) {
  std::string pattern;
  for (std::uint64_t left = choices.below(3); left > 0; --left)
    pattern.append(1, "ab*"[choices.below(3)]).append(".");
  return pattern + "ab*>"[choices.below(4)];
}

const export_rule* narrowest_in_list(const std::vector<export_rule>& all,
                                     const std::string& subject) {
  const export_rule* found = nullptr;
  for (const export_rule& each : all)
    if (protocol::includes(each.subject, subject) &&
        (found == nullptr || protocol::includes(found->subject, each.subject)))
      found = &each;
  return found;
}

TEST(exports_by_subject, the_narrowest_export_decides_alone) {
  random choices(1);
  for (int round = 0; round < 5000; ++round) {
    std::vector<export_rule> all(choices.below(12));
    for (export_rule& each : all) {
      each.subject = draw_export_pattern(choices);
      each.importers = std::vector<std::string>{"Z", choices.chance(1, 2) ? "A" : "B"};
    }
    import_rule wanted;
    wanted.subject = draw_export_pattern(choices);
    const export_rule* expected = narrowest_in_list(all, wanted.subject);
    if (expected != nullptr && expected->importers != std::vector<std::string>{"Z", "A"})
      expected = nullptr;
    ASSERT_EQ(export_index(all).find(wanted, "A"), expected) << "round " << round;
  }
}

}  // namespace
}  // namespace wirebird::accounts

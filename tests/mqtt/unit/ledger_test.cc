#include "protocol/mqtt/ledger.hh"

#include "protocol/mqtt/retained_ledger.hh"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::protocol::mqtt {

namespace {

/// A lookup up to sequence 9 has found 3, 4 and 5, and the client has acknowledged 3.
retained_ledger interrupted_lookup() {
  retained_ledger made;
  made.begin("a.> fwc", 9);
  made.open("a.> fwc", 3, 1, 1);
  made.open("a.> fwc", 4, 2, 2);
  made.open("a.> fwc", 5, 0, 1);
  EXPECT_FALSE(made.close(1));
  return made;
}

std::vector<std::uint64_t> due_after_reconnect(const std::string& text) {
  delivery_ledger ids;
  const retained_ledger restored = retained_ledger::read(text, ids);
  std::vector<std::uint64_t> due;
  for (std::uint64_t sequence = 2; sequence <= 10; ++sequence)
    if (restored.is_due("a.> fwc", sequence)) due.push_back(sequence);
  return due;
}

}  // namespace

TEST(owed_retained, an_unfinished_lookup_owes_all_that_is_not_acknowledged) {
  EXPECT_EQ(due_after_reconnect(interrupted_lookup().text(1000)),
            (std::vector<std::uint64_t>{2, 4, 5, 6, 7, 8, 9}));
}

TEST(owed_retained, a_finished_lookup_owes_its_open_messages_with_their_identifiers) {
  retained_ledger before = interrupted_lookup();
  EXPECT_TRUE(before.finish("a.> fwc").empty());
  EXPECT_EQ(due_after_reconnect(before.text(1000)), (std::vector<std::uint64_t>{4, 5}));
  delivery_ledger ids;
  EXPECT_EQ(retained_ledger::read(before.text(1000), ids).restored_id("a.> fwc", 4), 2);
  EXPECT_NE(ids.find(2), nullptr);
  EXPECT_FALSE(before.close(2));
  EXPECT_TRUE(before.close("a.> fwc", 5));
  EXPECT_EQ(before.text(1000), "");
}

TEST(owed_retained, a_text_without_room_repeats_the_whole_lookup) {
  const retained_ledger before = interrupted_lookup();
  EXPECT_EQ(due_after_reconnect(before.text(before.text(1000).size() - 1)).size(), 8U);
}

TEST(owed_retained, a_damaged_text_owes_nothing_beyond_the_lookup) {
  const std::string text = interrupted_lookup().text(1000);
  for (std::size_t size = 0; size < text.size(); ++size) {
    const std::vector<std::uint64_t> due = due_after_reconnect(text.substr(0, size));
    EXPECT_TRUE(due.empty() || due.back() <= 9) << size;
  }
}

}  // namespace wirebird::protocol::mqtt

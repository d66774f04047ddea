// Lists of subscriptions while clients come and go, and the connections of the catalogue.
#include "tests/broker/world.hh"

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

struct subject_counter final : subscription_sink {
  void on_subscription(const subscription_summary& one) noexcept override {
    ++counts[std::string(one.subject)];
  }
  std::map<std::string, int> counts;
};

TEST(listing, has_each_remaining_client_once_while_others_leave) {
  world around;
  std::vector<client> all;
  for (int i = 0; i < 60; ++i) {
    all.push_back(around.connect_quiet());
    all.back().send("SUB s" + std::to_string(i) + " 1\r\n");
  }
  subject_counter found;
  around.broker_->begin_listing();
  for (std::size_t gone = 0; !around.broker_->list_subscriptions(16, found) && gone < 20; ++gone) {
    all[gone].on_wire().reset();
    around.settle();
  }
  while (!around.broker_->list_subscriptions(16, found)) continue;
  for (int i = 20; i < 60; ++i) EXPECT_EQ(found.counts["s" + std::to_string(i)], 1) << i;
}

TEST(listing, has_each_remaining_subscription_while_its_client_ends_others) {
  world around;
  client one = around.connect_quiet();
  std::string lines;
  for (int i = 0; i < 3000; ++i)
    lines += "SUB s" + std::to_string(i) + " " + std::to_string(i) + "\r\n";
  one.send(lines);
  subject_counter found;
  int gone = 0;
  for (around.broker_->begin_listing(); !around.broker_->list_subscriptions(8, found);) {
    lines.clear();
    for (const int end = std::min(gone + 4, 2000); gone < end; ++gone)
      lines += "UNSUB " + std::to_string(gone) + "\r\n";
    if (!lines.empty()) one.send(lines);
  }
  for (int i = 2000; i < 3000; ++i) EXPECT_GE(found.counts["s" + std::to_string(i)], 1) << i;
}

client connect_catalogue(world& around) {
  around.wires.push_back(std::make_unique<wire>(around.memory, around.input_memory));
  wire& made = *around.wires.back();
  made.set_handler(*around.broker_->on_catalogue(made, accounts::global_id, around.now));
  return {around, made};
}

TEST(catalogue_client, asks_services_for_their_statistics) {
  world around;
  client service = around.connect_quiet();
  service.send("SUB $SRV.> 1\r\n");
  client catalogue = connect_catalogue(around);
  catalogue.send(
      "SUB _INBOX.catalogue-1.* 1\r\nPUB $SRV.STATS _INBOX.catalogue-1.a 0\r\n\r\n"
      "PUB $SRV.STATS.n.i _INBOX.catalogue-1.b 0\r\n\r\n");
  EXPECT_EQ(service.ask("PUB _INBOX.catalogue-1.b 2\r\n{}\r\n"),
            "MSG $SRV.STATS 1 _INBOX.catalogue-1.a 0\r\n\r\n"
            "MSG $SRV.STATS.n.i 1 _INBOX.catalogue-1.b 0\r\n\r\n");
  EXPECT_EQ(catalogue.take(), "MSG _INBOX.catalogue-1.b 1 2\r\n{}\r\n");
  EXPECT_EQ(around.broker_->sessions(), 1U);
  EXPECT_EQ(around.broker_->on_catalogue(catalogue.on_wire(), 77, around.now), nullptr);
}

TEST(catalogue_client, is_closed_for_anything_else) {
  world around;
  client other = around.connect_quiet();
  other.send("SUB > 1\r\n");
  for (const char* const refused :
       {"SUB > 1\r\n", "SUB _INBOX.other.* 1\r\n", "CONNECT {}\r\n", "INFO {}\r\n",
        "PUB pay _INBOX.catalogue-1.a 0\r\n\r\n", "PUB $SRV.STATS pay 0\r\n\r\n",
        "PUB $SRV.STATS _INBOX.catalogue-1.a 1\r\nx\r\n", "PUB $SRV.STATS 0\r\n\r\n",
        "PUB $SRV.STATSX _INBOX.catalogue-1.a 0\r\n\r\n"}) {
    client catalogue = connect_catalogue(around);
    catalogue.send(refused);
    EXPECT_FALSE(catalogue.is_open()) << refused;
    EXPECT_EQ(other.take(), "") << refused;
  }
}

}  // namespace
}  // namespace wirebird::broker

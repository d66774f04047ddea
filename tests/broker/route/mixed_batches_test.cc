// Batches in which subject, reply, headers and size change, through workers and routes.
#include "protocol/parser.hh"
#include "protocol/subject.hh"
#include "tests/broker/route/servers.hh"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

struct mixed_message {
  std::string subject, reply, headers, payload;
};
struct mixed_subscription {
  std::string pattern, group;
  std::size_t left = SIZE_MAX;  ///< until its maximum
};
struct mixed_reader {
  client connection;
  bool takes_headers;
  std::map<std::string, mixed_subscription> by_sid{};
};

class mixed_batches : public testing::TestWithParam<std::uint64_t> {
 protected:
  std::string pick(const std::vector<std::string>& among) {
    return among[dice.below(among.size())];
  }
  client connect(bool takes_headers) {
    server& home = cluster[dice.below(cluster.size())];
    return home.worker(dice.below(home.workers()))
        .connect(takes_headers ? R"({"verbose":false,"headers":true,"no_responders":true})"
                               : R"({"verbose":false})");
  }
  void change_a_subscription() {
    mixed_reader& reader = readers[dice.below(readers.size())];
    const std::string sid = pick({"1", "2", "1234567", "12345678", std::string(40, '9')});
    if (reader.by_sid.erase(sid) != 0) return reader.connection.send("UNSUB " + sid + "\r\n");
    mixed_subscription made{pick(first_tokens) + pick({".>", ".*", ".x", ".*.y", ".x.*"}),
                            pick({"", "", "", "q", "q", "workers"})};
    reader.connection.send("SUB " + made.pattern + " " + made.group + " " + sid + "\r\n");
    if (made.group.empty() && dice.chance(1, 6)) {
      made.left = 1 + dice.below(50);
      reader.connection.send("UNSUB " + sid + " " + std::to_string(made.left) + "\r\n");
    }
    reader.by_sid.emplace(sid, made);
  }
  /// Each payload begins with the index of its message.
  std::string make_batch() {
    std::string text;
    for (sent.clear(); sent.size() < 300;) {
      const std::string unique = "." + std::to_string(dice.next());
      mixed_message one{pick(first_tokens) + pick({".x", ".x.y", unique, ".x" + unique}),
                        pick({"", "", "7", "_INBOX" + unique}),
                        pick({"", "", "NATS/1.0\r\nKey: value\r\n\r\n"}), ""};
      const std::size_t size = dice.chance(1, 40) ? 4070 + dice.below(40) : 3 + dice.below(90);
      for (std::size_t left = dice.chance(1, 10) ? 1 + dice.below(20) : 1; left > 0; --left) {
        one.payload = std::to_string(sent.size());
        one.payload.resize(size, static_cast<char>('a' + sent.size() % 26));
        text += (one.headers.empty() ? "PUB " : "HPUB ") + one.subject + " ";
        if (!one.reply.empty()) text += one.reply + " ";
        if (!one.headers.empty()) text += std::to_string(one.headers.size()) + " ";
        text +=
            std::to_string(one.headers.size() + size) + "\r\n" + one.headers + one.payload + "\r\n";
        sent.push_back(one);
      }
    }
    return text;
  }
  /// Checks the bytes of each message. returns: the indexes of the messages by sid.
  std::map<std::string, std::vector<std::size_t>> read(mixed_reader& reader) {
    std::map<std::string, std::vector<std::size_t>> found;
    const std::string output = reader.connection.take();
    const protocol::limits allowed;
    protocol::parser parser(protocol::role::reads_server, allowed);
    std::string_view rest = output;
    while (parser.next(rest) == protocol::event::message) {
      const protocol::message_op line = parser.message();
      std::string content;
      while (parser.next(rest) == protocol::event::payload) {
        content += parser.payload();
        if (parser.payload_complete()) break;
      }
      const std::size_t index = std::stoul(content.substr(line.header_size));
      const mixed_message& one = sent.at(index);
      EXPECT_EQ(line.subject, one.subject);
      EXPECT_EQ(line.reply, one.reply);
      EXPECT_EQ(content, (reader.takes_headers ? one.headers : "") + one.payload);
      found[std::string(line.sid)].push_back(index);
    }
    EXPECT_EQ(rest, "");
    return found;
  }
  void check_deliveries() {
    std::map<std::pair<std::string, std::size_t>, int> copies_by_group;
    for (mixed_reader& reader : readers) {
      auto found = read(reader);
      for (auto& [sid, by] : reader.by_sid) {
        std::vector<std::size_t> matching;
        for (std::size_t i = 0; i < sent.size() && matching.size() < by.left; ++i)
          if (protocol::matches(by.pattern, sent[i].subject)) matching.push_back(i);
        by.left -= matching.size();
        checked += found[sid].size();
        if (by.group.empty()) {
          EXPECT_EQ(found[sid], matching) << by.pattern;
          continue;
        }
        EXPECT_TRUE(std::ranges::is_sorted(found[sid]) &&
                    std::ranges::includes(matching, found[sid]));
        for (const std::size_t index : matching) copies_by_group.try_emplace({by.group, index});
        for (const std::size_t index : found[sid]) ++copies_by_group[{by.group, index}];
      }
      EXPECT_EQ(found.size(), reader.by_sid.size());
    }
    for (const auto& [key, copies] : copies_by_group) EXPECT_EQ(copies, 1) << key.first;
  }

  const std::vector<std::string> first_tokens{"a", "market.data.eu", std::string(70, 'l'),
                                              std::string(300, 'm')};
  random dice{GetParam()};
  servers cluster{1 + GetParam() % 3, GetParam() % 2 == 0 ? 3U : 1U, GetParam()};
  std::vector<mixed_reader> readers;
  std::vector<mixed_message> sent;
  std::size_t checked = 0;
};

TEST_P(mixed_batches, every_subscription_gets_its_messages_once_whole_and_in_order) {
  cluster.settle();
  for (int i = 0; i < 6; ++i) readers.push_back({connect(i != 0), i != 0});
  for (int round = 0; round < 8 && !HasFailure(); ++round) {
    for (int i = 0; i < 5; ++i) change_a_subscription();
    client writer = connect(true);
    cluster.settle();
    writer.on_wire().send(make_batch(), dice.chance(1, 2) ? 1448 : arena::block_bytes_max);
    cluster.settle();
    check_deliveries();
  }
  EXPECT_GT(checked, 500U);
}
INSTANTIATE_TEST_SUITE_P(seeds, mixed_batches, testing::Range<std::uint64_t>(0, 12));

}  // namespace
}  // namespace wirebird::broker

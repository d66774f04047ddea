#include "dataplane/tcp/sending/flight.hh"

#include "dataplane/base/random.hh"
#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::tcp {

using namespace std::chrono_literals;

namespace {

constexpr sequence start{0xfffffc00};  // numbers wrap
constexpr instant began{1h};

/// What class flight says, byte by byte.
class plain_flight {
 public:
  struct byte {
    char is = 's';  ///< sent, arrived, lost
    instant at{};
  };

  void send(std::size_t from, std::size_t end, instant now) {
    bytes.resize(std::max(bytes.size(), end));
    std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(from),
              bytes.begin() + static_cast<std::ptrdiff_t>(end), byte{'s', now});
  }
  std::uint32_t arrive(std::size_t from, std::size_t end) {
    std::uint32_t news = 0;
    for (; from < end; ++from) {
      news += bytes[from].is == 'a' ? 0U : 1U;
      bytes[from].is = 'a';
    }
    return news;
  }
  /// Whether a SACK block for these bytes may be forgotten.
  bool is_tiny_island(std::size_t from, std::size_t end) const {
    return from > una && end < bytes.size() && end - from < limits::sack_island_min &&
           bytes[from - 1].is == bytes[end].is && bytes[from - 1].at == bytes[end].at;
  }
  void turn(char from, char to) {
    for (std::size_t i = una; i < bytes.size(); ++i)
      if (bytes[i].is == from) bytes[i].is = to;
  }
  std::uint32_t count(char what) const {
    return static_cast<std::uint32_t>(
        std::count_if(bytes.begin() + static_cast<std::ptrdiff_t>(una), bytes.end(),
                      [what](const byte& each) { return each.is == what; }));
  }
  std::size_t first_lost() const {
    std::size_t at = una;
    while (at < bytes.size() && bytes[at].is != 'l') ++at;
    return at;
  }

  std::vector<byte> bytes;
  std::size_t una = 0;
};

sequence number(std::size_t at) {
  return start + static_cast<std::uint32_t>(at);
}

void arrive(flight& one, const sack_block& block, arrivals& news) {
  one.arrive(std::span(&block, 1), news);
}

/// One of the things that happen to a connection, to both.
void happen(random& dice, flight& one, plain_flight& plain, instant now) {
  const std::size_t size = plain.bytes.size();
  const std::size_t from = plain.una + dice.below(size - plain.una + 1);
  const std::size_t end = from + dice.below(size - from + 1);
  arrivals news;
  switch (dice.below(7)) {
    case 0:
    case 1: {
      const std::size_t more = size + 1 + dice.below(20);
      one.on_sent(number(size), number(more), now, 0ns);
      plain.send(size, more, now);
      break;
    }
    case 2:
      one.acknowledge(number(from), news);
      EXPECT_EQ(news.bytes, plain.arrive(plain.una, from));
      plain.una = from;
      break;
    case 3:
      arrive(one, {number(from), number(end)}, news);
      if (news.bytes == 0 && plain.is_tiny_island(from, end)) break;
      EXPECT_EQ(news.bytes, from > plain.una && end > from ? plain.arrive(from, end) : 0);
      break;
    case 4: {
      const std::size_t lost = plain.first_lost();
      if (lost == size) break;
      EXPECT_EQ(one.first_lost().begin, number(lost));
      const std::size_t until = std::min(size, lost + 5) + dice.below(3);
      one.on_sent(number(lost), number(until), now, 0ns);
      plain.send(lost, until, now);
      break;
    }
    case 5: {
      const instant late = now - std::chrono::milliseconds(dice.below(20));
      static_cast<void>(one.lose_overtaken({now, number(size)}, late));
      for (std::size_t i = plain.una; i < size; ++i)
        if (plain.bytes[i].is == 's' && plain.bytes[i].at <= late) plain.bytes[i].is = 'l';
      break;
    }
    case 6:
      if (dice.chance(1, 2)) {
        one.restore();
        plain.turn('l', 's');
      } else {
        one.lose_all(false);
        plain.turn('s', 'l');
      }
      break;
  }
}

TEST(flight, knows_each_byte_as_a_plain_table_does) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random dice(seed);
    flight one;
    one.start(start);
    plain_flight plain;
    for (int step = 1; step < 200; ++step) {
      happen(dice, one, plain, began + step * 1ms);
      ASSERT_EQ(one.in_network(), plain.count('s')) << "step " << step;
      ASSERT_EQ(one.lost(), plain.count('l')) << "step " << step;
      ASSERT_EQ(one.arrived(), plain.count('a')) << "step " << step;
      if (HasFailure()) return;
    }
  }
}

TEST(flight, believes_nothing_about_what_is_not_in_flight) {
  flight one;
  one.start(start);
  one.on_sent(number(0), number(1000), began, 0ns);
  arrivals news;
  arrive(one, {number(0), number(10)}, news);
  arrive(one, {number(20), number(20)}, news);
  arrive(one, {number(30), number(20)}, news);
  arrive(one, {number(10), number(1001)}, news);
  arrive(one, {number(2000), number(2001)}, news);
  arrive(one, {start - 10, start - 5}, news);
  EXPECT_EQ(news.bytes, 0U);
  EXPECT_FALSE(one.is_troubled());
}

TEST(flight, forgets_ranges_that_find_no_record) {
  flight one;
  one.start(start);
  one.on_sent(number(0), number(1'000'000), began, 0ns);
  arrivals news;
  for (std::uint32_t at = 400; at < 1'000'000; at += 400)
    arrive(one, {number(at), number(at + 200)}, news);
  EXPECT_EQ(news.bytes, 200 * limits::flight_runs_max / 2);
  arrive(one, {number(1), number(999'999)}, news);
  EXPECT_EQ(news.bytes, 999'998U) << "what joins them fits";
}

TEST(flight, tiny_range_counts_only_at_the_edge_of_a_record) {
  flight one;
  one.start(start);
  one.on_sent(number(0), number(60), began, 0ns);
  arrivals news;
  arrive(one, {number(20), number(40)}, news);
  EXPECT_EQ(news.bytes, 0U);
  arrive(one, {number(20), number(60)}, news);
  EXPECT_EQ(news.bytes, 40U);
}

TEST(flight, later_text_has_overtaken_what_left_before) {
  flight one;
  one.start(start);
  for (unsigned i = 0; i < 5; ++i)
    one.on_sent(number(1000 * i), number(1000 * (i + 1)), began + i * 1ms, 0ns);
  arrivals news;
  arrive(one, {number(3000), number(4000)}, news);
  ASSERT_TRUE(news.once);
  EXPECT_EQ(news.once->at, began + 3ms);
  EXPECT_EQ(one.lose_overtaken(*news.once, began + 1ms), 1ms) << "the third may still be late";
  EXPECT_EQ(one.lost(), 2000U);
  arrive(one, {number(1000), number(2000)}, news);
  EXPECT_TRUE(news.overtaken);
}

}  // namespace
}  // namespace wirebird::tcp

#include "perf/load/verify/sizes.hh"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

TEST(verify_sizes, let_a_delivery_end_around_each_boundary) {
  const std::vector<std::size_t> sizes = boundary_sizes(3, 7000, 100'000);
  for (const std::size_t boundary : {1448U, 6948U, 8948U, 45 * 1448U, 16'384U, 65'536U}) {
    const std::size_t exact =
        boundary - ("MSG abc 1 " + std::to_string(boundary) + "\r\n\r\n").size();
    for (const std::size_t size : {exact - 1, exact, exact + 1, boundary})
      EXPECT_TRUE(std::ranges::binary_search(sizes, size)) << size;
  }
  EXPECT_EQ(sizes.back(), 100'000U);
  EXPECT_EQ(boundary_sizes(3, 576, 1), (std::vector<std::size_t>{0, 1}));
}

}  // namespace
}  // namespace wirebird::load

#include "control/common/resolver.hh"

#include <chrono>
#include <map>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

TEST(resolver, known_names_have_addresses_and_unknown_ones_none) {
  boost::asio::io_context loop;
  std::map<std::string, std::vector<std::string>> answers;
  const auto note = [&answers](const std::string& host, const std::vector<std::string>& found) {
    answers[host] = found;
  };
  resolver names(loop, note, [] { FAIL() << "the child has ended"; });
  const std::string too_long(2000, 'x');
  const std::string two_lines = "a\nb";
  for (const std::string& host : {two_lines, too_long, std::string("127.0.0.1")})
    names.resolve(host, false);
  names.resolve("localhost", true);
  const auto give_up_at = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (answers.size() < 4 && std::chrono::steady_clock::now() < give_up_at)
    loop.run_one_for(std::chrono::seconds(1));
  EXPECT_EQ(answers["127.0.0.1"], std::vector<std::string>{"127.0.0.1"});
  EXPECT_FALSE(answers["localhost"].empty());
  EXPECT_TRUE(answers.contains(too_long) && answers[too_long].empty());
  EXPECT_TRUE(answers.contains(two_lines) && answers[two_lines].empty());
}

}  // namespace
}  // namespace wirebird::control

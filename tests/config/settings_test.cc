// The way of the options to wirebird-control.

#include "protocol/plane/settings.hh"

#include "protocol/json_writer.hh"
#include "tests/config/samples.hh"

#include <gtest/gtest.h>

namespace wirebird::protocol::plane {
namespace {

template <typename Settings>
std::string json_of(const Settings& values) {
  json_object_writer text;
  write_settings(text, values);
  return std::move(text).finish();
}

TEST(settings, carry_each_shared_option_unchanged) {
  for (const config::sample& one : config::all_samples()) {
    const config::options run = config::options_of(one.file);
    const services_block& services = run.services;
    const discovery_block& discovery = run.discovery;
    EXPECT_TRUE(read_settings<services_block>(json_of(services)) == services) << one.option;
    EXPECT_TRUE(read_settings<discovery_block>(json_of(discovery)) == discovery) << one.option;
  }
}

TEST(settings, of_another_version_may_lack_keys_and_have_more) {
  const auto read = read_settings<services_block>(R"({"newer":[1],"services_max_body":7})");
  EXPECT_EQ(read.max_body, 7U);
  EXPECT_EQ(read.timeout, std::chrono::seconds(5));
  EXPECT_EQ(read.prefix, "$SRV");
}

TEST(settings, have_an_empty_text_only_in_place_of_a_default) {
  server_settings server;
  server.system_account = "";
  EXPECT_EQ(json_of(server).find("peer_name"), std::string::npos);
  EXPECT_EQ(read_settings<server_settings>(json_of(server)).system_account, "");
}

}  // namespace
}  // namespace wirebird::protocol::plane

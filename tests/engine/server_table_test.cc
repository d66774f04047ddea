// The STATSZ events that a clustered storage engine gets for the entry of its route.
#include "dataplane/engine/server_table.hh"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

using testing::HasSubstr;

TEST(server_table, toggles_a_capability_with_each_own_event_once_cluster_traffic_was_used) {
  engine_gate gate;
  gate.server_id = "OWN";
  gate.server_name = "n1-wirebird";
  server_table table(gate);
  const auto edited = [&table](const std::string& id) {
    const std::string event = R"({"server":{"name":"n2-wirebird","id":")" + id + R"("}})";
    return table.edited(event, {}).value_or("");
  };
  const auto has_only_jetstream = HasSubstr(R"("flags":1,)");
  const auto has_account_nrg_too = HasSubstr(R"("flags":5,)");
  EXPECT_THAT(edited("OWN"), has_only_jetstream);
  EXPECT_THAT(edited("OWN"), has_only_jetstream);

  gate.has_used_cluster_traffic = true;
  EXPECT_THAT(edited("OWN"), has_account_nrg_too);
  EXPECT_THAT(edited("OTHER"), has_account_nrg_too);
  EXPECT_THAT(edited("OWN"), has_only_jetstream);
  EXPECT_THAT(edited("OTHER"), has_only_jetstream);
  EXPECT_THAT(edited("OWN"), has_account_nrg_too);
}

}  // namespace
}  // namespace wirebird::engine

// What the other servers learn of a storage engine in lame duck mode.
#include "dataplane/engine/leaving_statsz.hh"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

struct engine_state {
  std::string name = "own";
  std::string cluster = "east";
  std::string tags = R"("wirebird-engine")";
  unsigned limit = 1000;
  unsigned reserved = 0;
  unsigned cluster_size = 9;

  [[nodiscard]] std::string event() const {
    return R"({"server":{"name":")" + name + R"(","id":"ID)" + name + R"(","cluster":")" + cluster +
           R"(","tags":[)" + tags +
           R"(],"metadata":{"storage":"ssd"}},"statsz":{"jetstream":{"config":{"max_memory":80,)" +
           R"("max_storage":)" + std::to_string(limit) + R"(},"stats":{"memory":0,"storage":10,)" +
           R"("reserved_memory":0,"reserved_storage":)" + std::to_string(reserved) +
           R"(},"meta":{"cluster_size":)" + std::to_string(cluster_size) + "}}}}";
  }
};

bool is_excluded_beside(unsigned others, const engine_state& own = {},
                        engine_state other = {.tags = ""}) {
  leaving_statsz editor;
  for (unsigned i = 0; i < others; ++i) {
    other.name = std::to_string(i);
    editor.observe(other.event(), {});
  }
  return editor.edited(own.event(), {}).find(R"("tags":["!jetstream",)") != std::string::npos;
}

TEST(leaving_statsz, reports_half_the_free_storage_of_the_fullest_other_server) {
  leaving_statsz editor;
  editor.observe(engine_state{.name = "large", .limit = 5000}.event(), {});
  editor.observe(engine_state{.name = "small", .reserved = 400}.event(), {});
  editor.observe(engine_state{.name = "full", .reserved = 1000}.event(), {});
  editor.observe(engine_state{.name = "remote", .cluster = "west", .limit = 20}.event(), {});
  editor.observe("no JSON", {});
  EXPECT_THAT(editor.edited(engine_state{.limit = 9000, .reserved = 100}.event(), {}),
              testing::HasSubstr(R"("max_memory":40,"max_storage":400})"));
  EXPECT_THAT(editor.edited(engine_state{.limit = 50}.event(), {}),
              testing::HasSubstr(R"("max_storage":50})"));
}

TEST(leaving_statsz, excludes_the_engine_only_if_no_usual_stream_needs_it) {
  for (unsigned others = 0; others < 8; ++others)
    EXPECT_EQ(is_excluded_beside(others), others == 3 || others >= 5) << others;
  EXPECT_FALSE(is_excluded_beside(6, {}, {.cluster = "west"}));
  EXPECT_FALSE(is_excluded_beside(6, {.cluster_size = 3}));
  EXPECT_FALSE(is_excluded_beside(6, {}, {.tags = R"("!jetstream")"}));
  EXPECT_FALSE(is_excluded_beside(6, {.tags = R"("az:1")"}, {.tags = R"("az:2")"}));
  EXPECT_TRUE(is_excluded_beside(6, {.tags = R"("ssd")"}, {.tags = R"("ssd","az:2")"}));
}

TEST(leaving_statsz, counts_no_server_that_has_ended_or_is_silent) {
  leaving_statsz editor;
  for (const char* const name : {"a", "b", "c"})
    editor.observe(engine_state{.name = name}.event(), {});
  const auto is_excluded_after = [&editor](duration passed) {
    return editor.edited(engine_state{}.event(), instant{} + passed).find("!jetstream") !=
           std::string::npos;
  };
  EXPECT_FALSE(is_excluded_after(std::chrono::seconds(40)));
  editor.on_end("$SYS.SERVER.IDother.SHUTDOWN");
  EXPECT_TRUE(is_excluded_after(std::chrono::seconds(30)));
  editor.on_end("$SYS.SERVER.IDb.SHUTDOWN");
  EXPECT_FALSE(is_excluded_after({}));
}

}  // namespace
}  // namespace wirebird::engine

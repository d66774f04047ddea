#include "control/daemon/monitor/http/router.hh"

#include <string>
#include <variant>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

page answer(router& pages, std::string_view target) {
  auto routed = pages.route(target);
  if (const page* const ready = std::get_if<page>(&routed)) return *ready;
  return render(std::get<page_plan>(routed), snapshot{});
}

TEST(router, requests_count_as_in_nats_server) {
  router pages("");
  for (const char* target : {"/varz", "/connz?auth=maybe", "/connz", "/subscriptionsz", "/nothing",
                             "/ipqueuesz", "/", "/accstatz?unused=maybe", "/connz?sort=foo"})
    static_cast<void>(answer(pages, target));
  const std::map<std::string, std::uint64_t> expected{
      {"/", 1}, {"/accstatz", 1}, {"/connz", 2}, {"/subsz", 1}, {"/varz", 1}};
  EXPECT_EQ(pages.requests(), expected);
}

TEST(nodez, names_a_saturated_worker_only_beside_an_idle_one) {
  const auto status = [](std::vector<double> busy) {
    snapshot from;
    from.busy = std::move(busy);
    return render(plan_nodez(query("")), from).body;
  };
  const std::string text = status({0.1, 0.5, 0.95, 0.7});
  EXPECT_NE(text.find("\"saturated_worker\": 2"), std::string::npos) << text;
  EXPECT_NE(text.find("\"idle_workers\": 1"), std::string::npos) << text;
  for (const std::string& even : {status({}), status({1}), status({1, 0.3}), status({0.8, 0})})
    EXPECT_EQ(even.find("imbalance"), std::string::npos) << even;
}

TEST(nodez, counts_the_saturations_by_routes_of_each_worker) {
  snapshot from;
  from.counter_names = {"worker.route_saturations"};
  from.counters = {{0}, {7}};
  const std::string text = render(plan_nodez(query("")), from).body;
  EXPECT_NE(text.find("\"route_saturations\": [0,7]"), std::string::npos) << text;
}

TEST(router, counts_are_restored_from_the_saved_state) {
  router before("");
  for (int i = 0; i < 3; ++i) static_cast<void>(answer(before, "/varz"));
  router after("");
  after.restore(before.state() + "/unheard 9\nnonsense\n/connz x\n");
  EXPECT_EQ(after.requests(), before.requests());
}

TEST(router, pages_are_below_the_base_path) {
  router pages("mon/nats");
  EXPECT_EQ(answer(pages, "/mon/nats/healthz").status, 200);
  EXPECT_EQ(answer(pages, "/mon/nats").content_type, "text/html; charset=utf-8");
  EXPECT_EQ(answer(pages, "/healthz").status, 404);
  EXPECT_EQ(answer(pages, "/").status, 404);
  EXPECT_EQ(pages.requests().count("/healthz"), 1) << "counted without the base path";
}

TEST(router, targets_may_be_absolute_or_encoded) {
  router pages("");
  EXPECT_EQ(answer(pages, "http://h:1/healthz").status, 200);
  EXPECT_EQ(answer(pages, "http://h/connz?sort=foo").body, "invalid sorting option: foo");
  EXPECT_EQ(answer(pages, "http://h").content_type, "text/html; charset=utf-8");
  EXPECT_EQ(answer(pages, "/%68ealthz").status, 200);
  EXPECT_EQ(answer(pages, "/health+z").status, 404);
  for (const char* wrong : {"healthz", "*", "", "/%zz", "/healthz%", "ftp://h/healthz"})
    EXPECT_EQ(answer(pages, wrong).status, 400) << wrong;
}

TEST(router, redirection_escapes_the_target) {
  router pages("");
  const page moved = answer(pages, "//varz?\"><script>'&");
  EXPECT_EQ(moved.status, 301);
  EXPECT_EQ(moved.body,
            "<a href=\"/varz?&#34;&#62;&#60;script&#62;&#39;&#38;\">Moved Permanently</a>"
            ".\n\n");
}

TEST(router, callback_is_ignored) {
  router pages("");
  for (const std::string callback : {"f", "a(1)", "%3Cscript"}) {
    const page made = answer(pages, "/healthz?callback=" + callback);
    EXPECT_EQ(made.body, R"({"status":"ok"})");
    EXPECT_EQ(made.content_type, "application/json");
  }
}

TEST(router, targets_of_any_bytes_are_answered) {
  router pages("");
  for (const std::string& target : {std::string("?"), std::string(""), std::string(70'000, '/'),
                                    std::string("/connz?") + std::string(70'000, '&'),
                                    std::string("/connz?%"), std::string("/varz\0x", 7)})
    EXPECT_GE(answer(pages, target).status, 200);
}

}  // namespace
}  // namespace wirebird::control

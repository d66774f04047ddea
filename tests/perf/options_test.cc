#include "perf/load/options.hh"

#include <initializer_list>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

std::optional<options> parse(std::initializer_list<std::string> words) {
  std::vector<std::string> texts{"wirebird-bench"};
  texts.insert(texts.end(), words);
  std::vector<char*> arguments;
  for (std::string& text : texts) arguments.push_back(text.data());
  arguments.push_back(nullptr);
  return parse_options(static_cast<int>(texts.size()), arguments.data());
}

std::string refusal_of(std::initializer_list<std::string> words) {
  try {
    static_cast<void>(parse(words));
    return "accepted";
  } catch (const start_error& error) {
    return error.what();
  }
}

TEST(load_options, connection_options_are_passed_on) {
  EXPECT_EQ(parse({"ticks", "-s", "a,b", "--tlsfirst"})->connect_words,
            (std::vector<std::string>{"--server", "a,b", "--tlsfirst"}));
  EXPECT_EQ(refusal_of({"jitter", "-s", "a"}), "--server: has no meaning in mode jitter");
}

TEST(load_options, mixed_traffic_has_limits) {
  EXPECT_EQ(refusal_of({"jobs", "--subject", std::string(31, 'a')}), "accepted");
  EXPECT_NE(refusal_of({"jobs", "--subject", std::string(32, 'a')}), "accepted");
  EXPECT_NE(refusal_of({"ticks", "--ahead", "1G"}), "accepted");
  EXPECT_NE(refusal_of({"ticks", "--publishers", "0"}), "accepted");
}

TEST(load_options, publishers_follow_the_subject_and_the_login_unless_they_have_their_own) {
  const auto same = parse({"request", "--subject", "a", "--login", "u:p"});
  EXPECT_EQ(same->publisher_subject, "a");
  EXPECT_EQ(same->publisher_login, "u:p");
  const auto own = parse({"throughput", "--publisher-subject", "b", "--publisher-login", "v:p"});
  EXPECT_EQ(own->publisher_subject, "b");
  EXPECT_EQ(own->publisher_login, "v:p");
  EXPECT_EQ(own->login, "");
  EXPECT_NE(refusal_of({"request", "--login", "u"}).find("USER:PASSWORD"), std::string::npos);
}

TEST(load_options, modes_have_their_defaults) {
  EXPECT_EQ(parse({"throughput"})->subscribers, 1U);
  EXPECT_EQ(parse({"fanout"})->subscribers, 1000U);
  EXPECT_EQ(parse({"fanout", "--subscribers", "8"})->subscribers, 8U);
  EXPECT_FALSE(parse({"throughput"})->spin);
  EXPECT_TRUE(parse({"latency"})->spin);
}

TEST(load_options, server_address_comes_in_three_spellings) {
  EXPECT_EQ(parse({"throughput", "--publish-to", "nats://10.0.0.1:4333"})->publish_to->host,
            "10.0.0.1");
  EXPECT_EQ(parse({"throughput", "--publish-to", "nats://10.0.0.1:4333"})->publish_to->port,
            "4333");
  EXPECT_EQ(parse({"throughput", "--publish-to", "box"})->publish_to->port, "4222");
  EXPECT_EQ(parse({"throughput", "--publish-to", "[::1]:5000"})->publish_to->host, "::1");
}

TEST(load_options, quantities_and_durations_know_their_suffixes) {
  EXPECT_EQ(parse_quantity("16", "x"), 16U);
  EXPECT_EQ(parse_quantity("2k", "x"), 2'000U);
  EXPECT_EQ(parse_quantity("2KiB", "x"), 2'048U);
  EXPECT_EQ(parse_quantity("1.5M", "x"), 1'500'000U);
  EXPECT_EQ(parse_duration("250ms", "x"), 250'000'000);
  EXPECT_EQ(parse_duration("1.5", "x"), 1'500'000'000);
  EXPECT_EQ(parse_duration("2m", "x"), 120 * nanoseconds_per_second);
  EXPECT_EQ(parse_duration("1m30s", "x"), 90 * nanoseconds_per_second);
  EXPECT_EQ(parse_duration("24h", "x"), 86'400 * nanoseconds_per_second);
  EXPECT_EQ(parse_duration("3e2ms", "x"), 300'000'000);
  EXPECT_EQ(parse_duration(".3", "x"), 300'000'000);
  EXPECT_EQ(parse_duration("0", "x"), 0);
  EXPECT_THROW(static_cast<void>(parse_quantity("5 apples", "x")), start_error);
  EXPECT_THROW(static_cast<void>(parse_quantity("-5", "x")), start_error);
  for (const char* wrong : {"", "5d", "1m30", "1.5.5s", "-1s", "nan", "inf", "24h1ns", "1e300"})
    EXPECT_THROW(static_cast<void>(parse_duration(wrong, "x")), start_error) << wrong;
}

TEST(load_options, help_is_asked_for_in_any_place) {
  EXPECT_FALSE(parse({"--help"}).has_value());
  EXPECT_FALSE(parse({"latency", "--help"}).has_value());
}

TEST(load_options, an_option_that_would_be_ignored_is_refused) {
  EXPECT_EQ(refusal_of({"throughput", "--rate", "5"}), "--rate: has no meaning in mode throughput");
  EXPECT_EQ(refusal_of({"latency", "--ahead", "5"}), "--ahead: has no meaning in mode latency");
  EXPECT_EQ(refusal_of({"request", "--subscribers", "5"}),
            "--subscribers: has no meaning in mode request");
}

TEST(load_options, the_options_of_the_nats_tools_lead_to_ours) {
  EXPECT_EQ(refusal_of({"throughput", "--msgs", "5"}),
            "unrecognised option '--msgs'; for this option of the NATS tools, use --count");
  EXPECT_TRUE(refusal_of({"ticks", "--duration=5s"}).ends_with("--seconds"));
  EXPECT_TRUE(refusal_of({"throughput", "--clients", "5"}).ends_with("--publishers"));
  EXPECT_TRUE(refusal_of({"stream", "--pub", "5"}).ends_with("--clients"));
  EXPECT_TRUE(refusal_of({"stream", "--batch", "5"}).ends_with("--pending"));
  EXPECT_TRUE(refusal_of({"kv", "--js-domain", "hub"}).ends_with("--domain"));
}

TEST(load_options, the_commands_of_nats_bench_lead_to_our_modes) {
  EXPECT_EQ(refusal_of({"js", "pub", "sync", "orders"}),
            "js pub is a command of nats bench; here, use the mode stream");
  EXPECT_TRUE(refusal_of({"js", "fetch"}).ends_with("the mode consume"));
  EXPECT_TRUE(refusal_of({"kv", "get"}).ends_with("the mode kv --puts 0"));
  EXPECT_NE(refusal_of({"js"}).find("stream for publishes, consume for"), std::string::npos);
  for (const char* const command : {"pub", "sub"})
    EXPECT_NE(refusal_of({command, "orders"}).find("the mode throughput"), std::string::npos);
}

TEST(load_options, jetstream_is_compared_only_on_request) {
  EXPECT_FALSE(parse({"compare", "a", "b"})->uses_jetstream());
  EXPECT_EQ(refusal_of({"compare", "a", "b", "--replicas", "3"}),
            "--replicas: has no meaning without --loads jetstream");
  EXPECT_EQ(parse({"compare", "a", "b", "--replicas", "3", "--loads", "mixed,jetstream"})
                ->jetstream.replicas,
            3U);
}

TEST(load_options, jetstream_options_have_limits) {
  EXPECT_EQ(refusal_of({"stream", "--storage", "disk"}), "--storage disk: file or memory");
  EXPECT_NE(refusal_of({"kv", "--domain", "a.b"}), "accepted");
  EXPECT_NE(refusal_of({"kv", "--puts", "101"}), "accepted");
  EXPECT_NE(refusal_of({"consume", "--consumers", "2"}), "accepted");
  EXPECT_NE(refusal_of({"stream", "--clients", "1k", "--pending", "2k"}), "accepted");
  EXPECT_NE(refusal_of({"stream", "--on-leader", "--spread"}), "accepted");
}

TEST(load_options, a_comparison_shows_its_options_without_secrets) {
  const auto given = parse({"compare", "a", "--password=sesame", "b", "--rounds", "3"});
  EXPECT_EQ(given->compared_urls, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(given->shown_options, " --password REDACTED --rounds 3");
  EXPECT_EQ(refusal_of({"compare", "a", "b", "--pasword=sesame"}).find("sesame"),
            std::string::npos);
  EXPECT_NE(refusal_of({"compare", "a", "b", "--loads", "mixed,"}), "accepted");
  EXPECT_NE(refusal_of({"compare", "a", "b", "--server", "c"}), "accepted");
}

TEST(load_options, a_load_inherits_from_the_comparison_and_has_the_defaults_of_its_mode) {
  const auto given = parse({"compare", "a", "b", "--replicas", "3", "--seconds", "2", "--load",
                            "fanout --seconds 1 -H 'Token: open sesame'", "--load", "stream"});
  const options& fanout = given->own_loads.at(0);
  EXPECT_EQ(fanout.subscribers, 1000U);
  EXPECT_EQ(fanout.duration, nanoseconds_per_second);
  EXPECT_EQ(fanout.header_lines, "Token: open sesame\r\n");
  EXPECT_EQ(given->own_loads.at(1).jetstream.replicas, 3U);
  EXPECT_EQ(given->own_loads.at(1).duration, 2 * nanoseconds_per_second);
  EXPECT_EQ(given->shown_options,
            " --replicas 3 --seconds 2 --load 'fanout --seconds 1 --header Token:REDACTED'"
            " --load 'stream'");
}

TEST(load_options, a_wrong_load_is_refused_by_its_number_and_without_its_secrets) {
  for (const char* const load :
       {"", "compare a b", "report a b", "jitter", "verify", "idle", "tiks", "ticks --rate 5",
        "request -s other", "request --password sesame", "request --login a:sesame",
        "--token=sesame", "request --output a", "request --only responders", "request --help",
        "request extra", "request \\q", "request --load ticks"}) {
    const std::string text = refusal_of({"compare", "a", "b", "--load", "ticks", "--load", load});
    EXPECT_TRUE(text.starts_with("--load 2: ") || text.contains("needs --server-pid")) << text;
    EXPECT_FALSE(text.contains("sesame")) << text;
  }
  EXPECT_TRUE(refusal_of({"compare", "a", "b", "--rate", "5"}).ends_with("inside --load"));
}

TEST(load_options, each_compared_server_gets_its_processes) {
  using lists = std::vector<std::vector<int>>;
  EXPECT_EQ(parse({"compare", "a", "b", "--server-pid", "1,2"})->compared_pids, (lists{{1}, {2}}));
  EXPECT_EQ(parse({"compare", "a", "b", "--server-pid", "1,2", "--server-pid", "3"})->compared_pids,
            (lists{{1, 2}, {3}}));
  EXPECT_NE(refusal_of({"compare", "a", "b", "--server-pid", "1"}), "accepted");
}

TEST(load_options, headers_payloads_and_sides_are_checked) {
  for (const std::string& header : std::vector<std::string>{
           "", "name", ":value", "a b:c", "a:b\r\nPUB x 0", "a:" + std::string(9000, 'x')})
    EXPECT_NE(refusal_of({"stream", "--header", header}), "accepted") << header;
  EXPECT_EQ(parse({"latency", "--payload", "/dev/null"})->size_bytes, 16U);
  for (const char* const file : {"/", "/no/such/file", "/dev/zero", ""})
    EXPECT_NE(refusal_of({"request", "--payload", file}), "accepted") << file;
  EXPECT_NE(refusal_of({"request", "--payload", "/dev/null", "--size", "9"}), "accepted");
  EXPECT_NE(refusal_of({"request", "--only", "publishers"}), "accepted");
  EXPECT_NE(refusal_of({"latency", "--only", "subscribers", "--output", "a"}), "accepted");
  EXPECT_NE(refusal_of({"request", "--rounds", "3"}), "accepted");
}

TEST(load_options, threads_are_for_sockets) {
  EXPECT_EQ(refusal_of({"ticks", "--threads", "2", "--nic", "tap:a", "--ip", "10.0.0.1/8"}),
            "--threads is for sockets, not for --nic");
}

TEST(load_options, nonsense_is_refused_with_its_name) {
  EXPECT_EQ(refusal_of({"through"}),
            "mode through: compare, ticks, jobs, replies, quiet, verify, throughput, fanout, "
            "request, latency, stream, consume, kv, object, idle, jitter or report; see --help");
  EXPECT_EQ(refusal_of({"throughput", "--size", "7"}), "--size 7: between 8 and 67108864");
  EXPECT_EQ(refusal_of({"throughput", "--subject", "a.*"}),
            "--subject a.*: a subject without blanks and wildcards is wanted");
  EXPECT_NE(refusal_of({"latency", "--size", "8"}), "accepted");
  EXPECT_NE(refusal_of({"throughput", "extra"}), "accepted");
  EXPECT_NE(refusal_of({}), "accepted");
}

}  // namespace
}  // namespace wirebird::load

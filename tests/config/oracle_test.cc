// What `-t -c FILE` says, against nats-server itself: a table of small files.
#include "control/config/command_line.hh"
#include "control/config/resolve.hh"
#include "tests/support/scratch_folder.hh"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <unistd.h>

namespace wirebird::config {
namespace {

void replace_all(std::string& in, std::string_view what, std::string_view by) {
  for (auto at = in.find(what); at != std::string::npos; at = in.find(what, at + by.size()))
    in.replace(at, what.size(), by);
}

/// Rows of a file of this folder, each ended by a line `%`. `<CR>` and `<TAB>` stand for those
/// characters, `<END>` for the end of a text that no line end ends.
std::vector<std::string> table(const std::string& name) {
  const char* const folder = std::getenv("WIREBIRD_ORACLE_TABLES");
  std::ifstream file(std::filesystem::path(folder == nullptr ? "." : folder) / name);
  std::vector<std::string> rows;
  std::string row;
  for (std::string line; std::getline(file, line);) {
    if (line != "%") {
      row += line + "\n";
      continue;
    }
    replace_all(row, "<CR>", "\r");
    replace_all(row, "<TAB>", "\t");
    replace_all(row, "<END>\n", "");
    rows.push_back(std::move(row));
    row.clear();
  }
  EXPECT_GT(rows.size(), 10U) << "table " << name;
  return rows;
}

/// Where nats-server quotes a URL or a part of it, Wirebird names its position.
std::string without_url(std::string line) {
  static const std::regex name(
      R"re((invalid use of field ".*"|route url \d+)(?=: Duplicate route))re"
      R"re(|route url (\[.*\]|\d+: (?!Duplicate).*)|^(cluster url|parse ".*?"|address \S+): )re");
  static const std::regex part(R"re(^(invalid port|invalid URL escape) ".*")re");
  line = std::regex_replace(line, name, "");
  return std::regex_replace(line, part, "$1");
}

/// Lines in an order of their own, since nats-server's is random; without the program's name.
std::string canonical(std::string text) {
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) {
    if (line.starts_with("nats-server: ")) line.erase(0, 13);
    if (line.starts_with("warning: ")) continue;  // nats-server logs these only at the start
    line.resize(std::min(line.size(), line.find("; hint: ")));  // nats-server gives none
    replace_all(line, std::string_view("\0", 1), "\\0");
    replace_all(line, "for '2b$10$abc'", "for '2b'");  // only nats-server prints a password's hash
    if (!line.empty()) lines.push_back(without_url(line));
  }
  std::ranges::sort(lines);
  std::string sorted;
  for (const std::string& line : lines) sorted += line + "\n";
  return sorted;
}

class oracle : public testing::Test {
 protected:
  void SetUp() override {
    const char* const named = std::getenv("WIREBIRD_ORACLE");
    if (named == nullptr || ::access(named, X_OK) != 0)
      GTEST_SKIP() << "important: no nats-server to compare with";
    binary_ = named;
    write("inc.conf", "port: 5\n");
    write("bad.conf", "foo: 1\n");
    write("syntax.conf", "listen: a b c\n");
    write("vars.conf", "X: 5\nY = abc\n");
    write("uses.conf", "listen: $X\n");
    ::setenv("WB_TEXT", "abc", 1);
    ::setenv("WB_NUMBER", "5", 1);
    ::setenv("WB_QUOTED", "\"x y\"", 1);
  }
  void write(const std::string& name, std::string_view text) const {
    std::ofstream(folder_ / name, std::ios::binary) << text;
  }

  struct answer {
    std::string text;
    int code = -1;
    auto operator<=>(const answer&) const = default;
  };
  [[nodiscard]] answer ours(const std::vector<std::string>& words) const {
    std::vector<const char*> argv{"nats-server"};
    for (const std::string& word : words) argv.push_back(word.c_str());
    const command result = read_command_line(static_cast<int>(argv.size()), argv.data());
    return {canonical(result.error), result.run ? 0 : result.exit_code};
  }
  /// requires: words that make it end by itself.
  [[nodiscard]] answer theirs(const std::vector<std::string>& words) const {
    std::string line = binary_;
    for (const std::string& word : words) line += " '" + word + "'";
    std::FILE* const pipe = ::popen((line + " 2>&1 >/dev/null").c_str(), "r");
    std::string text;
    std::array<char, 4096> part{};
    for (std::size_t size = 0; (size = std::fread(part.data(), 1, part.size(), pipe)) > 0;)
      text.append(part.data(), size);
    const int status = ::pclose(pipe);
    // nats-server exits with 0 after an invalid flag, and Wirebird with 2.
    if (status == 0 && !text.empty() && !text.contains(" is valid")) return {canonical(text), 2};
    return {canonical(text), WIFEXITED(status) ? WEXITSTATUS(status) : -1};
  }
  /// nats-server walks its maps in random order and reports the first error, so one question has
  /// several answers. Ours must be among them; of two keys one comes first in 1 of 8 runs.
  void compare(const std::vector<std::string>& words, std::string_view question) const {
    constexpr int runs_max = 200;
    const answer got = ours(words);
    std::set<answer> seen;
    for (int run = 0; run < runs_max; ++run)
      if (*seen.insert(theirs(words)).first == got) return;
    std::string all;
    for (const answer& one : seen) all += std::to_string(one.code) + ": " + one.text;
    ADD_FAILURE() << question << "\nours: " << got.code << ": " << got.text << "theirs:\n" << all;
  }
  void compare_file(std::string_view text, bool is_check = true) const {
    write("c.conf", text);
    std::vector<std::string> words{"-c", (folder_ / "c.conf").string()};
    if (is_check) words.insert(words.begin(), "-t");
    if (!is_check || !has_only_conflicts(words.back())) return compare(words, text);
    // nats-server 2.9.10 looks for contradictions only at the start; we do so in a check, too.
    EXPECT_EQ(theirs(words).code, 0) << text;
    EXPECT_EQ(ours(words).code, 1) << text;
  }
  [[nodiscard]] static bool has_only_conflicts(const std::string& path) {
    const resolved made = resolve(read_configuration(path, system_sources()).content);
    return made.errors.empty() && made.warnings.empty() && !made.conflicts.empty();
  }

  std::string binary_;
  const support::scratch_folder scratch_;
  const std::filesystem::path folder_ = scratch_.path();
};

TEST_F(oracle, reads_values_alike) {
  for (const std::string& value : table("values")) compare_file("listen: " + value);
  // Of ports we say at once what nats-server says when it listens.
  for (const std::string_view number : {"-5", "5g", "-5k", "5pb", "7E", "-0", "123456789012"})
    compare_file("max_traced_msg_len: " + std::string(number) + "\n");
}

TEST_F(oracle, reads_keys_blocks_includes_and_variables_alike) {
  for (const std::string& text : table("files")) compare_file(text);
}

TEST_F(oracle, judges_the_types_of_options_alike) {
  for (const std::string_view key : {"listen",
                                     "host",
                                     "net",
                                     "port",
                                     "client_advertise",
                                     "server_name",
                                     "http_base_path",
                                     "max_connections",
                                     "max_control_line",
                                     "max_payload",
                                     "max_subscriptions",
                                     "max_sub_tokens",
                                     "ping_interval",
                                     "write_deadline",
                                     "lame_duck_duration",
                                     "lame_duck_grace_period",
                                     "no_auth_user",
                                     "debug",
                                     "logtime",
                                     "log_file",
                                     "pid_file",
                                     "ports_file_dir",
                                     "no_header_support",
                                     "disable_sublist_cache",
                                     "no_system_account",
                                     "connect_error_reports",
                                     "reconnect_error_reports",
                                     "max_traced_msg_len",
                                     "server_tags"})
    for (const std::string_view value : {"\"abc\"", "5", "true", "1.5", "[a]", "{}", "\"5s\""})
      compare_file(std::string(key) + ": " + std::string(value) + "\n");
  for (const std::string_view key :
       {"max_control_line", "max_payload", "max_sub_tokens", "max_connections", "ping_max"})
    compare_file(std::string(key) + ": 99999999999\n");
}

TEST_F(oracle, judges_durations_alike) {
  for (const std::string_view text : {"1h2m3.5s", "5", "", "1d", "s", "1.s", ".5s", "9999999999h",
                                      "5 s", "0", "1\u00b5s", "-", "1h-2m", "+5s", "1e3s"})
    compare_file("ping_interval: \"" + std::string(text) + "\"\n");
}

TEST_F(oracle, judges_authorization_alike) {
  for (const std::string& block : table("authorization"))
    compare_file("authorization { " + block.substr(0, block.size() - 1) + " }\n");
  const std::string one = "{nkey: UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4}";
  compare_file("authorization { users: [" + one + ", " + one + "] }\n");
}

TEST_F(oracle, judges_a_cluster_alike) {
  for (const std::string& block : table("cluster"))
    compare_file("cluster { " + block.substr(0, block.size() - 1) + " }\n");
  for (const std::string_view text :
       {"cluster: 5\n", "cluster: x\n", "cluster {}\n", "routes: []\n", "cluster_name: x\n"})
    compare_file(text);
}

TEST_F(oracle, judges_accounts_alike) {
  for (const std::string& text : table("accounts")) compare_file(text);
  compare_file("system_account: X\n", false);
}

TEST_F(oracle, refuses_the_same_cluster_flags) {
  for (const auto& words :
       std::vector<std::vector<std::string>>{{"--cluster", "127.0.0.1:5984"},
                                             {"--cluster", "nats://u@127.0.0.1:-1"},
                                             {"--cluster", "nats://u:p@127.0.0.1"},
                                             {"--cluster", "nats://127.0.0.1:x"},
                                             {"--cluster", "abc"},
                                             {"--cluster", "nats://"},
                                             {"--cluster", "nats://[::1:5"},
                                             {"--cluster", "nats://a%zz:5"},
                                             {"--cluster", "nats://u%zz:p@a:5"},
                                             {"--cluster", ":5"},
                                             {"--cluster_listen", "nats://a/b:-1"},
                                             {"--cluster", "nats://::1:5"},
                                             {"--cluster", "nats://[::1]5:5"},
                                             {"--cluster", "nats://u<:p@a:5"},
                                             {"--cluster", "1a:5"},
                                             {"--cluster", "/a:5"},
                                             {"--routes", "nats://127.0.0.1:1"}}) {
    compare(words, words.back());
  }
}

TEST_F(oracle, refuses_the_same_contradictions_at_the_start_and_also_in_a_check) {
  for (const std::string_view text :
       {"no_auth_user: bob\n", "max_pending: 1000\n",
        "lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"30s\"\n"}) {
    compare_file(text, false);
    const std::string file = (folder_ / "c.conf").string();
    EXPECT_EQ(ours({"-t", "-c", file}).text, ours({"-c", file}).text);
  }
}

TEST_F(oracle, judges_flags_alike) {
  write("c.conf", "");
  const std::string file = (folder_ / "c.conf").string();
  for (const auto& words : std::vector<std::vector<std::string>>{{"-badflag"},
                                                                 {"-p"},
                                                                 {"-p", "abc"},
                                                                 {"-p="},
                                                                 {"-p", "99999999999999999999"},
                                                                 {"-D=maybe"},
                                                                 {"---p"},
                                                                 {"-=5"},
                                                                 {"-"},
                                                                 {"foo"},
                                                                 {"--", "foo"},
                                                                 {"-p", "5", "foo"},
                                                                 {"-D", "true"},
                                                                 {"-t"},
                                                                 {"-c", folder_ / "nope.conf"},
                                                                 {"-c"},
                                                                 {"-sl"},
                                                                 {"-log_size_limit", "x"},
                                                                 {"--connect_retries=x"},
                                                                 {"-t", "-c", file},
                                                                 {"-t", "-p", "0x10", "-c", file},
                                                                 {"-t", "-p", "1_0", "-c", file},
                                                                 {"-t", "-c", file, "-badflag"},
                                                                 {"version", "x"},
                                                                 {"-h", "-v"},
                                                                 {"HELP"}}) {
    std::string line;
    for (const std::string& word : words) line += word + " ";
    compare(words, line);
  }
}

/// Headings and flags of a usage text, one by one.
std::vector<std::string> flags_of(std::string usage) {
  std::vector<std::string> found;
  std::ranges::replace(usage, ',', ' ');
  std::istringstream lines(usage);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with("Options:")) found.push_back(line);
    std::istringstream words(line);
    for (std::string word; words >> word && word.starts_with('-');) found.push_back(word);
  }
  return found;
}

TEST_F(oracle, help_has_each_flag_of_nats_server_in_its_order) {
  std::FILE* const pipe = ::popen((binary_ + " --help").c_str(), "r");
  std::string theirs;
  std::array<char, 4096> part{};
  for (std::size_t size = 0; (size = std::fread(part.data(), 1, part.size(), pipe)) > 0;)
    theirs.append(part.data(), size);
  ::pclose(pipe);
  const std::array argv{"nats-server", "--help"};
  const std::vector<std::string> ours = flags_of(read_command_line(2, argv.data()).out);
  auto at = ours.begin();
  for (const std::string& flag : flags_of(theirs)) {
    const auto found = std::find(at, ours.end(), flag);
    EXPECT_NE(found, ours.end()) << flag << " is missing, or stands elsewhere";
    if (found != ours.end()) at = found;
  }
  EXPECT_GT(ours.size(), 40U);
}

}  // namespace
}  // namespace wirebird::config

#include "control/config/file/file_reader.hh"

#include <map>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

/// Files and variables in memory.
struct memory {
  std::map<std::string, std::string> files;
  std::map<std::string, std::string> variables;
  bounds most{1'000'000, 64U << 20U};  // lower than the real ones, to keep the tests small
  bool cuts_variables = false;

  [[nodiscard]] read_result read(const std::string& text) {
    files["main.conf"] = text;
    return read_configuration("main.conf",
                              {[this](const std::string& path) -> result<std::string> {
                                 const auto found = files.find(path);
                                 if (found == files.end())
                                   return std::unexpected("no such file or directory");
                                 return found->second;
                               },
                               [this](const std::string& name) -> std::optional<std::string> {
                                 const auto found = variables.find(name);
                                 if (found == variables.end()) return std::nullopt;
                                 return found->second;
                               },
                               most, cuts_variables});
  }
};

std::string tree(const std::string& text) {
  const read_result result = memory().read(text);
  return result.error.empty() ? printed({result.content, {}, false}) : result.error;
}

TEST(file_reader, numbers_take_sizes_and_overflow_is_an_error) {
  EXPECT_EQ(tree("a: 5k, b: 5kb, c: 5Ki, d: 5GiB, e: -2m"),
            "map[a:5000 b:5120 c:5120 d:5368709120 e:-2000000]");
  EXPECT_EQ(tree("a: 9223372036854775807"), "map[a:9223372036854775807]");
  EXPECT_EQ(tree("b: 1\na: 9223372036854775808"),
            "main.conf:2:4: integer '9223372036854775808' is out of the range; text needs quotes");
}

TEST(file_reader, what_begins_like_a_number_and_is_none_is_text) {
  for (const std::string text : {"758e126bfeed",
                                 "758e",
                                 "9223372036854775807k",
                                 "12ab",
                                 "1.2.3",
                                 "10.0.0.1",
                                 "10.0.0.1/24",
                                 "127.0.0.1:4222",
                                 "2e5x",
                                 "0x1f",
                                 "5kx",
                                 "5k6",
                                 "12-34",
                                 "2020-01-01",
                                 "1.",
                                 "1.5x",
                                 "-abc",
                                 "-",
                                 "--5",
                                 "-5x",
                                 "12345678-1234-1234-1234-123456789abc",
                                 "10:30",
                                 "1m30s"}) {
    EXPECT_EQ(tree("a: " + text), "map[a:" + text + "]");
    const read_result read = memory().read("m { a: " + text + ", b: [" + text + "] }");
    ASSERT_EQ(read.error, "") << text;
    const map& inner = *read.content.front().content.as<map>();
    EXPECT_EQ(type_name(inner.front().content), "string") << text;
    EXPECT_EQ(type_name(inner.back().content.as<array>()->front()), "string") << text;
  }
  for (const auto& [text, type] : {std::pair{"00123", "int64"},
                                   {"10MB", "int64"},
                                   {"-5", "int64"},
                                   {"1.5", "float64"},
                                   {"-1.5", "float64"},
                                   {"2020-01-01T00:00:00Z", "time.Time"}})
    EXPECT_EQ(type_name(memory().read("a: " + std::string(text)).content.front().content), type);
}

TEST(file_reader, arrays_may_hold_numbers_up_to_their_bracket) {
  EXPECT_EQ(tree("a: [1, 2]\nb: [[1], [x]]"), "map[a:[1 2] b:[[1] [x]]]");
}

TEST(file_reader, a_repeated_key_overrides) {
  EXPECT_EQ(tree("a: 1\na: 2"), "map[a:2]");
}

TEST(file_reader, inner_variables_hide_outer_ones_and_the_environment) {
  memory files;
  files.variables = {{"x", "outside"}, {"y", "[1, $x]"}};
  const read_result result = files.read("a: $x\nx: 1\nm { x: 2, b: $x }\nc: $x\nd: $y");
  ASSERT_EQ(result.error, "");
  EXPECT_EQ(printed({result.content, {}, false}), "map[a:outside x:1 m:map[x:2 b:2] c:1 d:[1 1]]");
}

/// returns: the value of a variable with this text, or the error.
std::string variable_with(const std::string& text, bool cuts = false) {
  memory files{
      .files = {}, .variables = {{"P", text}, {"INNER", "k7,Qw3"}}, .cuts_variables = cuts};
  const read_result result = files.read("a: $P");
  return result.error.empty() ? printed(result.content.front().content) : result.error;
}

TEST(file_reader, a_variable_counts_whole_or_is_refused_without_its_value) {
  const std::string refusal = variable_with("k7,Qw3");
  ASSERT_TRUE(refusal.starts_with("variable reference for 'P' on line 1 could not be parsed"));
  // Every character at every place, also before what could pass for a comment or another entry.
  for (int code = 1; code < 256; ++code) {
    const std::string one(1, static_cast<char>(code));
    const bool is_space = one.find_first_of(" \t\r\n") == 0;
    for (const std::string& text :
         {"k7" + one + "Qw3", "k7" + one + "#Qw3", "k7" + one + "//Qw3", "k7" + one + "Qw3=1",
          "\"k7\"" + one + "Qw3", is_space ? "k7" : "k7" + one, is_space ? "k7" : one + "Qw3"}) {
      const std::string found = variable_with(text);
      const bool is_compound = text.starts_with('[') || text.starts_with('{');
      if (found == text || found == refusal) continue;
      EXPECT_TRUE(is_compound && found.find("is invalid at line 1") != found.npos) << text;
      EXPECT_EQ(found.find("Qw3"), found.npos) << found;
    }
  }
  for (const char* const text : {"1,000,000", "12;34", "true,x", "[a],b", "{a: 1} b", "$2b$10$abc",
                                 "123456789012345678901234", "k7 # Qw3", "'k7' # Qw3"})
    EXPECT_EQ(variable_with(text), refusal) << text;
  EXPECT_NE(variable_with("[$INNER]").find("'INNER' on line 1 could not"), std::string::npos);
  EXPECT_EQ(variable_with("{password: $Qw3}").find("Qw3"), std::string::npos);
  EXPECT_EQ(variable_with("k7,Qw3", true), "k7");
}

TEST(file_reader, a_variable_may_hold_any_one_value) {
  for (const auto& [text, meaning] : std::map<std::string, std::string>{
           {"", ""},
           {" k7\r\n", "k7"},
           {"\"k7,Qw3 #;'\"", "k7,Qw3 #;'"},
           {"'k7,\\Qw3\"'\n", "k7,\\Qw3\""},
           {"$2a$10$abc", "$2a$10$abc"},
           {"1KB # a comment", "1024"},
           {"yes;", "true"},
           {"[a, \"b,c\"], # a comment\n// and another\n", "[a b,c]"},
           {"{\n  user: a # a comment\n  pass: b\n}\n", "map[user:a pass:b]"}})
    EXPECT_EQ(variable_with(text), meaning);
}

/// returns: the list `[x, $P, y]` for a variable with this text, or the error.
std::string list_with(const std::string& text) {
  memory files{.files = {}, .variables = {{"P", text}}};
  const read_result result = files.read("a: [x, $P, y]");
  return result.error.empty() ? printed(result.content.front().content) : result.error;
}

TEST(file_reader, a_variable_adds_all_its_urls_to_a_list) {
  for (const char* const text :
       {"nats://a:1,tls://u:p@[::1]:2", " nats://a:1 , tls://u:p@[::1]:2,\r\n",
        "nats://a:1\ntls://u:p@[::1]:2", "nats://a:1;tls://u:p@[::1]:2",
        "\"nats://a:1\",'tls://u:p@[::1]:2'", "[nats://a:1, 'tls://u:p@[::1]:2']"}) {
    EXPECT_EQ(list_with(text), "[x nats://a:1 tls://u:p@[::1]:2 y]") << text;
    EXPECT_EQ(variable_with(text), "[nats://a:1 tls://u:p@[::1]:2]") << text;
  }
  EXPECT_EQ(list_with("nats://a:1,"), "[x nats://a:1 y]");
  EXPECT_EQ(list_with("'nats://u:k7,Qw3@a:1',nats://b:2"), "[x nats://u:k7,Qw3@a:1 nats://b:2 y]");
  EXPECT_EQ(list_with("[a, b]"), "[x [a b] y]");
}

TEST(file_reader, a_password_in_a_list_of_urls_is_never_cut) {
  for (const char* const text :
       {"k7,Qw3", "nats://u:k7,Qw3@a:1", "nats://u:77,Qw3@a:1,nats://b:2", "nats://k7 Qw3@a:1",
        "nats://u:k7,x://Qw3@a:1", "nats://u:77,#Qw3@a:1", "nats://a:1,'nats://u:Qw3@b"})
    EXPECT_EQ(list_with(text), variable_with("k7,Qw3")) << text;
}

TEST(file_reader, a_variable_of_itself_is_refused) {
  memory files;
  files.variables = {{"loop", "$loop"}};
  EXPECT_NE(files.read("a: $loop").error.find("nested too deeply"), std::string::npos);
}

/// `nine: [$eight, $eight, ...]` and so on: 10^9 values.
std::string bomb(const std::string& open, const std::string& close) {
  std::string text = "v0: x\n";
  for (int i = 1; i < 10; ++i) {
    text += "v" + std::to_string(i) + ": " + open;
    for (int k = 0; k < 10; ++k)
      text +=
          (open == "{" ? "k" + std::to_string(k) + ": " : "") + "$v" + std::to_string(i - 1) + ", ";
    text += close + "\n";
  }
  return text;
}

TEST(file_reader, variables_that_repeat_each_other_are_refused_with_their_place) {
  for (const std::string& text : {bomb("[", "]"), bomb("{", "}")}) {
    const std::string error = memory().read(text).error;
    EXPECT_TRUE(error.starts_with("main.conf:7:")) << error;
    EXPECT_NE(error.find("more than 1000000 values"), std::string::npos) << error;
  }
}

TEST(file_reader, long_texts_that_variables_repeat_are_refused) {
  const std::string megabyte(1 << 20, 'x');
  std::string text = "v: " + megabyte + "\n";
  for (int i = 0; i < 100; ++i) text += "k" + std::to_string(i) + ": $v\n";
  const std::string error = memory().read(text).error;
  EXPECT_NE(error.find("64 MiB of text"), std::string::npos) << error;
}

TEST(file_reader, variables_of_the_environment_that_repeat_each_other_are_refused) {
  memory files;
  files.most.values = 10'000;
  files.variables["e0"] = "x";
  for (int i = 1; i < 10; ++i) {
    std::string text = "[";
    for (int k = 0; k < 10; ++k) text += "$e" + std::to_string(i - 1) + " ,";
    files.variables["e" + std::to_string(i)] = text + "]";
  }
  EXPECT_NE(files.read("a: $e9").error.find("more than 10000 values"), std::string::npos);
}

TEST(file_reader, variables_do_not_nest_deeper_than_text_may) {
  std::string text = "v0: x\n";
  for (int i = 1; i < 1000; ++i)
    text += "v" + std::to_string(i) + ": [$v" + std::to_string(i - 1) + "]\n";
  const std::string error = memory().read(text).error;
  EXPECT_TRUE(error.starts_with("main.conf:66:")) << error;
  EXPECT_NE(error.find("nested too deeply"), std::string::npos) << error;
}

TEST(file_reader, a_huge_array_is_refused) {
  std::string numbers = "a: [";
  for (int i = 0; i < 11'000; ++i) numbers += "1,";
  memory files;
  EXPECT_EQ(files.read(numbers + "]").error, "");
  files.most.values = 10'000;
  EXPECT_NE(files.read(numbers + "]").error.find("more than 10000 values"), std::string::npos);
}

// Comparing each key with all before took a minute for as many.
TEST(file_reader, a_large_map_takes_time_in_proportion) {
  std::string keys;
  for (int i = 0; i < 50'000; ++i) keys += "k" + std::to_string(i) + ": 1\n";
  EXPECT_EQ(memory().read(keys + keys).content.size(), 50'000U);
}

TEST(file_reader, files_that_include_each_other_are_refused) {
  memory files;
  files.files["b.conf"] = "include main.conf";
  EXPECT_NE(files.read("include b.conf").error.find("too many files include each other"),
            std::string::npos);
}

TEST(file_reader, work_is_bounded_where_each_file_includes_the_next_often) {
  memory files;
  for (int i = 0; i < 12; ++i) {
    std::string text;
    for (int k = 0; k < 10; ++k) text += "include f" + std::to_string(i + 1) + "\n";
    files.files["f" + std::to_string(i)] = text;
  }
  files.files["f12"] = "";
  EXPECT_NE(files.read("include f0").error.find("too many files"), std::string::npos);
}

TEST(file_reader, an_included_path_stays_below_the_folder_of_the_file) {
  memory files;
  files.files["etc/passwd"] = "a: 1";
  EXPECT_EQ(files.read("include /etc/passwd").error, "");
}

TEST(file_reader, nesting_is_bounded) {
  const std::string deep(values_nested_max + 1, '[');
  EXPECT_NE(tree("a: " + deep).find("nested too deeply"), std::string::npos);
}

}  // namespace
}  // namespace wirebird::config

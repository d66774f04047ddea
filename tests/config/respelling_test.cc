// A reload accepts every other spelling of the same configuration, and still refuses a change.
#include "control/config/effective.hh"
#include "control/config/file/file_reader.hh"
#include "control/config/reload.hh"
#include "control/config/rows/option.hh"
#include "control/config/version.hh"
#include "tests/config/samples.hh"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

/// `file` has an `@` where one of the spellings stands.
struct spellings {
  std::string option;
  std::string file;
  std::vector<std::string> same;
  std::vector<std::string> different;
};

std::string refusal_between(const std::string& now, const std::string& next) {
  return plan_reload(options_of(now), options_of(next)).refusal;
}

void expect_same_meaning(const std::string& one, const std::string& other) {
  EXPECT_EQ(refusal_between(one, other), "") << one << "\nto:\n" << other;
  EXPECT_EQ(refusal_between(other, one), "") << other << "\nto:\n" << one;
}

spellings host_spellings(const std::string& option, const std::string& file) {
  return {option, file, {"", "host: 0.0.0.0", "host: \"\"", "host: \"::\""}, {"host: 127.0.0.1"}};
}

spellings path_spellings(const std::string& option, const std::string& file) {
  return {option,
          file,
          {"a/b", "\"./a//b\"", "a/./b/",
           '"' + (std::filesystem::current_path() / "a/b").string() + '"'},
          {"\"/a/b\"", "a/B", "a/c/../b"}};
}

const std::string first_operator = "OBXTONNUP3XTTGAOJ2WBKJ2MZ42GAA2Q3AFFZ75X4KWKI6FV2IWZUAVH";
const std::string second_operator = "OBMGMZTGMZTGMZTGMZTGMZTGMZTGMZTGMZTGMZTGMZTGMZTGMZTGMUQB";
const std::string issuer_key = "ABQDTDNCKOAH3KACOE5NFLU73T7OHZ4QDYNSIQ6TTR7DQ2OSWA5GB2GF";

std::vector<spellings> listener_spellings() {
  const std::string web = "websocket { port: 1, no_tls: true\n@\n}";
  return {
      host_spellings("host", "@"),
      host_spellings("cluster.host", "cluster { port: 1\n@\n}"),
      host_spellings("gateway.host", "gateway { name: a, port: 1\n@\n}"),
      host_spellings("leafnodes.host", "leafnodes { port: 1\n@\n}"),
      host_spellings("websocket.host", web),
      host_spellings("mqtt", "jetstream: true, mqtt { port: 1\n@\n}"),
      {"host", "host: @", {"\"fd00::a\"", "\"FD00:0:0::A\""}, {"\"fd00::b\""}},
      {"host", "host: @", {"localhost", "LocalHost"}, {"other"}},
      {"port", "@", {"", "port: 4222", "port: 0", "listen: \":4222\""}, {"port: -1"}},
      {"http",
       "@",
       {"http_port: 1", "http: 1", "http: \"0.0.0.0:1\""},
       {"http: \"127.0.0.1:1\"", ""}},
      {"https",
       "host: 127.0.0.1, tls {cert_file: a, key_file: b}\n@",
       {"https_port: 1", "https: \"127.0.0.1:1\""},
       {"https: \"0.0.0.0:1\"", "http_port: 1"}},
      {"http_base_path", "http_base_path: @", {"\"/a\"", "a", "\"/a/\""}, {"\"/\"", "A"}},
      {"proxy_protocol_trusted",
       "proxy_protocol_trusted: @",
       {R"([10.0.0.0/8, 192.0.2.1, "fd00::/64"])", R"(["FD00:0::1/64", 192.0.2.1/32, 10.1.0.0/8])",
        R"("192.0.2.1,fd00::/64,10.0.0.0/8,192.0.2.1")"},
       {R"([10.0.0.0/9, 192.0.2.1, "fd00::/64"])", "[10.0.0.0/8, 192.0.2.1]"}},
      {"websocket.allowed_origins",
       web,
       {R"(origins: ["https://a", "http://b:81"])",
        R"(origins: ["http://B:81/", "HTTPS://a:443", "https://a"])"},
       {R"(origins: ["http://a", "http://b:81"])", R"(origins: ["https://a", "http://b"])", ""}},
      {"websocket.headers",
       web,
       {"headers {A: x, B: y}", "headers {b: y, a: x}"},
       {"headers {A: X, B: y}", "headers {A: y, B: x}", ""}},
      {"websocket.handshake_timeout",
       web,
       {"", "handshake_timeout: 10", "handshake_timeout: \"10000ms\""},
       {"handshake_timeout: 9"}},
      {"websocket.ping_interval", web, {"", "ping_interval: \"2m\""}, {"ping_interval: 5"}},
      {"websocket.authorization",
       web,
       {"authorization {user: a, password: b}", "authorization {timeout: 2, pass: b, username: a}"},
       {"authorization {user: a, password: b, timeout: 3}", "authorization {user: a, password: B}",
        ""}},
      {"control_listen", "control_listen: @", {"\":1\"", "\"0.0.0.0:1\""}, {"\":2\""}},
      {"services.gateway", "services { gateway: @ }", {"\":1\"", "\"0.0.0.0:1\""}, {"\":2\""}},
      path_spellings("control_link", "control_link: @"),
      path_spellings("control_socket", "control_socket: @"),
      path_spellings("unix_socket.path", "unix_socket { path: @ }"),
      {"unix_socket.mode",
       "unix_socket { path: a\n@\n}",
       {"", "mode: 660", "mode: \"0660\""},
       {"mode: 600"}},
  };
}

std::vector<spellings> dataplane_spellings() {
  const std::string device = "dataplane { nic: \"tap:a\", ip: 10.0.0.1/24\n@\n}";
  return {
      {"dataplane.nic",
       "dataplane { @ }",
       {R"(nic: "tap:a,mtu=1400,lro", ip: 10.0.0.1/24)",
        R"(nic: ["tap:a,lro,ip=10.0.0.1/24,mtu=1400"])"},
       {R"(nic: "tap:a,mtu=1400", ip: 10.0.0.1/24)",
        R"(nic: "tap:b,mtu=1400,lro", ip: 10.0.0.1/24)"}},
      {"dataplane.ip",
       device,
       {"ip: [10.0.0.1/24, 10.0.0.2/24, 10.0.0.3/24]",
        R"(ip: "10.0.0.1/24,10.0.0.3/24,10.0.0.2/24")"},
       {"ip: [10.0.0.2/24, 10.0.0.1/24, 10.0.0.3/24]", "ip: [10.0.0.1/24, 10.0.0.2/24]"}},
      {"dataplane.gateway",
       R"(dataplane { nic: "tap:a", ip: [10.0.0.1/24, "fd00::1/64"], gateway: @ })",
       {R"([10.0.0.9, "fd00::9"])", R"(["fd00:0::9", 10.0.0.9])"},
       {"10.0.0.9"}},
      {"dataplane.virtual_ip",
       device,
       {"virtual_ip: [10.0.0.8, 10.0.0.9]", "virtual_ip: \"10.0.0.9,10.0.0.8\""},
       {"virtual_ip: 10.0.0.8"}},
      {"dataplane.cores", "dataplane { cores: @ }", {"\"1-3\"", "\"3,1,2\""}, {"\"2-4\"", "any"}},
      {"dataplane.ip",
       device,
       {R"(ip: [10.0.0.1/24, "fd00::1/64"])", R"(ip: ["fd00::1/64", 10.0.0.1/24])"},
       {"ip: 10.0.0.1/24"}},
  };
}

std::vector<spellings> other_spellings() {
  const std::string engine = "jetstream {\n@\n}";
  return {
      {"max_pending", "@", {"", "max_pending: 0", "max_pending: 64MB"}, {"max_pending: 64M"}},
      {"max_subscriptions", "@", {"", "max_subs: 0", "max_subs: -1"}, {"max_subs: 1"}},
      {"lame_duck_duration",
       "@",
       {"", "lame_duck_duration: \"120s\""},
       {"lame_duck_duration: \"1m\""}},
      {"reported_version",
       "@",
       {"", "reported_version: \"" + std::string(nats_version) + '"'},
       {"reported_version: \"2.9.10\""}},
      {"monitor_allow", "@", {"", R"(monitor_allow: ["::/0", 0.0.0.0/0])"}, {}},
      {"services.proxy_allow",
       "services { gateway: \":1\"\n@\n}",
       {"", R"(proxy_allow: ["::/0", 0.0.0.0/0])"},
       {}},
      {"authorization",
       "accounts { A {users: [{user: a, password: a}, {user: b, password: b}]}, B {} }\n"
       "authorization { auth_callout { issuer: " +
           issuer_key + ", @ } }",
       {"auth_users: [a, b], allowed_accounts: [A, B]",
        "allowed_accounts: [B, A], users: [b, a, b], account: \"$G\""},
       {"auth_users: [a], allowed_accounts: [A, B]", "auth_users: [a, b]"}},
      {"trusted",
       "resolver: MEMORY, trusted: @",
       {"[" + first_operator + ", " + second_operator + "]",
        "[" + second_operator + ", " + first_operator + ", " + second_operator + "]"},
       {first_operator}},
      {"resolver",
       "resolver: @",
       {"MEMORY", "mem", "{type: memory, dir: a}"},
       {"{type: full, dir: a}"}},
      path_spellings("resolver", "resolver { type: full, dir: @ }"),
      path_spellings("jetstream", "jetstream { store_dir: @ }"),
      path_spellings("jetstream_engine", "jetstream: true, jetstream_engine: @"),
      {"jetstream_engine",
       "jetstream: true\n@",
       {"", "jetstream_engine: nats-server"},
       {"jetstream_engine: \"./nats-server\""}},
      {"jetstream", "@", {"jetstream { store_dir: a }", "jetstream: enabled, store_dir: a"}, {}},
      {"jetstream",
       engine,
       {R"(limits {duplicate_window: "1m", batch {max_msgs: 1, timeout: "1s"}})",
        R"(limits {batch {timeout: "1000ms", max_msgs: 1}, Duplicate_Window: "60s"})"},
       {}},
      {"jetstream",
       engine,
       {"", "limits {}", "cipher: ChaCha"},
       {"sync: always", "sync: \"120s\"", "cipher: aes"}},
      {"jetstream", engine, {"key: \"60s\"", "ek: \"60s\""}, {"key: \"1m\"", "key: \"60S\""}},
      {"feature_flags",
       "jetstream: true, feature_flags { @ }",
       {"a: true, b: false", "b: no, a: yes"},
       {"a: false, b: true"}},
  };
}

std::vector<spellings> all_spellings() {
  std::vector<spellings> all = listener_spellings();
  for (const std::vector<spellings>& more : {dataplane_spellings(), other_spellings()})
    all.insert(all.end(), more.begin(), more.end());
  return all;
}

TEST(respelling, is_accepted_and_a_change_is_refused) {
  for (const spellings& one : all_spellings()) {
    const auto with = [&one](const std::string& text) {
      return std::string(one.file).replace(one.file.find('@'), 1, text);
    };
    for (const std::string& same : one.same) {
      expect_same_meaning(with(one.same.front()), with(same));
      for (const std::string& different : one.different)
        EXPECT_NE(refusal_between(with(same), with(different)), "") << same << " to " << different;
    }
  }
}

TEST(respelling, is_listed_for_each_refused_option_with_entries_a_path_or_an_address) {
  // The tests of operator mode cover this option, whose files the reader of samples does not load.
  std::set<std::string> listed{"operator"};
  for (const spellings& one : all_spellings()) listed.insert(one.option);
  for (const option_table& table : all_options())
    for (const option& row : table.rows) {
      const reload_rule rule = table.rule_of(row);
      if (rule.what() != reload_rule::action::refuse && !rule.text().starts_with("refused"))
        continue;
      const auto has = [&row](const char* word) {
        return row.type.name.find(word) != std::string::npos;
      };
      const std::string name =
          std::string(table.block) + (table.block.empty() ? "" : ".") + std::string(row.name());
      if (has("list") || has("block") || has("path") || has(":port") || row.name() == "host") {
        EXPECT_TRUE(listed.contains(name)) << name;
      }
    }
}

void reverse_entries(value& in) {
  if (auto* const list = std::get_if<array>(&in.content)) {
    std::ranges::reverse(*list);
    for (value& each : *list) reverse_entries(each);
  } else if (auto* const fields = std::get_if<map>(&in.content)) {
    std::ranges::reverse(*fields);
    for (entry& each : *fields) reverse_entries(each.content);
  }
}

/// The sample with the secrets that options_of() gives the variables of `--effective`.
std::string with_known_secrets(std::string file) {
  for (const std::string secret : {"password: b", "ek: c"})
    if (const std::size_t at = file.find(secret); at != file.npos)
      file.replace(at + secret.size() - 1, 1, "secret");
  return file;
}

TEST(respelling, of_every_option_in_reverse_order_and_with_all_defaults_is_accepted) {
  for (const sample& one : all_samples()) {
    std::string file = with_known_secrets(one.file);
    const sources from{[&file](const std::string&) { return file; }, nullptr};
    value tree{read_configuration("f", from).content};
    reverse_entries(tree);
    expect_same_meaning(file, file_text(*tree.as<map>()));
    expect_same_meaning(file, effective(options_of(file)));
  }
}

TEST(respelling, of_every_option_by_each_of_its_names_is_accepted) {
  std::map<std::string, std::string> files;
  for (const sample& one : all_samples()) files[one.option] = one.file;
  for (const option_table& table : all_options())
    for (const option& row : table.rows) {
      if (row.type.current == nullptr) continue;
      const std::string name(row.name());
      const std::string file =
          files.at(std::string(table.block) + (table.block.empty() ? "" : ".") + name);
      for (std::string alias : split(row.names, ' ')) {
        alias.front() = static_cast<char>(alias.front() - 'a' + 'A');
        expect_same_meaning(file,
                            std::string(file).replace(file.find(name + ": "), name.size(), alias));
      }
    }
}

TEST(respelling, of_a_block_that_is_not_enabled_is_accepted) {
  for (const std::string file : {"websocket { compression: true, headers {A: b} }",
                                 "unix_socket { mode: 600 }", "cluster { host: 127.0.0.1 }",
                                 "gateway { host: 127.0.0.1 }", "leafnodes { host: 127.0.0.1 }"}) {
    expect_same_meaning("", file);
    EXPECT_NE(refusal_between("", file + "\nport: 1"), "") << file;
  }
}

}  // namespace
}  // namespace wirebird::config

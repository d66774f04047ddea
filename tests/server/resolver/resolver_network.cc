#include "tests/server/resolver/resolver_network.hh"

#include <cstdlib>
#include <functional>
#include <iostream>

#include <gtest/gtest.h>

namespace wirebird::agent {

using namespace std::chrono_literals;

resolver_network::resolver_network(random& choices)
    : clock{[this] { return now; }, [this] { return now.time_since_epoch() + 1'700'000'000s; }},
      issuer(choices),
      choices_(choices) {
  using enum config::resolver_kind;
  for (std::size_t account = 0; account < token_issuer::account_count; ++account)
    issuer.issue(account, clock.wall_seconds() - 1, true);
  const auto add = [&](config::resolver_kind kind, const std::string& name) {
    config::resolver_options options;
    options.kind = kind;
    options.allows_delete = true;
    options.deletes_files = choices.chance(1, 2);
    options.interval = 2s;
    if (kind == cache) options.ttl = 15s;
    if (kind == cache && choices.chance(1, 2)) options.limit = 2;
    nodes.emplace_back(name + std::to_string(nodes.size()), options, issuer, clock);
  };
  for (std::uint64_t left = 1 + choices.below(3); left > 0; --left) add(full, "full");
  add(cache, "cache");
  add(url, "url");
  add(memory, "memory");
}

void resolver_network::trace(const std::string& event) {
  const std::string line = std::to_string((now.time_since_epoch() - 1h) / 1ms) + " ms " + event;
  digest = digest * 31 + std::hash<std::string>()(line);
  if (std::getenv("WIREBIRD_TRACE") != nullptr) std::cout << line << '\n';
}

void resolver_network::deliver(resolver_node& to, const system_message& one) {
  const std::uint64_t ticks = choices_.below(is_faulty && choices_.chance(1, 10) ? 60 : 4);
  const duration delay = tick * static_cast<int>(ticks);
  to.inbox.emplace_back(now + delay, one);
  std::string event =
      "to " + to.name + " in " + std::to_string(delay / 1ms) + " ms: " + one.subject;
  const std::string token = one.body.substr(one.body.find('|') + 1);
  for (std::size_t account = 0; account < token_issuer::account_count; ++account)
    if (const std::size_t version = issuer.version_of(account, token))
      event += " account " + std::to_string(account) + " version " + std::to_string(version);
  trace(event);
}

std::string resolver_network::served_token(const std::string& key) {
  const std::vector<issued_token>& all = issuer.tokens.at(issuer.account_of(key));
  if (!is_faulty) return all.back().text;
  return choices_.chance(1, 3) ? "" : all[choices_.below(all.size())].text;
}

void resolver_network::publish(const system_message& one, resolver_node* from) {
  const bool is_cut_off = from != nullptr && now < from->cut_until;
  // A server may not have noticed yet that its links are broken.
  if (is_cut_off && choices_.chance(1, 2)) return;
  if (from != nullptr && one.subject == account_server_subject)
    return deliver(*from, {one.subject, one.reply, is_cut_off ? "" : served_token(one.reply)});
  std::vector<resolver_node*> receivers;
  std::vector<resolver_node*> group;
  for (resolver_node& each : nodes) {
    if (is_cut_off || &each == from || now < each.cut_until) continue;
    if (const auto queue = each.subscription_to(one.subject))
      (queue->empty() ? receivers : group).push_back(&each);
  }
  if (!group.empty()) receivers.push_back(group[choices_.below(group.size())]);
  for (resolver_node* const each : receivers) deliver(*each, one);
  if (receivers.empty() && from != nullptr && !one.reply.empty())
    deliver(*from, {.subject = one.reply, .headers = "NATS/1.0 503\r\n\r\n"});
}

void resolver_network::advance(duration time) {
  for (const instant end = now + time; now < end && !testing::Test::HasFailure(); now += tick) {
    for (resolver_node& each : nodes) {
      each.step();
      for (const system_message& one : std::exchange(each.outbox, {})) publish(one, &each);
    }
  }
}

}  // namespace wirebird::agent

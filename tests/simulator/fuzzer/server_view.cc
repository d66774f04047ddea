#include "tests/simulator/fuzzer/server_view.hh"

#include "dataplane/broker/types/link_census.hh"
#include "protocol/subject.hh"
#include "tests/simulator/clients/nats_client.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <iostream>
#include <set>

namespace wirebird::simulator::fuzzer {

namespace {

class listed_subscriptions final : public broker::subscription_sink {
 public:
  void on_subscription(const broker::subscription_summary& one) noexcept override {
    sids.emplace(one.sid);
  }

  std::set<std::string> sids;
};

/// returns: nothing if the server does not have the connection.
std::optional<listed_subscriptions> listed_for(const client& owner) {
  for (const core& each : owner.home.machine().cores) {
    const broker::broker& of = each.self.broker;
    for (std::size_t place = 0; place < of.places(); ++place) {
      const std::optional<broker::session_summary> found = of.summary(place);
      if (!found || found->remote != owner.local()) continue;
      listed_subscriptions listed;
      for (broker::subscription_walk walk;
           !of.list_subscriptions_of(found->id, walk, 4096, listed);)
        continue;
      return listed;
    }
  }
  return std::nullopt;
}

void end_refused_subscriptions(simulation& world, nats_client& owner) {
  const std::optional<listed_subscriptions> listed = listed_for(owner);
  if (!listed) return;
  for (subscription* const each : owner.subscriptions) {
    if (each->gone || listed->sids.contains(std::to_string(each->sid))) continue;
    each->gone = world.record.stamp();
    if (each->ended) continue;  // it has reached its maximum, perhaps with dropped messages
    each->ended = each->gone;
    world.expect(++owner.refused_subscriptions <= owner.errors.size(), "no silent refusal",
                 "SUB " + each->subject + " of " + describe(owner) + " has ended without an error");
  }
}

bool is_exported(const std::vector<accounts::export_rule>& offers, std::string_view subject) {
  return std::ranges::any_of(offers, [subject](const accounts::export_rule& each) {
    return protocol::matches(each.subject, subject);
  });
}

}  // namespace

std::vector<arrival> imports_of(const node& at, const arrival& original) {
  const accounts::account_table& table = *at.rules().account_table;
  const auto definition_of = [&table](const std::string& name) {
    const std::optional<accounts::account_id> id = table.id_of(name);
    return id ? table.find(*id).get() : nullptr;
  };
  const accounts::account* const own = definition_of(original.account);
  std::vector<arrival> copies;
  if (own == nullptr) return copies;
  for (const accounts::import_rule& rule : own->service_imports) {
    if (!protocol::matches(rule.local(), original.subject)) continue;
    std::string subject = rule.to_exporter.apply(original.subject);
    if (is_exported(definition_of(rule.account)->service_exports, subject))
      copies.push_back({rule.account, std::move(subject)});
  }
  for (accounts::account_id id = 0; id < table.size(); ++id) {
    const accounts::account* const importer = table.find(id).get();
    if (importer == nullptr) continue;
    for (const accounts::import_rule& rule : importer->stream_imports)
      if (rule.account == original.account && protocol::matches(rule.subject, original.subject))
        copies.push_back({importer->name, rule.to_importer.apply(original.subject)});
  }
  return copies;
}

bool has_refusing_link(const node& at) {
  return std::ranges::any_of(at.machine().cores, [](const core& each) {
    const broker::refusing_links links = each.self.broker.links_with_refused_interest();
    return links.routes + links.gateways + links.leaves + links.engine > 0;
  });
}

void print_counters(const simulation& world) {
  for (const auto& at : world.nodes)
    for (const core& each : at->machine().cores) {
      std::cout << "a worker of " << at->name << ':';
      each.self.broker.counts().for_each([](const char* name, const counter& one) {
        if (one.value() > 0) std::cout << ' ' << name << '=' << one.value();
      });
      std::cout << '\n';
    }
}

bool is_listed(const subscription& one) {
  if (!one.owner->home.is_running()) return false;
  const std::optional<listed_subscriptions> listed = listed_for(*one.owner);
  return listed && (one.qos || listed->sids.contains(std::to_string(one.sid)));
}

void end_refused_subscriptions(simulation& world) {
  for (const auto& each : world.clients) {
    if (!each->is_open() || each->awaits_answer()) continue;
    if (auto* const owner = dynamic_cast<nats_client*>(each.get()))
      end_refused_subscriptions(world, *owner);
  }
}

}  // namespace wirebird::simulator::fuzzer

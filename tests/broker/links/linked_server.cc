#include "tests/broker/links/linked_server.hh"

#include "protocol/route/gateway.hh"
#include "protocol/route/info.hh"

#include <memory>
#include <utility>

namespace wirebird::broker {

namespace {

using protocol::link_kind;

/// Names have the length of a hash in `_GR_` subjects, so they serve as their own hashes.
std::string cluster_name(std::size_t cluster) {
  return "site_" + std::to_string(cluster);
}

options linked_rules(const cluster_plan& plan, const std::string& cluster,
                     const std::string& name) {
  options rules;
  rules.login.required = true;
  rules.ping_interval = 300ms;
  auto leaf = std::make_shared<leaf_rules>();
  leaf->login.required = true;
  leaf->cluster = cluster;
  leaf->sign = [](protocol::leaf_connect&, std::string_view) { return true; };
  accounts::account_list list;
  for (const char* const each : simulated_accounts) {
    list.push_back(std::make_shared<const accounts::account>(accounts::account{.name = each}));
    leaf->remotes[each] = {.account = each, .first_info_timeout = 1s};
  }
  rules.leaf = leaf;
  rules.account_table =
      std::make_shared<const accounts::account_table>(list, "$SYS", rules.account_table.get());
  if (plan.has_gateways) {
    rules.gateway.name = cluster;
    rules.gateway.reply_prefix =
        std::string(protocol::routed_reply_mark) + cluster + "." + name + ".";
  }
  return rules;
}

}  // namespace

linked_server::linked_server(std::size_t cluster_number, std::size_t number,
                             const cluster_plan& plan, random& choices)
    : cluster(cluster_number),
      name("srv" + std::to_string(cluster) + "_" + std::to_string(number)),
      choices_(choices),
      logins_(1 + choices.below(3)),
      server_(name, static_cast<unsigned>(logins_.size()), choices.next(),
              linked_rules(plan, cluster_name(cluster), name)) {
  protocol::route_info info;
  info.server_id = info.server_name = name;
  info.cluster = cluster_name(cluster);
  info.headers = info.lnoc = info.lnocu = true;
  for (std::size_t i = 0; i < server_.workers(); ++i) {
    world& worker = server_.worker(i);
    worker.identity.server_id = worker.identity.server_name = name;
    worker.identity.cluster = info.cluster;
    worker.broker_->apply(worker.options_.rules, worker.identity, false, worker.now);
    for (const char* const each : simulated_accounts) logins_[i].add(each).account = each;
    logins_[i].answers_at_once = false;
    worker.broker_->judge_logins_at(logins_[i]);
    for (const link_kind kind : {link_kind::route, link_kind::gateway, link_kind::leaf}) {
      worker.broker_->host_of(kind)->tell(*this);
      worker.broker_->host_of(kind)->set_info(protocol::to_json(info), worker.now);
    }
  }
}

void linked_server::run(instant now) {
  const std::size_t workers = server_.workers();
  for (std::size_t i = 0; i < workers; ++i) {
    server_.worker(i).now = now;
    if (!logins_[i].questions.empty() && choices_.chance(1, 2)) logins_[i].judge_all();
  }
  if (choices_.chance(1, 2)) register_links();
  for (std::size_t i = 0; i < 2 * workers - 1; ++i) server_.worker(choices_.below(workers)).step();
}

bool linked_server::on_route_info(const route_identity& link, std::string_view json) noexcept {
  if (protocol::route_info info; protocol::read_info(json, info))
    unregistered_.push_back({link, link.kind == link_kind::route ? info.server_id : info.cluster});
  return true;
}

void linked_server::register_links() {
  for (const auto& [link, peer] : std::exchange(unregistered_, {})) {
    for (std::size_t i = 0; i < server_.workers(); ++i) {
      world& worker = server_.worker(i);
      worker.broker_->host_of(link.kind)->register_route(
          link.id, {.id = peer, .name = peer, .terms = peer}, worker.now);
    }
  }
}

template <typename Open>
wire& linked_server::connect(const Open& open) {
  world& worker = server_.worker(choices_.below(server_.workers()));
  wire& made =
      *worker.wires.emplace_back(std::make_unique<wire>(worker.memory, worker.input_memory));
  stream::handler* const session = open(*worker.broker_, made, worker.now);
  check(session != nullptr, "the broker takes the connection");
  made.set_handler(*session);
  return made;
}

wire& linked_server::accept_client() {
  return connect([](broker& at, wire& made, instant now) { return at.on_accepted(made, now); });
}

wire& linked_server::accept(link_kind kind) {
  return connect([kind](broker& at, wire& made, instant now) {
    return at.host_of(kind)->on_accepted(made, now);
  });
}

wire& linked_server::dial(link_kind kind, const std::string& account) {
  std::string greeting = kind == link_kind::leaf ? login_as(account) : "{}";
  if (kind == link_kind::gateway) greeting = R"({"gateway":")" + cluster_name(cluster) + "\"}";
  return connect([&](broker& at, wire& made, instant now) {
    at.host_of(kind)->expect(++dials_, greeting, account);
    return at.host_of(kind)->on_dialled(dials_, made, now);
  });
}

}  // namespace wirebird::broker

#include "dataplane/broker/client/mqtt_host.hh"

#include "dataplane/broker/login/quoted.hh"
#include "protocol/subject.hh"

namespace wirebird::broker {

namespace {

class hosted_account final : public account_port {
 public:
  hosted_account(mqtt_host& host, account_state& of) noexcept : host_(host), own_(of) {}

  account_id id() const noexcept override { return own_.id; }
  std::string_view name() const noexcept override { return own_.name; }
  const accounts::account* definition() const noexcept override { return own_.defined.get(); }
  std::unique_ptr<local_client> make_client(local_client::listener& listener) override {
    return host_.make_client(own_, listener);
  }
  void charge(heap_charge& paid, std::size_t bytes) const noexcept override {
    paid.set(own_.record, bytes);
  }
  std::size_t charged_bytes() const noexcept override {
    return host_.with.flow.tenants.charged_heap_bytes(own_);
  }

  bool has_subscribers(std::string_view to) const override { return match(to)->fan_out() != 0; }
  bool has_queue(std::string_view subject, std::string_view queue) const override {
    const match_ref plan = match(subject);
    return plan->groups() > 0 && plan->index_of(queue) != plan->groups();
  }
  std::vector<std::string> queues(std::string_view to, std::string_view prefix) const override {
    const match_ref plan = match(to);
    const auto has_prefix = [prefix](const subscription* one) {
      return !one->is_shadow && plain_subject(one->group->subject->text()).starts_with(prefix);
    };
    std::vector<std::string> names;
    for (std::size_t i = 0; i < plan->groups(); ++i)
      if (prefix.empty() || std::ranges::any_of(plan->group(i).all, has_prefix) ||
          std::ranges::any_of(plan->link_members(i), has_prefix))
        names.emplace_back(plan->group_name(i));
    return names;
  }
  std::size_t interested_peers(std::string_view subject) const override {
    const match_ref plan = match(subject);
    std::set<std::uint64_t> gateways;
    for (const subscription* const each : plan->links())
      if (peer_of(*each).of == link_class::gateway) gateways.insert(peer_of(*each).number);
    return plan->routes().size() + gateways.size();
  }
  void deliver_to_hooked(const internal_message& message) override {
    std::optional<publication> rebuilt = host_.publication_of(message);
    if (!rebuilt) return;
    rebuilt->from.account = &own_;
    rebuilt->received = host_.now;
    const match_ref plan = rebuilt->match(host_.with.interest)->with_readers();
    batch_output& output = host_.with.output;
    output.enter(*rebuilt, host_.now);
    for (subscription* const each : plan->plain())
      if (each->is_offered) output.clients.to(*each, *rebuilt);
    output.end();
  }

  std::string_view mapped(std::string_view subject) override {
    const protocol::subject_mapping* const mapping = mapping_for(own_, subject);
    return mapping == nullptr ? subject : host_.with.mapper.apply(*mapping, subject);
  }
  std::vector<import_target> importers_of(std::string_view subject, bool with_services) override {
    return host_.with.imports.find(own_, subject, with_services);
  }
  bool imports(account_id exporter, std::string_view subject) const override {
    return std::ranges::any_of(own_.streams, [=](const stream_source& each) {
      return each.exporter == exporter && protocol::matches(each.rule->local(), subject);
    });
  }

 private:
  match_ref match(std::string_view to) const { return host_.with.interest.match(to, own_.id); }

  mqtt_host& host_;
  account_state& own_;
};

}  // namespace

void mqtt_host::soon(continuation next) {
  soon_.push_back(std::move(next));
  with.flow.tasks.wake(*this);
}

void mqtt_host::after(duration delay, continuation next) {
  if (with.is_shut_down) return;
  later_.emplace(now + delay, std::move(next));
  timers.arm(*this, later_.begin()->first);
}

void mqtt_host::after_other_workers(continuation next) {
  if (with.peers.alone()) return soon(std::move(next));
  const std::uint64_t change = with.peers.barriers().next_change();
  with.peers.barriers().request(change);
  when_known(change, next);
}

void mqtt_host::when_known(std::uint64_t change, const continuation& next) {
  if (with.peers.barriers().is_known(change)) return next();
  after(1ms, [=, this] { when_known(change, next); });
}

void mqtt_host::on_timer(instant time) {
  for (; !later_.empty() && later_.begin()->first <= time; later_.erase(later_.begin()))
    soon(std::move(later_.begin()->second));
  if (!later_.empty()) timers.arm(*this, later_.begin()->first);
}

void mqtt_host::step(instant) {
  for (unsigned steps = 1; !soon_.empty(); ++steps) {
    if (steps % stream::policy::untimed_steps == 0 && !with.flow.tasks.has_time())
      return with.flow.tasks.wake(*this);
    std::exchange(soon_.front(), {})();
    soon_.pop_front();
  }
}

account_port& mqtt_host::account(account_id id) {
  std::unique_ptr<account_port>& known = accounts_[id];
  if (known == nullptr) known = std::make_unique<hosted_account>(*this, with.flow.tenants[id]);
  return *known;
}

server_description mqtt_host::server() const noexcept {
  return {with.identity->server_id, with.names.server,
          with.names.is_clustered() ? with.names.cluster : std::string_view(),
          with.identity->jetstream, with.peers.workers()};
}

bool mqtt_host::has_links() const noexcept {
  return with.names.is_clustered() || rules.leaf != nullptr || rules.gateway.is_on();
}

std::string mqtt_host::unique_text() {
  std::string text = with.identity->server_id;
  text.append(std::to_string(with.peers.self())).append(" ").append(std::to_string(++texts_));
  text.append(" ").append(std::to_string(siphash(with.secret, as_bytes(text))));
  return text;
}

std::string mqtt_host::quote(std::string_view text) const {
  return quoted(text);
}

std::optional<publication> mqtt_host::publication_of(const internal_message& message) {
  check_outside_fanout();
  publication bare;
  bare.item.body = message.payload.data();
  bare.item.total_size = static_cast<std::uint32_t>(message.payload.size());
  bare.item.body_bytes = bare.item.total_size + 2;
  auto rebuilt = with.builder.rebuild(bare, message.subject, message.reply, message.headers);
  if (rebuilt)
    rebuilt->is_kept = message.is_kept;
  else
    counts.deliveries_no_memory.add();
  return rebuilt;
}

}  // namespace wirebird::broker

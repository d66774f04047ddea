#include "tests/simulator/fuzzer/audit.hh"

#include "protocol/subject.hh"
#include "tests/simulator/fuzzer/fuzzed_run.hh"

#include <algorithm>
#include <set>

namespace wirebird::simulator::fuzzer {

namespace {

constexpr std::string_view probe_prefix = "probe ";
/// Only the pattern `>` and the MQTT filter `#` match this subject.
constexpr const char* request_subject = "probe.of.the.audit";
/// Bounds the probes for subscriptions with subjects of their own, of which an input has hundreds.
constexpr std::size_t numbered_subjects_max = 4;
/// Longer than each `interval`, so that no probe replaces that of the previous publisher.
constexpr duration pause_for_intervals = 2100ms;

bool is_addressed(const subscription& to, const arrival& copy) {
  return to.owner->account == copy.account && protocol::matches(to.subject, copy.subject);
}

}  // namespace

std::vector<std::string> audit::subjects_in(const std::string& account) const {
  std::vector<std::string> all{"a.x", "a.y", "b.x", "a.x.y", "service.1", "inbox.probe"};
  if (setup_.has(feature::mappings)) all.emplace_back("old.mapped");
  if (setup_.has(feature::imports) && account == "A") all.emplace_back("x.x.z");
  if (setup_.has(feature::imports) && account == "B") all.emplace_back("remote.service.0");
  all.emplace_back("service.0");
  std::set<std::string> numbered;
  for (const subscription* const each : live_) {
    std::string subject = each->subject;
    std::ranges::replace(subject, '*', 'n');
    if (each->owner->account == account && each->request == nullptr &&
        std::isdigit(subject.back()) && !subject.starts_with("service."))
      numbered.insert(subject);
  }
  const std::size_t step = 1 + numbered.size() / numbered_subjects_max;
  for (std::size_t i = 0; const std::string& each : numbered)
    if (i++ % step == 0) all.push_back(each);
  return all;
}

void audit::publish() {
  limits_met_before_ = limits_met();
  for (const subscription& each : world_.record.subscriptions)
    if (!each.ended) live_.push_back(&each);
  const std::vector<std::string>& names = world_.accounts.names;
  for (std::size_t at = 0; at < world_.nodes.size(); ++at) {
    if (!world_[at].is_running()) continue;
    for (const std::string& account : names.empty() ? std::vector<std::string>{""} : names) {
      nats_client& from = world_.connect(at, {.user = account});
      from.may_be_closed = from.accepts_unrecorded = true;
      publishers_.push_back(&from);
      for (const std::string& subject : subjects_in(from.account)) {
        from.send(publish_text(subject, "", "",
                               std::string(probe_prefix) + std::to_string(probes_.size())));
        probes_.push_back({&from, subject});
      }
      requests_.push_back(&from.request(request_subject));
      if (setup_.has(feature::intervals) && setup_.has(feature::policies))
        world_.run(pause_for_intervals);
    }
  }
  world_.settle();
}

void audit::on_unrecorded(const subscription& to, std::string_view subject,
                          std::string_view payload) {
  if (payload.starts_with(probe_prefix))
    ++received_[{std::stoul(std::string(payload.substr(probe_prefix.size()))), &to,
                 std::string(subject)}];
}

std::uint64_t audit::limits_met() const {
  std::uint64_t sum = 0;
  for (const char* const each :
       {"policy_dropped_msgs", "policy_conflated_msgs", "connections_exceeded",
        "account_connections_exceeded", "subscriptions_exceeded", "slow_consumers",
        "slow_consumers_write_deadline", "slow_consumers_output_limit"})
    sum += world_.count(each);
  return sum;
}

bool audit::has_met_a_limit() const {
  return limits_met() > limits_met_before_ ||
         std::ranges::any_of(world_.running_nodes(),
                             [](const node* each) { return has_refusing_link(*each); });
}

std::vector<arrival> audit::arrivals_of(const probe& sent) const {
  arrival original{sent.publisher->account, sent.subject};
  const bool is_mapped = original.subject.starts_with("old.") && !world_.accounts.names.empty();
  if (is_mapped) original.subject.replace(0, 3, "a");
  std::vector<arrival> all = imports_of(sent.publisher->home, original);
  all.push_back(original);
  return all;
}

bool audit::is_entitled(const subscription& to, const arrival& copy) const {
  return is_addressed(to, copy) && setup_.permits(to, copy.subject);
}

/// The limits of the search for another member, once one has refused the message (docs/limits.md).
bool audit::may_end_search(const probe& sent, std::string_view queue) const {
  const std::vector<arrival> copies = arrivals_of(sent);
  return std::ranges::any_of(copies, [&](const arrival& copy) {
    const auto refuses = [&](const subscription* member) {
      return member->queue == queue && is_addressed(*member, copy) && !is_entitled(*member, copy);
    };
    const bool has_other_import = std::ranges::count(copies, copy.account, &arrival::account) > 1;
    return (has_other_import || setup_.has_plain_route()) && std::ranges::any_of(live_, refuses);
  });
}

std::string audit::verify_probe(std::size_t number,
                                std::map<receipt, unsigned>& unexplained) const {
  // As in nats-server, a group gets one message even if several of its account's imports match.
  std::map<std::string, unsigned> groups;
  for (const arrival& copy : arrivals_of(probes_[number])) {
    const bool may_repeat =
        setup_.may_import_twice() && copy.account != probes_[number].publisher->account;
    for (const subscription* const to : live_) {
      if (!is_entitled(*to, copy)) continue;
      const auto found = unexplained.extract({number, to, copy.subject});
      const unsigned count = found ? found.mapped() : 0;
      if (!to->queue.empty())
        groups[to->queue + " in " + copy.account] += count;
      else if (count == 0 || (count > 1 && !may_repeat))
        return "has reached SUB " + to->subject + " " + std::to_string(to->sid) + " of " +
               describe(*to->owner) + " " + std::to_string(count) + " times";
    }
  }
  for (const auto& [name, count] : groups)
    if ((count > 1 && !setup_.may_import_twice()) ||
        (count == 0 && !may_end_search(probes_[number], name.substr(0, name.find(' ')))))
      return "has reached " + name + " " + std::to_string(count) + " times";
  return "";
}

/// The history has only the filters of one MQTT client.
bool audit::has_reached_unrecorded_filter(const message& sent) const {
  return std::ranges::any_of(world_.clients, [&sent](const std::unique_ptr<client>& each) {
    const auto* const device = dynamic_cast<const mqtt_client*>(each.get());
    return device != nullptr &&
           std::ranges::count(device->received, &sent, &mqtt_delivery::what) > 0;
  });
}

std::string audit::verify_request(const message& sent) const {
  const arrival copy{sent.publisher->account, sent.subject};
  const bool has_responder = std::ranges::any_of(
      live_, [&](const subscription* each) { return is_entitled(*each, copy); });
  if (has_responder)
    return sent.first_delivered && sent.no_responders == 0 ? "" : "has not arrived";
  return sent.no_responders == (has_reached_unrecorded_filter(sent) ? 0 : 1)
             ? ""
             : "has got " + std::to_string(sent.no_responders) + " times 503";
}

void audit::verify() const {
  const auto require_none = [this](const std::string& about, const std::string& wrong) {
    world_.expect(wrong.empty(), "audit", about + " " + wrong);
  };
  const auto describe_probe = [this](std::size_t number) {
    return "probe " + std::to_string(number) + " on " + probes_.at(number).subject + " from " +
           describe(*probes_.at(number).publisher);
  };
  std::map<receipt, unsigned> unexplained = received_;
  for (std::size_t i = 0; i < probes_.size(); ++i)
    require_none(describe_probe(i), verify_probe(i, unexplained));
  for (const auto& [each, count] : unexplained) {
    const auto& [number, to, subject] = each;
    require_none(describe_probe(number), "has reached SUB " + to->subject + " of " +
                                             describe(*to->owner) + " as " + subject);
  }
  for (const message* const each : requests_) require_none(describe(*each), verify_request(*each));
}

}  // namespace wirebird::simulator::fuzzer

#include "dataplane/broker/options.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <map>
#include <tuple>

namespace wirebird::simulator {

namespace {

/// Guarantee 8 of docs/architecture.md. A message that was sent after a confirmation was also read
/// after it.
class confirmed_order_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    const message& sent = got.what;
    if (sent.qos.value_or(0) > 0 || sent.is_retained) return "";  // it may come from storage
    auto& delivered = delivered_[sent.publisher->number];
    if (delivered.empty() || delivered.back().number < sent.number)
      delivered.push_back({sent.number, got.at});
    if (!is_covered(world, got)) return "";

    // Between clusters, the path may depend on the subject. `keep_last` has no order between
    // subjects, and an import can deliver the same published subject under another one.
    const node& origin = sent.publisher->home;
    const bool is_near =
        origin.options.cluster == got.to.owner->home.options.cluster && !got.to.owner->keeps_last();
    const message*& newest =
        newest_[{got.to.sid, &origin, is_near ? std::string_view() : sent.subject,
                 std::string(got.to.owner->keeps_last() ? got.subject : "")}];
    if (newest == nullptr || newest->number <= sent.number) {
      newest = &sent;
      return "";
    }
    const auto later = std::ranges::upper_bound(delivered, sent.number, {}, &progress::number);
    const moment confirmed =
        std::min(sent.confirmed, later == delivered.end() ? moment{} : later->at);
    return confirmed < newest->sent && !may_take_detour(world, got, *newest)
               ? "was overtaken by " + describe(*newest)
               : "";
  }

  /// Whether the message has taken the one usual path, without data connections.
  static bool is_covered(const simulation& world, const delivery& got) {
    const node& from = got.what.publisher->home;
    const node& to = got.to.owner->home;
    const bool is_near = from.options.cluster == to.options.cluster;
    if (const message* const request = got.what.response_to)
      if (!is_near || (request->publisher != got.to.owner &&
                       request->publisher->account != got.what.publisher->account))
        return false;
    if (&from == &to) return true;
    const auto has_one_connection = [](const node* each) {
      return each->rules().route.connections_max <= 1;
    };
    if (is_near) return has_one_connection(&from) || has_one_connection(&to);
    return !world.record.has_link_fault &&
           std::ranges::all_of(world.running_nodes(), has_one_connection);
  }

  /// A publisher's newest delivered message has changed.
  struct progress {
    std::size_t number = 0;
    moment at;
  };
  std::map<std::size_t, std::vector<progress>> delivered_;  ///< by publisher
  /// By subscription, origin, published subject and delivered subject.
  std::map<std::tuple<std::size_t, const node*, std::string_view, std::string>, const message*>
      newest_;
};

}  // namespace

void add_order_rule(checker& all) {
  all.add("confirmed order", std::make_unique<confirmed_order_rule>());
}

}  // namespace wirebird::simulator

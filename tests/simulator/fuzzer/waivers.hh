#pragma once

#include "tests/simulator/checker/checker.hh"
#include "tests/simulator/fuzzer/setup.hh"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::simulator::fuzzer {

/// Tells the checker which deliveries an input's configuration permits, and which ones the input's
/// events excuse. A feature excuses nothing by itself.
///
/// A *waiver* has a cause: an operation of the input, or a counter that a server has raised. It
/// covers only the rules, messages and subscriptions that this cause can affect, and ends with the
/// period (history.hh) in which the cause has ended.
class waivers final : public exceptions {
 public:
  /// Becomes the checker's source of exceptions. Both arguments outlive this.
  waivers(simulation&, const setup&);
  ~waivers() override;

  /// This node has got the present records of the setup. Every other node keeps its own.
  void on_reloaded(const node&);
  /// The setup's record has been replaced.
  void on_record_changed(std::size_t record);
  /// Whether the node lacks a change of the setup.
  [[nodiscard]] bool is_stale(const node&) const;
  /// Messages that the history does not record may be published on these subjects, in any account.
  void on_unrecorded(std::string_view pattern, bool is_lasting = false);
  /// A retained message that the history does not record may replace the value of any topic.
  void on_unrecorded_value();
  /// A subscription that the history does not follow may take this account's requests from now on.
  void on_unrecorded_subscription(const client& owner);
  /// The workers see less free heap than the clients leave.
  void on_heap_shortage();
  /// A server may pause for longer than the grace period of a planned stop.
  void on_long_pause();

  /// returns: the rules for which any waiver has been in force.
  [[nodiscard]] const std::set<std::string>& waived_rules() const { return waived_rules_; }

  // exceptions.
  [[nodiscard]] bool may_publish(const message&) const override;
  [[nodiscard]] bool may_deliver(const message&, const subscription&) const override;
  [[nodiscard]] bool is_removed(const subscription&) const override;
  [[nodiscard]] bool is_waived(std::string_view rule_name, const message&,
                               const subscription&) override;
  [[nodiscard]] bool may_close_link() override;
  void on_silence() override;
  void on_new_period() override;

 private:
  using scope = std::function<bool(const message&, const subscription&)>;
  using rule_names = std::vector<std::string_view>;

  struct waiver {
    std::string cause;
    rule_names rules;
    scope covers;
    bool is_lasting = false;
    moment end{};  ///< It covers the messages that were sent before.
  };

  /// Does nothing if a waiver with this cause is in force.
  void open(std::string cause, rule_names, scope, bool is_lasting = false);
  /// Opens a waiver for each counter that has risen in this period.
  void follow_counters();
  [[nodiscard]] bool has_risen(const node&, std::initializer_list<const char*> counters);
  void waive_record(std::size_t record);
  /// Whether the input keeps the requester, or any member of this group, from doing its part.
  [[nodiscard]] bool may_stay_unanswered(const message& request, const subscription& member) const;

  simulation& world_;
  const setup& setup_;
  std::map<const node*, decltype(setup::records)> records_;  ///< with which each node runs
  std::map<std::pair<const node*, std::string_view>, std::uint64_t>
      counted_;  ///< before the period
  std::vector<waiver> all_;
  std::set<std::string> waived_rules_;
};

}  // namespace wirebird::simulator::fuzzer

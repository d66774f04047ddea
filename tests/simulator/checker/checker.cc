#include "tests/simulator/checker/checker.hh"

#include "tests/simulator/simulation.hh"

#include <algorithm>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

std::string running_test() {
  const testing::TestInfo* const test = testing::UnitTest::GetInstance()->current_test_info();
  if (test == nullptr) return "no test";
  return std::string(test->test_suite_name()) + "." + test->name();
}

}  // namespace

checker::checker(simulation& world) : world_(world) {
  add_delivery_rules(*this);
  add_order_rule(*this);
  add_progress_rules(*this);
  add_pressure_rules(*this);
  add_policy_rules(*this);
  add_mqtt_rules(*this);
  add_planned_stop_rule(*this);
}

void checker::add(std::string name, std::unique_ptr<rule> added) {
  rules_.emplace_back(std::move(name), std::move(added));
}

void checker::waive(const std::string& rule_name) {
  std::erase_if(rules_, [&rule_name](const auto& each) { return each.first == rule_name; });
  violated_.push_back(rule_name);
}

bool checker::is_violated(std::string_view rule_name) const {
  return std::ranges::find(violated_, rule_name) != violated_.end();
}

void checker::fail(const std::string& rule_name, const std::string& description) {
  if (is_violated(rule_name)) return;
  violated_.push_back(rule_name);
  for (const expected_failure& each : expected_failures())
    if (each.rule_name == rule_name && each.test == running_test()) return;
  has_failed_ = true;
  ADD_FAILURE() << "seed " << world_.seed << " violates \"" << rule_name << "\" at "
                << (world_.now() - timeline::start) / 1.0s << " s: " << description;
}

void checker::on_delivery(const delivery& arrived) {
  for (const auto& [name, each] : rules_)
    if (const std::string wrong = each->on_delivery(world_, arrived); !wrong.empty())
      fail(name, describe(arrived.what, arrived.to) + " " + wrong);
  message& what = arrived.what;
  subscription& to = arrived.to;
  if (to.seen.size() <= what.number) to.seen.resize(what.number + 256);
  to.seen[what.number] = true;
  ++to.received;
  if (!what.first_delivered) what.first_delivered = arrived.at;
  if (!to.queue.empty()) what.members.push_back(&to);
  if (to.request != nullptr) ++to.request->responses;
}

void checker::on_pong(const client& to, instant asked) {
  for (const auto& [name, each] : rules_)
    if (const std::string wrong = each->on_pong(world_, to, asked); !wrong.empty())
      fail(name, describe(to) + " " + wrong);
}

void checker::on_client_closed(const client& closed) {
  if (!closed.may_be_closed && !closed.home.is_leaving())
    fail("isolation", describe(closed) + " was closed: " + std::string(closed.close_reason()));
}

void checker::on_link_fault() {
  world_.record.has_link_fault = true;
  world_.record.planned_grace.reset();
}

void checker::on_link_closed(const node& at, std::string_view reason) {
  const bool has_leaving_hub = std::ranges::any_of(world_.nodes, [&at](const auto& each) {
    return each->is_running() && each->is_leaving() && at.options.hub == each->options.cluster;
  });
  if (!world_.record.has_link_fault && !links_may_close && !has_leaving_hub &&
      !known_->may_close_link())
    fail("isolation", "a healthy link of " + at.name + " was closed: " + std::string(reason));
  world_.record.has_link_fault = true;
}

void checker::on_engine_link_closed(const node& at) {
  // The engine repeats refused interest only on a new connection (docs/limits.md).
  if (at.count("route_interest_refused") > 0) return;
  if (!at.is_leaving() && !links_may_close && !known_->may_close_link())
    fail("isolation", at.name + " has closed a link of the storage engine");
}

bool checker::is_satisfied() const {
  return std::ranges::all_of(rules_, [this](const auto& each) {
    return is_violated(each.first) || each.second->at_rest(world_).empty();
  });
}

void checker::report_violations() {
  for (const auto& [name, each] : rules_)
    if (const std::string wrong = each->at_rest(world_); !wrong.empty()) fail(name, wrong);
}

void checker::begin_period() {
  history& record = world_.record;
  record.period_start = record.stamp();
  record.first_message = record.messages.size();
  record.has_link_fault = false;
  record.planned_grace.reset();
  for (const auto& [name, each] : rules_) each->on_new_period(world_);
  known_->on_new_period();
}

void checker::finish() {
  for (const expected_failure& each : expected_failures())
    if (each.test == running_test() && !is_violated(each.rule_name))
      ADD_FAILURE() << "this expected failure has not occurred: " << each.cause;
}

}  // namespace wirebird::simulator

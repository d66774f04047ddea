#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/base/counter_visitor.hh"
#include "dataplane/worker/worker.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::worker {

[[nodiscard]] inline std::uint64_t value_of(const counter& count) noexcept {
  return count.value();
}
[[nodiscard]] inline std::uint64_t value_of(std::uint64_t count) noexcept {
  return count;
}

/// Calls `visit(module_name, name, value)` for the counters of a queue of any type.
template <typename Visitor>
class value_visitor final : public counter_visitor {
 public:
  explicit value_visitor(Visitor& visit) noexcept : visit_(visit) {}
  void on_counter(const char* module_name, const char* name, const counter& count) override {
    visit_(std::string_view(module_name), std::string_view(name), count.value());
  }

 private:
  Visitor& visit_;
};

/// Calls `visit(module_name, name, value)` for every counter of the worker, always in the same
/// order.
template <typename Visitor>
void for_each_counter(const worker& self, Visitor&& visit) {
  const auto in_module = [&](std::string_view module_name) {
    return [&visit, module_name](std::string_view name, const auto& count) {
      visit(module_name, name, value_of(count));
    };
  };
  self.broker.counts().for_each(in_module("broker"));
  if (self.port) {
    self.port->tcp.counts().for_each(in_module("tcp"));
    self.port->link.counts().for_each(in_module("net"));
    value_visitor values(visit);
    self.port->queue.show_counters(values);
  }
  if (self.sockets) self.sockets->counts().for_each(in_module("sockets"));
  if (self.http) self.http->counts().for_each(in_module("relay"));
  self.tls.counts().for_each(in_module("tls"));
  value_visitor stages(visit);
  self.proxies.show_counters(stages);
  self.listeners.show_counters(stages);
  self.reporter.counts().for_each(in_module("worker"));
  self.sources.counts().for_each(in_module("worker"));
  self.engine.commits().for_each(in_module("commit"));
}

}  // namespace wirebird::worker

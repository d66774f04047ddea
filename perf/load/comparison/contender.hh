// How a comparison reaches one contender, which is a server or the nodes of a cluster. It belongs
// to the thread that measures.
#pragma once

#include "perf/load/comparison/results.hh"
#include "perf/load/options.hh"
#include "perf/load/wire/wire.hh"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace wirebird::load {

class contender {
 public:
  using access_function = std::function<wire::settings_source(options&)>;

  /// `urls`: one argument of the command line. It is resolved alone, so its logins and its demand
  /// for TLS reach no other contender. throws: std::runtime_error.
  contender(options settings, const std::string& urls, const access_function& prepare);

  /// Finds the nodes, and checks that they exchange messages. If it cannot be measured, `into` gets
  /// an outage. `secrets`: what must not appear in its texts.
  void identify(compared_server& into, std::span<const std::string> secrets);
  /// Points the_wire() at this contender.
  void select() const { the_wire().configure(source_, nullptr); }
  /// Connects to each address once more. returns: such as "the server has stopped answering".
  [[nodiscard]] std::optional<std::string> outage() const;

  [[nodiscard]] const options& settings() const { return settings_; }
  [[nodiscard]] client::connect_settings connect_settings() const { return source_(); }
  /// Without their logins.
  [[nodiscard]] const std::vector<std::string>& urls() const { return urls_; }
  /// Whether identify() has found a NATS server at none of its addresses.
  [[nodiscard]] bool is_absent() const { return is_absent_; }
  /// The least of all nodes; 0 if none has a limit.
  [[nodiscard]] std::int64_t max_payload() const { return max_payload_; }

 private:
  void find_all_nodes(compared_server& into, std::span<const std::string> secrets);
  [[nodiscard]] bool allow_clear_text();

  options settings_;
  wire::settings_source source_;
  std::vector<std::string> urls_;
  bool names_clear_scheme_;
  bool is_absent_ = false;
  std::int64_t max_payload_ = 0;
};

}  // namespace wirebird::load

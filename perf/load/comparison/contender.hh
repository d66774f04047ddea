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
  /// The server of a single mode, whose clients connect exactly as they do without --output.
  /// `open`: open_access(). throws: std::runtime_error.
  contender(options settings, const access_function& open);

  /// Finds the nodes, and checks that they exchange messages. If it cannot be measured, `into` gets
  /// an outage. `secrets`: what must not appear in its texts.
  /// throws: std::runtime_error in place of an outage, for the server of a single mode.
  void identify(compared_server& into, std::span<const std::string> secrets);
  /// Points the_wire() at this contender.
  void select() const {
    if (!is_alone()) the_wire().configure(source_, nullptr);
  }
  /// Connects to each address once more. returns: such as "the server has stopped answering".
  [[nodiscard]] std::optional<std::string> outage() const;

  [[nodiscard]] const options& settings() const { return settings_; }
  [[nodiscard]] client::connect_settings connect_settings() const {
    return source_ ? source_() : client::connect_settings{};
  }
  /// Without their logins.
  [[nodiscard]] const std::vector<std::string>& urls() const { return urls_; }
  /// Whether identify() has found a NATS server at none of its addresses.
  [[nodiscard]] bool is_absent() const { return is_absent_; }
  /// The least of all nodes; 0 if none has a limit.
  [[nodiscard]] std::int64_t max_payload() const { return max_payload_; }

 private:
  [[nodiscard]] bool is_alone() const { return settings_.mode != run_mode::compare; }
  void find_named_nodes(compared_server& into, std::span<const std::string> secrets) const;
  void identify_compared(compared_server& into, std::span<const std::string> secrets);
  void find_all_nodes(compared_server& into, std::span<const std::string> secrets);
  [[nodiscard]] bool allow_clear_text();

  options settings_;
  wire::settings_source source_;
  std::vector<std::string> urls_;
  bool names_clear_scheme_ = false;
  bool is_absent_ = false;
  std::int64_t max_payload_ = 0;
};

}  // namespace wirebird::load

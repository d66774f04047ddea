#pragma once

#include "control/daemon/cluster/link_decider.hh"
#include "protocol/plane/messages.hh"

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

/// Knows all links of this server. It passes wirebird's events to the decider of their kind, turns
/// the deciders' commands into packets, and makes up for lost events and commands when wirebird
/// repeats its state. It has no clock and no socket.
class link_table final : public link_actions {
 public:
  struct outputs {
    std::function<void(std::string packet)> send;
    std::function<void(const std::string& host, bool is_configured)> resolve;
  };
  /// An attempt without a result after this time counts as failed: its result is lost.
  static constexpr duration attempt_max = std::chrono::seconds(5);

  /// `first_dial`: greater than any number that an earlier control has used.
  link_table(outputs to, std::uint64_t first_dial) : to_(std::move(to)), last_dial_(first_dial) {}

  /// Before start().
  void add(protocol::link_kind kind, std::unique_ptr<link_decider> decider) {
    deciders_[index_of(kind)] = std::move(decider);
  }
  /// Takes over the decisions.
  void start(const std::string& settings, instant now);
  void configure(const std::string& settings, instant now);
  void on_message(const protocol::plane::from_wirebird&, instant now);
  void on_resolved(const std::string& host, const std::vector<std::string>& addresses, instant now);
  /// Does what is due. Call it at next_time() or later, and after every event.
  void on_time(instant now);
  [[nodiscard]] instant next_time() const;
  [[nodiscard]] cluster_view view() const;

  // link_actions.
  void set_info(protocol::link_kind, std::string_view json) override;
  [[nodiscard]] std::uint64_t next_dial() override { return ++last_dial_; }
  void dial(const protocol::plane::dial_route&) override;
  void resolve(const std::string& host, bool is_configured) override;
  void register_link(const protocol::plane::register_route&) override;
  void close_link(std::uint64_t id, std::string_view error, std::string_view reason) override;
  void send_lines(std::uint64_t id, std::string_view lines) override;
  void set_client_urls(const protocol::plane::client_urls&) override;
  void log(std::string_view text) override;

 private:
  struct entry {
    link_decider* decider = nullptr;
    std::string decision{};  ///< the last command to register or to close it
    bool is_registered = false;
    bool is_closing = false;
    bool has_connect = false;
    bool has_info = false;
    bool skips_info = false;  ///< the next INFO repeats the first one
    bool is_named = true;     ///< in wirebird's current repetition of the state
  };
  struct attempt {
    link_decider* decider = nullptr;
    instant since{};
  };

  void for_each_decider(const std::function<void(link_decider&)>&) const;
  [[nodiscard]] link_decider* of_routes() const noexcept {
    return deciders_[index_of(protocol::link_kind::route)].get();
  }
  void on_opened(const protocol::plane::route_opened&);
  void on_connect(const protocol::plane::route_connect&);
  void on_info(const protocol::plane::route_info&);
  void on_closed(std::uint64_t id, std::string_view reason);
  void on_dial_failed(std::uint64_t number, std::string_view reason);
  void on_state_end();

  outputs to_;
  std::array<std::unique_ptr<link_decider>, protocol::link_kinds> deciders_;
  std::map<std::uint64_t, entry> links_;
  std::map<std::uint64_t, attempt> attempts_;  ///< without a result yet
  std::uint64_t last_dial_;
  instant now_{};  ///< of the current event
  bool have_routes_changed_ = false;
};

}  // namespace wirebird::control

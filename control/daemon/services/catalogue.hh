#pragma once

#include "control/daemon/services/requester.hh"
#include "control/registry/instance.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

/// What the instances of one or more catalogues take.
struct catalogue_usage {
  std::size_t instances = 0;
  std::size_t bytes = 0;  ///< of their answers
};

/// The instances of one account that answer `$SRV.STATS`, anywhere in the cluster. One that stops
/// answering stays as a silent instance, until its subject has no subscriber. The catalogue counts
/// time in ticks, so a pause of this process silences no instance. On the loop of the services
/// process.
class catalogue {
 public:
  static constexpr std::chrono::milliseconds tick_time{200};

  /// `broker` outlives this.
  catalogue(requester& broker, const services_settings& wanted)
      : broker_(broker), prefix_(wanted.prefix), guards_loopback_(wanted.guards_loopback()) {}
  /// For one of several accounts, which may take half of what the others leave of the limits.
  /// `of_all` outlives this.
  catalogue(requester& broker, std::string prefix, catalogue_usage& of_all)
      : broker_(broker), prefix_(std::move(prefix)), guards_loopback_(false), shared_(&of_all) {}
  ~catalogue() { clear(); }
  catalogue(const catalogue&) = delete;
  catalogue& operator=(const catalogue&) = delete;

  /// Asks, and drops instances that are gone. Call it each tick_time.
  void tick();
  /// Drops all instances: the next login may have other permissions.
  void clear();

  /// Every instance that answers has had the time to get here.
  [[nodiscard]] bool is_complete() const noexcept;
  /// The answers that have exceeded a limit of the catalogue.
  [[nodiscard]] std::uint64_t omitted() const noexcept { return omitted_; }
  /// By name and id.
  [[nodiscard]] std::vector<service_instance> all() const;
  /// returns: the instances of a service that answer on their own subjects. So they may
  /// bear the name, and our user may reach it. Valid until the loop goes on.
  [[nodiscard]] std::vector<const service_instance*> confirmed(std::string_view name) const;

 private:
  using clock = std::chrono::steady_clock;
  struct entry {
    service_instance said;
    std::size_t bytes = 0;        ///< of its answer
    std::uint64_t heard_at = 0;   ///< tick
    std::uint64_t check_at = 0;   ///< tick of the next request on its own subject
    requester::ticket check = 0;  ///< that request, while it is open
    std::string local_address;    ///< the `http` that it has named in an answer from this machine
    requester::ticket local_check = 0;  ///< the request for such an answer, while it is open
    std::uint64_t local_check_at = 0;   ///< tick from which the next one may be sent
    bool is_confirmed = false;
    bool was_confirmed = false;  ///< at any time
    bool is_forbidden = false;   ///< our user may not ask it on its own subject
  };
  /// By `NAME ID`.
  using table = std::map<std::string, entry, std::less<>>;

  void ask_all();
  void on_answer_to_all(const requester::answer&, clock::time_point asked_at);
  void check(table::iterator);
  void on_checked(table::iterator, const requester::answer&, clock::time_point asked_at);
  void check_machine(table::iterator);
  void judge_address(entry&) const;
  [[nodiscard]] bool is_silent(const entry&) const noexcept;
  [[nodiscard]] bool has_room(std::size_t bytes, std::size_t instances = 0) const noexcept;
  /// Replaces a part of what it takes.
  void account_for(const catalogue_usage& before, const catalogue_usage& after) noexcept;
  void store(entry&, service_instance, std::size_t bytes, clock::time_point asked_at);
  table::iterator drop(table::iterator);

  requester& broker_;
  std::string prefix_;
  bool guards_loopback_;
  table entries_;
  catalogue_usage* shared_ = nullptr;  ///< includes `own_`; null: the limits are all its own
  catalogue_usage own_;
  std::uint64_t omitted_ = 0;
  std::deque<requester::ticket> rounds_;  ///< requests to all whose answers still count
  std::uint64_t now_ = 0;                 ///< ticks since the login
  std::uint64_t last_round_ = 0, next_round_ = 0;
};

}  // namespace wirebird::control

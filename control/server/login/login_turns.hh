#pragma once

#include "control/server/login/hashed_login.hh"
#include "dataplane/base/address.hh"

#include <cstddef>
#include <list>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// Decides which login is computed next. Addresses take turns, and so do the names tried from one
/// address, so a client waits for one computation of each other address, not for all of them. Of
/// one name, the newest login comes first: under overload the oldest would get its answer too late,
/// and so would all logins behind it.
///
/// A user name counts by its text, known or not: otherwise the wait would tell which users exist.
/// Not thread-safe.
class login_turns {
 public:
  /// `most`: logins that may wait, at least 1. `threads`: the number that compute; with several,
  /// one name at one address never occupies all of them.
  login_turns(std::size_t most, std::size_t threads) noexcept;

  /// returns: the login that was dropped because the queue is full, possibly this one: the oldest
  /// of the address with the most waiting logins.
  [[nodiscard]] std::optional<hashed_login> add(hashed_login);
  /// Takes the next login for a thread, which calls finish() after the computation. returns:
  /// nothing if none waits, or if all names have reached their number of threads.
  [[nodiscard]] std::optional<hashed_login> next();
  void finish(const hashed_login&);

  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  /// An IPv6 host chooses the last 64 bits of its address freely.
  [[nodiscard]] static ip_address source_of(const ip_address&) noexcept;

 private:
  /// Names share a few turns, so an address that tries many names does not get many turns.
  static constexpr std::size_t names_per_address = 16;

  struct turn {
    ip_address address;
    std::size_t name = 0;
    friend bool operator==(const turn&, const turn&) = default;
  };
  struct name_line {
    std::size_t name = 0;
    std::vector<hashed_login> waiting;  ///< newest last
  };
  struct source {
    ip_address address;
    std::list<name_line> names;  ///< next turn first
    std::size_t size = 0;
  };

  [[nodiscard]] static turn turn_of(const hashed_login&) noexcept;
  [[nodiscard]] bool may_run(const turn&) const noexcept;
  [[nodiscard]] hashed_login take(std::list<source>::iterator, std::list<name_line>::iterator,
                                  std::size_t position);
  [[nodiscard]] hashed_login drop_oldest();

  std::size_t most_;
  std::size_t threads_;
  std::size_t size_ = 0;
  std::list<source> sources_;  ///< next turn first
  std::vector<turn> running_;
};

}  // namespace wirebird::agent

#pragma once

#include "client/protocol_check.hh"
#include "client/server_pool.hh"
#include "client/waiting.hh"

#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <vector>

namespace wirebird::client {

class name_lookup;

/// Finds a server that accepts the login. Each address gets a head start, after which the next one
/// is tried beside it, as in RFC 8305. The pool and the settings must outlive the dialer.
class dialer {
 public:
  /// Tries each server once, and waits for the result. Throws one failure with all causes and the
  /// kind of the last, or another std::runtime_error for an unusable file.
  [[nodiscard]] static std::unique_ptr<connection> connect(server_pool&, const connect_settings&);

  /// Begins after a random pause, and tries the servers in rounds.
  dialer(server_pool&, const connect_settings&, clock::time_point end);
  ~dialer();

  /// Only the lookup of a host name waits, for its head start. returns: an established connection,
  /// after which the dialer is used up, or null. Throws the first failure that occurs after `end`.
  [[nodiscard]] std::unique_ptr<connection> poll(bool may_look_up = true);
  void prepare_wait(wait_set&);
  /// Makes the first round due at once.
  void skip_pause() noexcept { next_round_ = {}; }
  /// The latest failure of a server that rejects the credentials, or null.
  [[nodiscard]] const failure* login_refusal() const noexcept;

 private:
  struct candidate {
    server_url url;
    std::size_t position = 0;  ///< of its URL in the round
    bool is_postponed = false;
  };
  struct attempt {
    std::unique_ptr<connection> link;
    std::size_t position = 0;
    clock::time_point start;
    clock::duration head_start{};
    std::unique_ptr<protocol_check> check{};
  };
  struct pending_name {
    candidate name;
    std::unique_ptr<name_lookup> lookup;
  };

  /// Continues the handshake, and checks the protocol of a silent port. Throws a failure.
  void advance(attempt&);
  [[nodiscard]] bool wants_probe(const attempt&) const;
  /// A server that starts may queue TCP connections before it has its Unix socket. So the first
  /// login over TCP is followed by another look at the local URLs that could not be reached.
  [[nodiscard]] bool has_local_server_appeared();
  void begin_round();
  void start(candidate);
  void start_lookup(const candidate&);
  void finish_lookups();
  void add_addresses(const candidate& name, std::vector<std::string>);
  [[nodiscard]] clock::duration head_start_of(const server_url&);
  /// Runs one step of an attempt, and records its failure. returns: whether it has succeeded.
  bool succeeds(std::size_t position, auto step);
  [[nodiscard]] bool is_being_tried(const server_url&) const;
  [[nodiscard]] clock::time_point next_start() const;
  [[nodiscard]] clock::duration random_time(clock::duration least, clock::duration most);

  server_pool& servers_;
  const connect_settings& settings_;
  clock::time_point end_, next_round_;
  bool repeats_ = true;
  bool probes_ = false;
  bool has_checked_local_ = false;
  /// A NATS server has failed an attempt, perhaps because our probes had used up one of its limits.
  bool needs_round_without_probes_ = false;
  int announced_count_ = 0;                  ///< in this round
  std::deque<candidate> untried_;            ///< in this round
  std::vector<attempt> attempts_;            ///< the oldest first
  std::map<std::size_t, failure> failures_;  ///< by position
  std::list<pending_name> names_;
  std::vector<server_url> absent_local_;
};

}  // namespace wirebird::client

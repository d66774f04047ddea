// Account resolvers with pushes, lookups, comparisons, cuts and restarts, from a seed.
#include "tests/server/resolver/resolver_network.hh"
#include "tests/support/seeds.hh"

#include <algorithm>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using namespace std::chrono_literals;
using config::resolver_kind;

class resolver_scenario {
 public:
  explicit resolver_scenario(std::uint64_t seed) : choices_(seed), network_(choices_) {}

  /// returns: a digest of all events.
  std::uint64_t play() {
    for (const auto phase : {&resolver_scenario::disturb, &resolver_scenario::converge,
                             &resolver_scenario::admit_everyone, &resolver_scenario::push_to_all,
                             &resolver_scenario::delete_account})
      if (!testing::Test::HasFailure()) (this->*phase)();
    return network_.digest;
  }

 private:
  static constexpr std::size_t account_count = token_issuer::account_count;

  void push(std::size_t account, const std::string& token) {
    network_.publish({"$SYS.REQ.ACCOUNT." + issuer_.keys[account] + ".CLAIMS.UPDATE", "", token});
  }
  void push_new(std::size_t account, bool is_lasting) {
    push(account, issuer_.issue(account, network_.clock.wall_seconds(), is_lasting));
  }
  /// A push may replace a token of the same second, so only the last one of a second is repeated.
  void push_old(std::size_t account) {
    const std::vector<issued_token>& all = issuer_.tokens[account];
    const std::size_t old = choices_.below(all.size());
    if (old + 1 < all.size() && all[old].issued_at < all[old + 1].issued_at)
      push(account, all[old].text);
  }

  void do_anything() {
    resolver_node& node = network_.nodes[choices_.below(network_.nodes.size())];
    const std::size_t account = choices_.below(account_count);
    const auto happens = [&](std::uint64_t one_in, const char* event) {
      if (!choices_.chance(1, one_in)) return false;
      network_.trace(node.name + ", account " + std::to_string(account) + ": " + event);
      return true;
    };
    if (happens(8, "cut")) {
      node.cut_until = network_.now + std::chrono::seconds(choices_.below(8));
      node.inbox.clear();
    }
    if (happens(15, "restart")) node.restart();
    if (happens(15, "reload")) node.reload();
    if (happens(2, "login")) node.log_in(account);
    if (happens(8, "named by a link")) node.want(account);
    if (happens(4, "new token")) push_new(account, false);
    if (happens(10, "old token")) push_old(account);
    if (happens(25, "foreign token"))
      push(account, issuer_.foreign(account, network_.clock.wall_seconds()));
  }

  void disturb() {
    network_.is_faulty = true;
    for (int i = 0; i < 80; ++i) {
      do_anything();
      network_.advance(resolver_network::tick * static_cast<int>(choices_.below(12)));
    }
    network_.is_faulty = false;
    network_.advance(10s);
    for_each_view([](resolver_node& node, std::size_t account) {
      if (node.views[account].applied == nullptr) return;
      EXPECT_GE(node.views[account].version, node.stored_version(account)) << "stored but not used";
    });
  }

  /// One full resolver gets new tokens. They spread without any further push or login.
  void converge() {
    for (resolver_node& each : network_.nodes) each.cut_until = network_.now + 1s;
    network_.nodes[0].cut_until = {};
    for (std::size_t account = 0; account < account_count; ++account) push_new(account, true);
    network_.advance(90s);
    for_each_view([this](resolver_node& node, std::size_t account) {
      const std::size_t newest = issuer_.tokens[account].size();
      const resolver_node::account_view& view = node.views[account];
      if (node.kind() == resolver_kind::memory) return;
      EXPECT_TRUE(node.kind() != resolver_kind::full || node.stored_version(account) == newest);
      EXPECT_TRUE(!view.is_wanted || view.applied != nullptr) << "a link still waits for it";
      if (view.applied == nullptr) return;
      EXPECT_TRUE(node.kind() == resolver_kind::url || view.version == newest) << "it is stale";
      for (const jwt::import_claim& each : view.applied->claims->imports)
        EXPECT_TRUE(node.views[issuer_.account_of(each.account)].applied) << "it lacks an exporter";
    });
  }

  void admit_everyone() {
    for_each_view([](resolver_node& node, std::size_t account) { node.log_in(account); });
    network_.advance(3s);
    for_each_view([](resolver_node& node, std::size_t account) {
      if (node.kind() == resolver_kind::memory) return;
      ASSERT_EQ(node.views[account].login_error, "");
      EXPECT_FALSE(node.views[account].applied->is_expired);
    });
  }

  void push_to_all() {
    for (std::size_t account = 0; account < account_count; ++account) push_new(account, true);
    network_.advance(1s);
    for_each_view([this](resolver_node& node, std::size_t account) {
      if (node.views[account].applied == nullptr) return;
      EXPECT_EQ(node.views[account].version, issuer_.tokens[account].size());
    });
  }

  /// A server that has missed a deletion does not bring the account back, but a push does.
  void delete_account() {
    const std::size_t deleted = 1 + choices_.below(account_count - 1);
    resolver_node& absent = network_.nodes[0];
    absent.cut_until = network_.now + 1s;
    network_.publish({"$SYS.REQ.CLAIMS.DELETE", "", issuer_.deletion(deleted)});
    network_.advance(5s);
    for (resolver_node& each : network_.nodes) each.log_in(deleted);
    network_.advance(3s);
    for (const resolver_node& each : network_.nodes) {
      if (each.kind() != resolver_kind::full && each.kind() != resolver_kind::cache) continue;
      EXPECT_EQ(each.views[deleted].applied != nullptr, &each == &absent) << each.name;
    }
    push_new(deleted, true);
    network_.advance(1s);
    for (const resolver_node& each : network_.nodes)
      EXPECT_TRUE(each.views[deleted].applied) << each.name;
  }

  template <typename Visit>
  void for_each_view(const Visit& visit) {
    for (resolver_node& node : network_.nodes) {
      for (std::size_t account = 0; account < account_count && !testing::Test::HasFailure();
           ++account) {
        SCOPED_TRACE(node.name + ", account " + std::to_string(account));
        visit(node, account);
      }
    }
  }

  random choices_;
  resolver_network network_;
  token_issuer& issuer_ = network_.issuer;
};

TEST(resolver_simulation, resolvers_answer_in_time_and_converge_on_the_newest_tokens) {
  const support::seed_range seeds = support::seeds_up_to(15);
  for (auto seed = seeds.first; seed <= seeds.last && !HasFailure(); ++seed) {
    SCOPED_TRACE("WIREBIRD_SEEDS=" + std::to_string(seed));
    resolver_scenario(seed).play();
  }
}

TEST(resolver_simulation, a_seed_determines_every_event) {
  const std::uint64_t seed = support::seeds_up_to(1).first;
  EXPECT_EQ(resolver_scenario(seed).play(), resolver_scenario(seed).play());
}

}  // namespace
}  // namespace wirebird::agent

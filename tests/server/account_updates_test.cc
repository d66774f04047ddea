// What an update of some accounts touches on a worker and in the description for control.
#include "control/server/control_link/directory_text.hh"
#include "dataplane/broker/tenants/local_accounts.hh"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

using accounts::account;
using accounts::account_change;
using accounts::account_table;

account_change defined(account one) {
  return {one.name, std::make_shared<const account>(std::move(one))};
}

account_change exporter(const std::string& name) {
  return defined({.name = name, .service_exports = {{"ask"}}});
}

account_change importer(const std::string& name, const std::string& from) {
  const auto same = protocol::subject_transform::in_order("ask", "ask");
  return defined({.name = name, .service_imports = {{from, "ask", same}}});
}

class account_updates : public testing::Test, public accounts::account_demand {
 protected:
  account_updates() { apply({importer("B", "S"), exporter("T"), importer("A", "T")}); }

  bool want(std::span<const std::string> names) noexcept override {
    if (!is_busy) wanted.insert(wanted.end(), names.begin(), names.end());
    return !is_busy;
  }
  void update(const std::vector<account_change>& changes) {
    table = std::make_shared<const account_table>(*table, changes, this);
  }
  local_accounts::effects apply(const std::vector<account_change>& changes) {
    update(changes);
    return worker.apply(table, {});
  }

  std::shared_ptr<const account_table> table = account_table::of_defaults();
  local_accounts worker{table, {}};
  bool is_busy = false;
  std::vector<std::string> wanted;
};

TEST_F(account_updates, only_the_changed_account_and_its_importers_are_resolved_again) {
  account_state& bystander = *worker.find("A");
  const account_state& waiting = *worker.find("B");
  ASSERT_EQ(bystander.services.size(), 1U);
  ASSERT_TRUE(waiting.services.empty());
  bystander.clients = 1;
  bystander.services.clear();  // resolving the account again would restore it

  const local_accounts::effects arrival = apply({exporter("S")});
  EXPECT_EQ(waiting.services.size(), 1U);
  EXPECT_TRUE(bystander.services.empty());
  EXPECT_TRUE(arrival.matches);
  EXPECT_FALSE(arrival.clients);

  const local_accounts::effects unrelated = apply({exporter("C")});
  EXPECT_FALSE(unrelated.matches || unrelated.clients || unrelated.payload);
  EXPECT_EQ(worker.used().size(), 4U);  // with `$G` and `$SYS`

  EXPECT_TRUE(apply({exporter("T"), {"S", nullptr}}).clients);
  EXPECT_EQ(bystander.services.size(), 1U);
  EXPECT_TRUE(waiting.services.empty());
  EXPECT_EQ(table->named(), 4U);
}

TEST_F(account_updates, a_worker_that_has_missed_an_update_resolves_everything) {
  const account_state& waiting = *worker.find("B");
  update({exporter("S")});
  EXPECT_TRUE(apply({exporter("C")}).matches);
  EXPECT_EQ(waiting.services.size(), 1U);
}

TEST_F(account_updates, an_unknown_key_is_demanded_once_and_survives_a_busy_resolver) {
  const std::string key(auth::nkey_text_size, 'A');
  for (const std::string& name : {key, key, std::string("no key")})
    EXPECT_EQ(worker.find(name), nullptr);
  for (const bool busy : {true, false}) {
    ASSERT_TRUE(worker.has_unsent_demand());
    is_busy = busy;
    worker.send_demand();
  }
  EXPECT_FALSE(worker.has_unsent_demand());
  EXPECT_EQ(wanted, std::vector{key});
  apply({exporter(key)});
  EXPECT_NE(worker.find(key), nullptr);
}

TEST_F(account_updates, the_cached_directory_equals_a_fresh_one) {
  for (const std::size_t bytes_max : {std::size_t{1} << 20, std::size_t{400}}) {
    agent::directory_cache cache(bytes_max);
    for (const account_change& each : {exporter("S"), importer("T", "S"), exporter("0"),
                                       account_change{"S", nullptr}, exporter("B")}) {
      update({each});
      if (each.name == "0") continue;  // the cache misses one table
      EXPECT_EQ(cache.describe(*table), agent::directory_text(*table, bytes_max));
    }
  }
}

}  // namespace
}  // namespace wirebird::broker

// Messages whose only subscribers are on other workers and lack the permission to receive them.
#include "dataplane/crossing/mesh.hh"
#include "tests/broker/auth_stub.hh"

#include <array>
#include <string>

namespace wirebird::broker {
namespace {

/// Three workers; `user` may receive nothing on `service`, `root` everything.
class refusals : public testing::Test {
 protected:
  ~refusals() override {
    for (world& each : all) each.broker_->shutdown(each.now);
    settle();
  }
  world_options at(unsigned worker) {
    world_options given = guarded_by(judges_[worker]);
    given.place = lanes.peers_of(worker);
    given.ids = &ids;
    judges_[worker].add("root");
    judges_[worker].add("user") = user_;
    return given;
  }
  void settle() {
    for (int i = 0; i < 10; ++i)
      for (world& each : all) each.settle();
  }
  client user_at(unsigned worker) { return all[worker].connect(login_as("user")); }
  client root_at(unsigned worker) { return all[worker].connect(login_as("root")); }
  client asker_at(unsigned worker) {
    return all[worker].connect(
        R"({"verbose":false,"headers":true,"no_responders":true,"user":"root","pass":"root"})");
  }

  auth::user user_ = [] {
    auth::user made;
    made.name = "user";
    made.may.emplace().subscribe.deny = {{"service", ""}};
    return made;
  }();
  std::array<auth_stub, 3> judges_;
  counted_ids ids;
  crossing::mesh lanes{3};
  std::array<world, 3> all{world(at(0)), world(at(1)), world(at(2))};
};

TEST_F(refusals, answer_arrives_before_the_next_operation_is_served) {
  client denied = user_at(1);
  client also_denied = user_at(2);
  denied.send("SUB * 1\r\nSUB > q 2\r\n");
  also_denied.send("SUB > 1\r\nSUB * q 2\r\n");
  client asker = asker_at(0);
  asker.send("SUB inbox 9\r\n");
  settle();
  asker.on_wire().send("PUB service inbox 0\r\n\r\nUNSUB 9\r\nSUB inbox 8\r\nPING\r\n");
  settle();
  EXPECT_EQ(asker.take(), std::string(no_responders) + "PONG\r\n");
  asker.on_wire().send("PUB service other 0\r\n\r\nSUB other 7\r\nPING\r\n");
  settle();
  EXPECT_EQ(asker.take(), "PONG\r\n") << "the subscription is younger than the request";
}

TEST_F(refusals, a_group_is_asked_on_all_workers_and_its_messages_stay_in_order) {
  client denied = user_at(0);
  client also_denied = user_at(1);
  client allowed = root_at(2);
  denied.send("SUB * q 1\r\n");
  also_denied.send("SUB * q 1\r\n");
  allowed.send("SUB service q 1\r\n");
  client writer = root_at(0);
  settle();
  std::string sent;
  std::string delivered;
  for (int i = 10; i < 50; ++i) {
    sent += "PUB service 2\r\n" + std::to_string(i) + "\r\n";
    delivered += "MSG service 1 2\r\n" + std::to_string(i) + "\r\n";
  }
  writer.on_wire().send(sent + "PING\r\n");
  for (int i = 0; i < 100; ++i) settle();
  EXPECT_EQ(allowed.take(), delivered);
  EXPECT_EQ(writer.take(), "PONG\r\n");
  EXPECT_EQ(denied.take() + also_denied.take(), "");
}

TEST_F(refusals, publisher_does_not_wait_if_one_member_takes_everything) {
  client denied = user_at(1);
  client allowed = root_at(1);
  denied.send("SUB * 1\r\n");
  allowed.send("SUB service 1\r\n");
  client asker = asker_at(0);
  settle();
  asker.on_wire().send("PUB service inbox 0\r\n\r\nPUB service inbox 0\r\n\r\n");
  all[0].settle();
  EXPECT_EQ(all[0].counts().pongs_delayed.value(), 0U);
  EXPECT_EQ(all[0].counts().worker_messages_sent.value(), 2U);
  // After it has left, the other workers learn that every remaining subscriber may refuse.
  allowed.send("UNSUB 1\r\n");
  settle();
  asker.on_wire().send("PUB service inbox 0\r\n\r\n");
  all[0].settle();
  EXPECT_EQ(all[0].counts().pongs_delayed.value(), 1U);
}

TEST_F(refusals, publisher_waits_only_for_the_subjects_that_a_member_may_not_read) {
  auth::user& other = judges_[1].add("other");
  other.may.emplace().subscribe.deny = {{"mail", "q"}, {"news", "another_group"}};
  for (int i = 0; i < 100; ++i) other.may->subscribe.deny.push_back({std::to_string(i), ""});
  client writer = root_at(0);
  const auto waits_for = [&](const std::string& subject) {
    settle();
    const std::uint64_t before = all[0].counts().pongs_delayed.value();
    writer.on_wire().send("PUB " + subject + " 0\r\n\r\n");
    all[0].settle();
    return all[0].counts().pongs_delayed.value() > before;
  };
  client denied = user_at(1);
  denied.send("SUB * q 1\r\n");
  EXPECT_TRUE(waits_for("service"));
  EXPECT_FALSE(waits_for("mail"));
  client second = all[1].connect(login_as("other"));
  second.send("SUB * q 1\r\n");
  for (const char* subject : {"service", "mail", "99"}) EXPECT_TRUE(waits_for(subject)) << subject;
  EXPECT_FALSE(waits_for("news"));
  second.send("UNSUB 1\r\n");
  for (int sid = 2; sid < 40; ++sid) denied.send("SUB * q " + std::to_string(sid) + "\r\n");
  EXPECT_FALSE(waits_for("mail")) << "the rules of a member that has left are forgotten";
  second.send("SUB * q 1\r\n");
  for (const char* subject : {"service", "mail"}) EXPECT_TRUE(waits_for(subject)) << subject;
  EXPECT_FALSE(waits_for("news")) << "in a large group too";
}

}  // namespace
}  // namespace wirebird::broker

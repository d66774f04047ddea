#include "dataplane/base/flow_limits.hh"
#include "dataplane/crossing/mesh.hh"

#include <chrono>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::crossing {
namespace {

/// Sleeps until woken, and notices a sleep that is never ended.
class bed final : public wakeable {
 public:
  void wake() noexcept override {
    const std::lock_guard lock(mutex_);
    woken_ = true;
    changed_.notify_one();
  }
  [[nodiscard]] bool sleep() {
    std::unique_lock lock(mutex_);
    const bool in_time =
        changed_.wait_for(lock, std::chrono::seconds(30), [this] { return woken_; });
    woken_ = false;
    return in_time;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool woken_ = false;
};

/// One side of a conversation in which every record is answered by one.
void talk(mesh& between, unsigned self, unsigned rounds) {
  const peer_workers place = between.peers_of(self);
  const peer_worker other = place.others.front();
  bed own;
  doorbell& doorbell = between.doorbell_of(self);
  doorbell.belongs_to(own);
  between.arrive(0);
  while (!between.all_arrived(0)) std::this_thread::yield();
  for (unsigned round = 0; round < rounds; ++round) {
    if (self == 0 || round > 0) {
      const mutable_bytes room = other.out->ring.reserve(4);
      ASSERT_FALSE(room.empty());
      std::memcpy(room.data(), &round, 4);
      other.out->ring.commit();
      other.out->publish(0);
      other.wakes->ring();
    }
    if (self == 1 && round + 1 == rounds) break;
    while (place.senders->take().empty()) {
      doorbell.going_to_sleep();
      if (place.senders->members().empty()) {
        ASSERT_TRUE(own.sleep()) << "a record came without a doorbell";
      }
      doorbell.awake();
    }
    ASSERT_FALSE(other.in->ring.front().empty()) << "a sender was announced before its record";
    other.in->ring.pop();
    other.in->ring.acknowledge();
  }
  between.arrive(1);
  while (!between.all_arrived(1)) std::this_thread::yield();
}

TEST(bells, worker_never_sleeps_over_a_record) {
  mesh between(2, 1024);
  std::thread other([&] { talk(between, 1, 20'001); });
  talk(between, 0, 20'000);
  other.join();
}

TEST(meshes, every_worker_has_a_lane_to_and_from_every_other_one) {
  mesh three(3, 64);
  const peer_workers one = three.peers_of(1);
  ASSERT_EQ(one.others.size(), 2U);
  EXPECT_EQ(one.others[0].worker, 0U);
  EXPECT_EQ(one.others[1].worker, 2U);
  EXPECT_EQ(one.others[1].out, three.peers_of(2).others[1].in);
  EXPECT_EQ(one.others[1].in, three.peers_of(2).others[1].out);
  EXPECT_TRUE(mesh(1).peers_of(0).others.empty());
}

TEST(meshes, rings_shrink_as_workers_grow) {
  EXPECT_EQ(mesh::ring_bytes(2), lane_capacity_bytes);
  EXPECT_EQ(mesh::ring_bytes(mesh::workers_max), 16U * 1024);
  for (std::size_t workers = 1; workers <= mesh::workers_max; ++workers)
    EXPECT_LE(mesh::ring_bytes(workers) * (workers - 1), 1024U * 1024) << workers;
}

TEST(meshes, a_worker_learns_exactly_which_others_have_published) {
  mesh all(mesh::workers_max);
  for (const unsigned sender : {63U, 0U, 31U})
    for (const peer_worker& to : all.peers_of(sender).others)
      if (to.worker == 5) to.out->publish(0);
  std::vector<unsigned> senders;
  for (const unsigned sender : all.peers_of(5).senders->take()) senders.push_back(sender);
  EXPECT_EQ(senders, (std::vector<unsigned>{0, 31, 63}));
  EXPECT_TRUE(all.peers_of(5).senders->take().empty());
  EXPECT_TRUE(all.peers_of(6).senders->take().empty());
}

TEST(meshes, a_worker_shares_its_cpu_with_others_that_are_awake) {
  mesh three(3, 64);
  three.doorbell_of(2).runs_on(1);
  EXPECT_TRUE(three.shares_cpu(0));
  EXPECT_FALSE(three.shares_cpu(2));
  three.doorbell_of(1).going_to_sleep();
  EXPECT_FALSE(three.shares_cpu(0));
  three.doorbell_of(1).awake();
  EXPECT_TRUE(three.shares_cpu(0));
  three.doorbell_of(1).runs_on(1);
  EXPECT_FALSE(three.shares_cpu(0));
}

}  // namespace
}  // namespace wirebird::crossing

#pragma once

#include "dataplane/port/vhost/device_setup.hh"
#include "dataplane/port/vhost/peer_socket.hh"

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace wirebird::port::vhost {

/// Stands between DPDK's virtio-user driver and a vhost-user back end, for control messages only.
///
/// On its own, the driver cannot reconnect as a client, waits for its peer without a timeout, and
/// shares no memory but DPDK's. So it talks to the relay, which never leaves, and the relay's
/// thread repeats the driver's set-up to each back end. The rings stay in place, and workers see
/// only that nothing moves for a while. All calls are for the main thread.
class relay {
 public:
  /// Waits up to ten seconds for the first back end, whose features the device keeps.
  [[nodiscard]] static result<std::unique_ptr<relay>> open(const std::string& path, bool listens,
                                                           unsigned queue_pairs);
  ~relay();
  relay(const relay&) = delete;
  relay& operator=(const relay&) = delete;

  /// The socket for the driver. It is removed once the driver has connected.
  [[nodiscard]] std::string driver_path() const { return folder_ + "/driver"; }
  /// As device_setup::share(). Before attach().
  result<> share(mutable_bytes memory);
  /// As device_setup::sent_index().
  [[nodiscard]] const std::uint16_t* sent_index(unsigned queue);
  /// Back ends get the device from now on. requires: the driver has started it.
  void attach();
  /// Before the driver frees its rings.
  void detach();
  /// returns: whether a back end is attached, and none has left since the previous call.
  [[nodiscard]] bool take_link_state() noexcept {
    return !has_lost_peer_.exchange(false) && is_up_;
  }

 private:
  explicit relay(unsigned queue_pairs);
  result<> wait_for_first_peer();
  result<> listen_for_driver();
  void remove_driver_socket();
  void run();
  // These need the lock.
  void serve_driver();
  void check_peer();
  result<std::uint64_t> meet_peer();
  void set_up_peer(const result<std::uint64_t>& features);

  const unsigned queue_pairs_;
  std::uint64_t features_ = 0;  ///< of the first back end
  std::string folder_;
  owned_descriptor wake_;
  owned_descriptor give_up_;  ///< a timer that ends all waits for a back end
  std::unique_ptr<peer_socket> peer_socket_;

  std::mutex lock_;
  std::unique_ptr<peer_socket> driver_socket_;
  channel driver_;
  channel peer_;
  device_setup setup_;
  std::string last_error_;

  std::atomic<bool> is_attached_{false};
  std::atomic<bool> is_up_{false};
  std::atomic<bool> has_lost_peer_{false};
  std::atomic<bool> is_ending_{false};
  std::thread thread_;
};

}  // namespace wirebird::port::vhost

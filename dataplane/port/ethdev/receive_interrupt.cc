#include "dataplane/port/ethdev/receive_interrupt.hh"

#include <rte_ethdev.h>
#include <rte_interrupts.h>
#include <sys/epoll.h>

namespace wirebird::port {

receive_interrupt::receive_interrupt(std::uint16_t device, std::uint16_t queue,
                                     std::mutex& mask) noexcept
    : mask_(mask), device_(device), queue_(queue), events_(epoll_create1(EPOLL_CLOEXEC)) {}

receive_interrupt::~receive_interrupt() {
  if (is_open_)
    rte_eth_dev_rx_intr_ctl_q(device_, queue_, events_.get(), RTE_INTR_EVENT_DEL, nullptr);
}

int receive_interrupt::open() noexcept {
  if (!events_) return -EMFILE;
  int error =
      rte_eth_dev_rx_intr_ctl_q(device_, queue_, events_.get(), RTE_INTR_EVENT_ADD, nullptr);
  is_open_ = error == 0;
  if (is_open_) error = set_armed(true);
  disarm();
  return error;
}

int receive_interrupt::set_armed(bool is_armed) noexcept {
  const std::lock_guard held(mask_);
  is_armed_ = is_armed;
  return is_armed ? rte_eth_dev_rx_intr_enable(device_, queue_)
                  : rte_eth_dev_rx_intr_disable(device_, queue_);
}

bool receive_interrupt::prepare_to_sleep() noexcept {
  // Most NICs mask an interrupt when they raise it.
  rte_epoll_event event{};
  if (rte_epoll_wait(events_.get(), &event, 1, 0) > 0) disarm();
  if (is_armed_) return true;
  set_armed(true);
  return false;
}

}  // namespace wirebird::port

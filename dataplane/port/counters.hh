#pragma once

#include "dataplane/base/counter.hh"

#include <cstdint>

namespace wirebird::port {

/// What one queue did; raised by its worker, read by any thread.
struct counters {
  counter received;              ///< frames received
  counter received_bytes;        ///< bytes received, with Ethernet headers
  counter received_too_long;     ///< received frames dropped: too long
  counter received_dropped;      ///< received frames dropped: no free frame for a copy
  counter received_other_vlan;   ///< received frames dropped: not of our VLAN
  counter received_large;        ///< large TCP segments received
  counter received_coalesced;    ///< received TCP segments and ACKs that were merged with another
  counter sent;                  ///< frames sent
  counter sent_bytes;            ///< bytes sent, with Ethernet headers
  counter sent_large;            ///< large TCP segments given to the device to cut (TSO)
  counter sent_segmented;        ///< frames sent that were cut from large TCP segments in software
  counter sent_zero_copy_bytes;  ///< payload bytes that the device read from the arena
  counter send_refused;     ///< packets that the driver refused; large ones are segmented instead
  counter send_queue_full;  ///< times that the device did not take all frames
  counter send_stalled;     ///< times that the driver took no frame of a burst
  counter send_invalid_length;  ///< frames not sent: too short or above the MTU

  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("received", received);
    visit("received_bytes", received_bytes);
    visit("received_too_long", received_too_long);
    visit("received_dropped", received_dropped);
    visit("received_other_vlan", received_other_vlan);
    visit("received_large", received_large);
    visit("received_coalesced", received_coalesced);
    visit("sent", sent);
    visit("sent_bytes", sent_bytes);
    visit("sent_large", sent_large);
    visit("sent_segmented", sent_segmented);
    visit("sent_zero_copy_bytes", sent_zero_copy_bytes);
    visit("send_refused", send_refused);
    visit("send_queue_full", send_queue_full);
    visit("send_stalled", send_stalled);
    visit("send_invalid_length", send_invalid_length);
  }
};

/// What the device itself lost since start, by reason.
struct device_losses {
  std::uint64_t missed = 0;          ///< received while the receive ring was full
  std::uint64_t receive_errors = 0;  ///< damaged, too long for a frame, or refused on the way in
  std::uint64_t no_frame = 0;        ///< received, or (AF_XDP) asked for, while no frame was free
  std::uint64_t send_errors = 0;     ///< taken from us and not sent

  device_losses& operator+=(const device_losses& more) noexcept {
    missed += more.missed;
    receive_errors += more.receive_errors;
    no_frame += more.no_frame;
    send_errors += more.send_errors;
    return *this;
  }
};

/// The same as counters; raised by the main thread, read by any thread.
struct loss_counters {
  counter missed;          ///< frames that the device dropped: receive queue full
  counter receive_errors;  ///< frames that the device dropped: damaged or too long
  counter no_frame;        ///< frames that the device dropped: no free frame
  counter send_errors;     ///< frames that the device failed to send

  void raise_to(const device_losses& now) noexcept {
    raise(missed, now.missed);
    raise(receive_errors, now.receive_errors);
    raise(no_frame, now.no_frame);
    raise(send_errors, now.send_errors);
  }

  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("missed", missed);
    visit("receive_errors", receive_errors);
    visit("no_frame", no_frame);
    visit("send_errors", send_errors);
  }

 private:
  /// A driver that forgets what it has counted takes nothing back.
  static void raise(counter& count, std::uint64_t to) noexcept {
    if (to > count.value()) count.add(to - count.value());
  }
};

}  // namespace wirebird::port

#pragma once

#include "dataplane/base/counter.hh"

namespace wirebird::steering {

/// What one worker did for others; raised by it, read by any thread.
struct counters {
  counter steered;           ///< frames passed on to the worker that owns their connection
  counter steered_dropped;   ///< frames dropped: the queue to their worker was full
  counter arp_copies_sent;   ///< copies of ARP packets sent to other workers
  counter received;          ///< frames received from other workers
  counter received_dropped;  ///< frames from other workers dropped: no free frame
  counter sent_for_others;   ///< frames sent for workers without a port queue
  counter syns_diverted;     ///< SYNs given to another worker than the RSS hash selects
  counter hash_mismatches;   ///< SYNs passed on for which the NIC computed an unexpected RSS hash

  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("steered", steered);
    visit("steered_dropped", steered_dropped);
    visit("arp_copies_sent", arp_copies_sent);
    visit("received", received);
    visit("received_dropped", received_dropped);
    visit("sent_for_others", sent_for_others);
    visit("syns_diverted", syns_diverted);
    visit("hash_mismatches", hash_mismatches);
  }
};

}  // namespace wirebird::steering

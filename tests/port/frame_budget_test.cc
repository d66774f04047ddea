#include "dataplane/port/frame_budget.hh"

#include "dataplane/port/memory_plan.hh"
#include "tests/port/open_port.hh"

namespace wirebird::port::testing {
namespace {

TEST(frame_budget, gives_host_setup_the_pages_that_the_server_asks_for) {
  for (const std::string nic : {"pci:01:00.0", "pci:01:00.0,lro", "pci:01:00.0+01:00.1",
                                "pci:01:00.0+01:00.1+01:00.2+01:00.3,lro"})
    for (const std::uint32_t mtu : {1500U, 4000U, 9001U, 9216U}) {
      port_options options = options_for_nic(nic);
      options.frames_per_queue = frame_budget::usual_worker_frames;
      constexpr std::size_t page = frame_budget::huge_page_bytes;
      const std::size_t asked = frame_pool_dpdk::memory_bytes(shape_of_pool(options, mtu), page);
      EXPECT_EQ(frame_budget::worker_pages(mtu, options.nic.pci_addresses.size(), options.nic.lro),
                (asked + page - 1) / page)
          << nic << " at " << mtu;
    }
}

}  // namespace
}  // namespace wirebird::port::testing

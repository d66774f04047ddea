#include "tests/differential/differential_test.hh"
#include "tests/support/own_report.hh"
#include "tests/support/selected_tests.hh"
#include "tests/support/transport.hh"

#include <fstream>

#include <gtest/gtest.h>

int main(int argc, char** argv) {
  using namespace wirebird;
  support::enter_own_network();  // before any thread starts
  // Thousands of connections a minute: ports whose TIME_WAIT is a second old may serve again. Only
  // in a network of our own, which `tap` needs as well.
  if (!support::why_not(support::transport::tap))
    std::ofstream("/proc/sys/net/ipv4/tcp_tw_reuse") << "1\n";
  support::name_own_report("differential_test");
  testing::InitGoogleTest(&argc, argv);
  differential::register_tests(differential::options_from(argc, argv));
  return support::run_selected_tests();
}

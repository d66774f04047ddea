#include "tests/support/selected_tests.hh"

#include <gtest/gtest.h>

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  return wirebird::support::run_selected_tests();
}

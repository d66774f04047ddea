#pragma once

#include <iostream>
#include <sstream>
#include <string>

#include <fnmatch.h>
#include <gtest/gtest.h>

namespace wirebird::support {

/// Whether a pattern of --gtest_filter matches the name of any test of this program.
inline bool matches_a_test(const std::string& pattern) {
  const testing::UnitTest& program = *testing::UnitTest::GetInstance();
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const std::string name = std::string(suite.name()) + "." + suite.GetTestInfo(j)->name();
      if (::fnmatch(pattern.c_str(), name.c_str(), 0) == 0) return true;
    }
  }
  return false;
}

/// Like RUN_ALL_TESTS(), but fails if the filter selects no test or if one of its positive patterns
/// matches none. GoogleTest passes in both cases, so a renamed test would silently stop running.
/// requires: InitGoogleTest() was called.
[[nodiscard]] inline int run_selected_tests() {
  const std::string filter = GTEST_FLAG_GET(filter);
  std::istringstream patterns(filter.substr(0, filter.find('-')));
  for (std::string pattern; std::getline(patterns, pattern, ':');) {
    if (pattern.empty() || matches_a_test(pattern)) continue;
    std::cerr << "no test matches the filter pattern " << pattern << '\n';
    return 1;
  }
  const int exit_code = RUN_ALL_TESTS();
  if (testing::UnitTest::GetInstance()->test_to_run_count() > 0) return exit_code;
  std::cerr << "the filter " << filter << " selects no test\n";
  return 1;
}

}  // namespace wirebird::support

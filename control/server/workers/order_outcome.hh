#pragma once

#include <string>

namespace wirebird::agent {

/// The outcome of an operator's order.
struct order_outcome {
  std::string error{};  ///< why it is refused; empty: it is accepted
  std::string text{};   ///< details of an accepted order
};

}  // namespace wirebird::agent

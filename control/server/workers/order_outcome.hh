#pragma once

#include <functional>
#include <string>

namespace wirebird::agent {

/// The outcome of an operator's order.
struct order_outcome {
  std::string error{};  ///< why it is refused; empty: it is accepted
  std::string text{};   ///< details of an accepted order
};

/// Sends the result of a reload to those who have requested it. It may be null.
using reload_answer = std::function<void(const order_outcome&)>;

}  // namespace wirebird::agent

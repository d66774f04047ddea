#pragma once

#include <cstddef>

/// Grows with each call of malloc() and operator new in this thread, also in shared libraries.
std::size_t allocation_count();

#pragma once

namespace wirebird::agent {

/// Opens /dev/null for each of stdin, stdout and stderr that is closed. Otherwise the next file or
/// socket would get that number, and a print would write into it. Call it first in main().
void hold_standard_files() noexcept;

}  // namespace wirebird::agent

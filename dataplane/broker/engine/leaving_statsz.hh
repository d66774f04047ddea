#pragma once

#include <string>

namespace wirebird::broker {

/// Edits a STATSZ event of a clustered storage engine in lame duck mode, so that the leader of the
/// cluster places new streams on other servers. The engine then reports no free storage, which
/// makes it the last choice for a stream with one replica. If three other servers exist, it also
/// gets the tag `!jetstream`, which excludes it from all placements.
[[nodiscard]] std::string leaving_statsz(std::string event);

}  // namespace wirebird::broker

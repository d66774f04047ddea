#pragma once

namespace wirebird {

/// The abbreviated Git commit of the sources, or "unknown". The build generates the definition, so
/// that a new commit recompiles one line.
extern const char* const source_commit;

}  // namespace wirebird

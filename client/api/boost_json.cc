// The libraries have a private copy of Boost.JSON, so that an application may use any release of
// Boost. Debian's archive of it is not position-independent, and would not link into a plugin.
#include <boost/json/src.hpp>

#pragma once

#include <string_view>

namespace wirebird::port {

/// Makes a loaded shared library call `replacement` instead of a function that the library imports,
/// by changing its global offset table. Unlike an exported function of the same name, this does not
/// depend on the order in which the application has loaded its libraries.
/// `library`: a part of the file name. returns: false if no entry was changed.
[[nodiscard]] bool redirect_import(std::string_view library, std::string_view function,
                                   void* replacement);

}  // namespace wirebird::port

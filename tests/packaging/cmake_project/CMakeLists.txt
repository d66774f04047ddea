# An application that links the static library in each way that users may.
cmake_minimum_required(VERSION 4.4)
project(application C)

find_package(wirebird 99 QUIET)
if(wirebird_FOUND)
  message(FATAL_ERROR "This release has passed for a later one.")
endif()
find_package(wirebird QUIET COMPONENTS unknown)
if(wirebird_FOUND)
  message(FATAL_ERROR "An unknown component was found.")
endif()
find_package(wirebird 0.1...<99 REQUIRED COMPONENTS static nic)

# The C compiler links these two, so the target has to name the C++ runtime.
add_executable(subscribe ${EXAMPLES}/subscribe.c)
target_link_libraries(subscribe PRIVATE wirebird::static)
add_library(plugin MODULE ${EXAMPLES}/subscribe.c)
target_link_libraries(plugin PRIVATE wirebird::static -Wl,--no-undefined)

add_executable(nic nic.c)
target_link_libraries(nic PRIVATE wirebird::nic)

enable_language(CXX)
# The target has to raise this to what wirebird.hh needs.
set(CMAKE_CXX_STANDARD 11)
# This program has its own copies of inline functions that the library uses too.
add_executable(request ${EXAMPLES}/request.cc)
target_link_libraries(request PRIVATE wirebird::static)

# An application in C, which has C++ only in a subproject.
# Its minimum is old on purpose: it represents users who keep their distribution's CMake and GCC.
cmake_minimum_required(VERSION 3.16)
project(sensor C)

find_package(wirebird 0.5 REQUIRED COMPONENTS static nic)
foreach(library wirebird static nic)
  add_executable(with_${library} ${EXAMPLES}/subscribe.c)
  target_link_libraries(with_${library} PRIVATE wirebird::${library})
endforeach()

add_subdirectory(unit)

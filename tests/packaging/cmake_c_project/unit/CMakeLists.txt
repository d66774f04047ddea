project(unit CXX)

# The target has to raise this to what wirebird.hh needs.
set(CMAKE_CXX_STANDARD 11)
add_executable(shared_library ${EXAMPLES}/request.cc)
target_link_libraries(shared_library PRIVATE wirebird::wirebird)
add_executable(own_runtime ${EXAMPLES}/request.cc)
target_link_libraries(own_runtime PRIVATE wirebird::static)
target_link_options(own_runtime PRIVATE -static-libstdc++ -static-libgcc)

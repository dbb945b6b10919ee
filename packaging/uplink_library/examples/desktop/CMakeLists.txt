# CMakeLists.txt: a plain CMake project that uses the library.
cmake_minimum_required(VERSION 3.16)
project(desktop_sensor C)

add_subdirectory(../.. qres_uplink)
add_executable(desktop_sensor desktop_sensor.c)
target_link_libraries(desktop_sensor PRIVATE qres::uplink)

# CMakeLists.txt: a Zephyr application. Build it with `west build -b BOARD`.
cmake_minimum_required(VERSION 3.20)

get_filename_component(library ../.. ABSOLUTE)
list(APPEND ZEPHYR_EXTRA_MODULES ${library})
find_package(Zephyr REQUIRED HINTS $ENV{ZEPHYR_BASE})
project(zephyr_sensor)

target_sources(app PRIVATE zephyr_sensor.c)

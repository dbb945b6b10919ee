# CMakeLists.txt: an ESP-IDF project. Build it with `idf.py build`.
cmake_minimum_required(VERSION 3.16)

get_filename_component(EXTRA_COMPONENT_DIRS ../.. ABSOLUTE)
set(COMPONENTS main)
include($ENV{IDF_PATH}/tools/cmake/project.cmake)
project(esp_idf_sensor)

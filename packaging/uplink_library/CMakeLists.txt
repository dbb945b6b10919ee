# CMakeLists.txt: an ESP-IDF component, or else the target qres::uplink.
if(ESP_PLATFORM AND COMMAND idf_component_register)
  idf_component_register(INCLUDE_DIRS src)
  return()
endif()

cmake_minimum_required(VERSION 3.16)
project(qres_uplink VERSION @VERSION@ LANGUAGES NONE)

add_library(qres_uplink INTERFACE)
add_library(qres::uplink ALIAS qres_uplink)
target_include_directories(qres_uplink INTERFACE src)

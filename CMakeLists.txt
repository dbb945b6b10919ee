# CMakeLists.txt: the build of QRES.
#
# Sources and tests are found by folder: a new core/<room>/*.c,
# host/<module>/*.c, apps/<name>/*.c or tests/unit/test_<room>*.c is picked up
# without a change here. The build has everything, or with QRES_FILE_TOOLS_ONLY
# the file tools; cmake/libraries.cmake lists what each requires.
#
# In another project, by add_subdirectory or FetchContent, there are the
# libraries alone, as qres::qres and qres::shared, unless more is asked for.
cmake_minimum_required(VERSION 3.20...4.4)
project(qres VERSION 0.8.0 LANGUAGES C
        DESCRIPTION "Deterministic telemetry compression")

if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  set(top_level ON)
  option(BUILD_TESTING "build the tests" ON)
  set(QRES_TESTS ${BUILD_TESTING})
else()
  set(top_level OFF)
  option(QRES_TESTS "build the tests of QRES" OFF)
endif()
if(CMAKE_SYSTEM_NAME STREQUAL Generic)
  set(hosted OFF)
else()
  set(hosted ON)
endif()

option(QRES_PROGRAMS "build the programs" ${top_level})
option(QRES_FILE_TOOLS_ONLY
       "omit the recorder, swarms and the simulator; requires only zlib" OFF)
option(QRES_INSTALL "have rules to install what is built" ${top_level})
option(QRES_WERROR "treat warnings as errors, as the presets do" OFF)
option(QRES_CHECKED "keep the asserts of core" ON)
option(QRES_FUZZ "build fuzz targets for libFuzzer (clang)" OFF)
option(QRES_JOIN_SOURCES "compile fewer, larger units; requires Python" OFF)
option(QRES_CCACHE "compile through ccache if it is installed" OFF)
set(QRES_COLD_FLAGS "" CACHE STRING "flags for code in which tests spend little time")
set(QRES_SANITIZE "" CACHE STRING "argument of -fsanitize=, or empty")

# Windows has no recorder, and the C libraries use none of it.
if(QRES_PROGRAMS AND hosted AND NOT QRES_FILE_TOOLS_ONLY AND NOT WIN32)
  set(full_build ON)
else()
  set(full_build OFF)
endif()
if(CMAKE_PROJECT_NAME STREQUAL qres_wheel) # it has no simulator
  set(is_wheel ON)
else()
  set(is_wheel OFF)
endif()

include(cmake/flags.cmake)
include(cmake/platform.cmake)

add_subdirectory(core)
add_library(qres::qres ALIAS libqres)
if(hosted)
  add_library(qres::shared ALIAS libqres_shared)
  file(GLOB core_headers include/qres/*.h include/internal/*.h)
  qres_export_symbols(libqres_shared QRES_API ${core_headers})
  include(cmake/libraries.cmake)
  if(QRES_INSTALL)
    include(cmake/install.cmake)
  endif()
endif()
if(hosted AND NOT core_only)
  include(cmake/hosted.cmake)
  include(cmake/files.cmake)
  if(QRES_PROGRAMS)
    if(full_build AND NOT is_wheel)
      include(cmake/sim.cmake)
    endif()
    include(cmake/programs.cmake)
    add_subdirectory(bindings/duckdb)
    if(NOT is_wheel)
      add_subdirectory(bindings/wasm)
    endif()
    if(top_level) # for QRES_REUSE_BUILD of bindings/python
      set_target_properties(qres_host_row qres_host_series
                            PROPERTIES POSITION_INDEPENDENT_CODE ON)
      export(TARGETS ${host_libraries} libqres qres_flags
             FILE wheel_libraries.cmake)
    endif()
    if(QRES_INSTALL AND NOT WIN32)
      include(packaging/packages.cmake)
    endif()
  else() # what nobody links is not built
    set_target_properties(${host_libraries} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
  if(QRES_JOIN_SOURCES)
    include(cmake/joined_sources.cmake)
  endif()
endif()
if(QRES_TESTS AND WIN32)
  add_subdirectory(tests/windows)
elseif(QRES_TESTS AND (full_build OR CMAKE_CROSSCOMPILING))
  enable_testing()
  include(cmake/tests.cmake)
elseif(QRES_TESTS)
  message(STATUS "The tests require the full build, and are omitted")
endif()

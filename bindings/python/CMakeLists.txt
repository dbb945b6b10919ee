# CMakeLists.txt: the binaries of the wheel; scikit-build-core runs this file.
cmake_minimum_required(VERSION 3.20...4.4)
project(qres_wheel LANGUAGES C)

set(QRES_REUSE_BUILD "" CACHE PATH
    "a finished build of the tree, whose libraries and command are reused")
option(QRES_TWO_NAMES "make qres and qresd one program, as in a release" OFF)

set(tree ${PROJECT_SOURCE_DIR}/tree) # in a source distribution
if(NOT EXISTS ${tree})
  get_filename_component(tree ../.. ABSOLUTE)
endif()
file(STRINGS ${tree}/include/qres/base.h version REGEX "define QRES_VERSION_TEXT")
if(SKBUILD AND NOT version MATCHES "\"${SKBUILD_PROJECT_VERSION}\"")
  message(FATAL_ERROR "pyproject.toml and include/qres/base.h have different "
                      "versions; change both together")
endif()
if(WIN32 AND NOT MINGW)
  message(FATAL_ERROR "building QRES on Windows requires MinGW-w64; install "
                      "the win_amd64 wheel of a release instead")
endif()

# Each binary of the wheel has only the code that it can reach.
set(CMAKE_C_STANDARD 11)
set(CMAKE_C_VISIBILITY_PRESET hidden)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
if(NOT WIN32) # no exception passes through the library
  add_compile_options(-fno-unwind-tables -fno-asynchronous-unwind-tables)
endif()
if(APPLE)
  add_link_options(LINKER:-dead_strip LINKER:-x) # -x omits local symbols
  add_compile_definitions(QRES_API=) # Zig's linker keeps every visible function
elseif(WIN32)
  add_link_options(-s -static LINKER:--no-insert-timestamp)
  add_compile_definitions(__USE_MINGW_ANSI_STDIO=1)
  # With -O3 throughout, the wheel exceeds the size limit of a release.
  add_compile_options($<$<CONFIG:Release>:-O2>)
else()
  add_compile_options(-ffunction-sections -fdata-sections
    -fno-semantic-interposition)
  add_link_options(-s LINKER:--gc-sections)
  set(strip_options -R .eh_frame -R .eh_frame_hdr) # for a reused command
endif()

if(CMAKE_C_COMPILER_ID STREQUAL Clang) # it unrolls many loops that are rarely run
  add_compile_options(-fno-unroll-loops)
endif()

find_package(Threads REQUIRED)
add_custom_target(programs ALL)
if(QRES_REUSE_BUILD)
  include(${QRES_REUSE_BUILD}/wheel_libraries.cmake)
  add_library(libqres ALIAS qres)
  add_subdirectory(${tree}/bindings/duckdb duckdb)
else()
  # `pip install` must also work on a machine that was not prepared for the
  # recorder. Where it was, another missing library is an error.
  if(NOT DEFINED QRES_FILE_TOOLS_ONLY AND NOT WIN32)
    find_path(SODIUM_INCLUDE_DIR sodium.h)
    find_path(UV_INCLUDE_DIR uv.h)
    find_path(WSLAY_INCLUDE_DIR wslay/wslay.h)
    if(NOT (SODIUM_INCLUDE_DIR AND UV_INCLUDE_DIR AND WSLAY_INCLUDE_DIR))
      message(WARNING "libsodium, libuv or wslay not found: the package gets "
        "only the file tools. For qresd and swarms, install it again with "
        "-Ccmake.define.QRES_FILE_TOOLS_ONLY=OFF, which names what is missing.")
      set(QRES_FILE_TOOLS_ONLY ON)
    endif()
  endif()
  set(QRES_PROGRAMS ON)
  set(QRES_CHECKED OFF)
  set(QRES_JOIN_SOURCES ON)
  add_subdirectory(${tree} tree EXCLUDE_FROM_ALL)
  set(inner_loops qres_host_number qres_room_bits qres_room_codec qres_room_lanes
                  qres_room_quick qres_room_transform) # of compression
  if(WIN32)
    set_property(TARGET ${inner_loops}
                 APPEND PROPERTY COMPILE_OPTIONS $<$<CONFIG:Release>:-O3>)
  elseif(CMAKE_C_COMPILER_ID STREQUAL Clang)
    set_property(TARGET ${inner_loops} qres_room_mix qres_room_model
                 APPEND PROPERTY COMPILE_OPTIONS -funroll-loops)
  endif()
  if(APPLE) # for the size limit; only a recorder spends much time in these
    set_property(TARGET qres_host_influxql qres_host_uplink qres_room_link
                        qres_room_packet qres_room_swarm
                 APPEND PROPERTY COMPILE_OPTIONS ${QRES_COLD_FLAGS})
  endif()
endif()
add_dependencies(programs qres_duckdb)

find_package(Python REQUIRED COMPONENTS Interpreter)
file(GLOB headers ${tree}/include/qres-*.h ${tree}/include/qres/base.h)
add_custom_command(OUTPUT native.c DEPENDS build_native.py ${headers} VERBATIM
  COMMAND ${Python_EXECUTABLE} ${PROJECT_SOURCE_DIR}/build_native.py ${tree}
          native.c)
add_library(_native SHARED native.c) # Zig cannot link a MODULE for macOS
target_compile_definitions(_native PRIVATE _FILE_OFFSET_BITS=64 _TIME_BITS=64)
target_link_libraries(_native PRIVATE
  qres_host_detection qres_host_dataset qres_host_series)

function(ask_sysconfig out call)
  execute_process(OUTPUT_VARIABLE answer COMMAND_ERROR_IS_FATAL ANY COMMAND
    "${Python_EXECUTABLE}" -c "import sysconfig; print(sysconfig.${call}, end='')")
  set(${out} "${answer}" PARENT_SCOPE)
endfunction()

# Free-threaded Python 3.14 has no stable ABI, so its module and wheel suit one
# version. scikit-build-core then ignores wheel.py-api.
ask_sysconfig(is_free_threaded "get_config_var('Py_GIL_DISABLED') or 0")
if(NOT is_free_threaded)
  set(suffix .abi3.so)
  target_compile_definitions(_native PRIVATE Py_LIMITED_API=0x03090000)
elseif(WIN32 OR CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "free-threaded Python is not supported on Windows or in "
                      "a cross build; use a Python with the GIL")
else()
  ask_sysconfig(suffix "get_config_var('EXT_SUFFIX')")
endif()
set_target_properties(_native PROPERTIES PREFIX "" SUFFIX "${suffix}")

# Python's stable ABI has the same headers on all systems, except pyconfig.h.
ask_sysconfig(python_headers "get_path('include')")
if(NOT EXISTS "${python_headers}/Python.h")
  message(FATAL_ERROR "Python.h not found in ${python_headers}; install "
                      "python3-dev, or the wheel of a release")
endif()
if(CMAKE_CROSSCOMPILING)
  file(COPY ${python_headers}/ DESTINATION python PATTERN pyconfig.h EXCLUDE)
  set(python_headers ${PROJECT_BINARY_DIR}/python ${PROJECT_SOURCE_DIR}/cross)
endif()
target_include_directories(_native PRIVATE ${python_headers})

if(APPLE)
  target_link_options(_native PRIVATE LINKER:-undefined,dynamic_lookup)
elseif(WIN32)
  set_target_properties(_native PROPERTIES SUFFIX .pyd)
  add_custom_command(OUTPUT python3.a DEPENDS cross/python3.def VERBATIM COMMAND
    ${CMAKE_DLLTOOL} -d ${PROJECT_SOURCE_DIR}/cross/python3.def -l python3.a)
  target_sources(_native PRIVATE python3.a)
  target_link_libraries(_native PRIVATE ${PROJECT_BINARY_DIR}/python3.a)
else()
  file(CONFIGURE OUTPUT native.map
       CONTENT "{ global: PyInit__native; local: *; };\n")
  target_link_options(_native PRIVATE
    LINKER:--version-script=${PROJECT_BINARY_DIR}/native.map)
endif()

# Installed as plain files, because stripping would remove DuckDB's trailer.
install(PROGRAMS $<TARGET_FILE:_native> $<TARGET_FILE:qres_duckdb>
                 $<TARGET_FILE:qres_duckdb_stable> DESTINATION qres)
if(NOT SKBUILD)
  return()
endif()
# QRES_NOTICES has the licences of the toolchain's static libraries.
install(FILES ${tree}/LICENSE ${QRES_NOTICES}
        DESTINATION ${SKBUILD_METADATA_DIR}/licenses)

# Installs a program of the tree under a name.
function(install_program target name directory)
  if(QRES_REUSE_BUILD)
    set(file "${PROJECT_BINARY_DIR}/${target}${CMAKE_EXECUTABLE_SUFFIX}")
    add_custom_command(TARGET programs POST_BUILD VERBATIM
      COMMAND "${CMAKE_STRIP}" -o "${file}" ${strip_options}
              "${QRES_REUSE_BUILD}/${target}${CMAKE_EXECUTABLE_SUFFIX}")
  else()
    set(file $<TARGET_FILE:${target}>)
    add_dependencies(programs ${target})
  endif()
  install(PROGRAMS "${file}" DESTINATION "${directory}"
          RENAME ${name}${CMAKE_EXECUTABLE_SUFFIX})
endfunction()

if(NOT TARGET qres_host_member) # only the file tools
  install_program(qres qres "${SKBUILD_SCRIPTS_DIR}")
  return()
endif()

# These find their files relative to themselves, so they share a directory tree.
set(bin "${SKBUILD_DATA_DIR}/bin")
install(DIRECTORY "${tree}/web/dist/"
        DESTINATION "${SKBUILD_DATA_DIR}/share/qres/dashboard")
install_program(qres-peers qres-peers "${bin}")

# A release wheel, and that of the tests, has one program with two names. With
# the system's shared libraries, qres would load four more at every start. So a
# wheel that pip builds for this machine, whose size does not matter, has two.
if(QRES_TWO_NAMES OR EXISTS "${QRES_REUSE_BUILD}/qres_two_names")
  install_program(qres_two_names qres "${bin}")
  install_program(qresd_launcher qresd "${bin}")
else()
  install_program(qres qres "${bin}")
  install_program(qresd qresd "${bin}")
endif()

# cmake/tests.cmake: the unit tests, and the directories with other tests.

include(cmake/test_groups.cmake)

# Where sanitizers watch or lines are counted, a test takes ten times as long:
# it tries fewer seeds there and has no limits of time and memory.
set(slow_build)
if(QRES_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL Debug)
  set(slow_build QRES_SLOW_BUILD)
endif()

# gold links the hundreds of unit and fuzz programs in half the time of GNU ld.
set(test_link_options)
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64
   AND NOT (CMAKE_CROSSCOMPILING OR slow_build OR CMAKE_EXE_LINKER_FLAGS))
  include(CheckLinkerFlag)
  check_linker_flag(C -fuse-ld=gold QRES_HAVE_GOLD)
  if(QRES_HAVE_GOLD)
    set(test_link_options -fuse-ld=gold)
  endif()
endif()

# room -> the rooms below it, from the layer table.
file(STRINGS tools/layers.txt layers REGEX ":")
foreach(line ${layers})
  string(REGEX MATCH "^([a-z]+): *(.*)$" line "${line}")
  set(room ${CMAKE_MATCH_1})
  string(REGEX MATCHALL "[a-z]+" below_${room} "${CMAKE_MATCH_2}")
  list(APPEND all_rooms ${room})
endforeach()

# Unit tests that take a CPU second or more.
set(heavy_unit_tests
    codec_damage codec_pages file_crew file_hostile fix_decimal host_file_check
    host_file_exact host_file_typed host_store host_time_memo host_uplink_links
    host_uplink_timeline host_watch_low_cost lines_replay link_peers link_session
    masking_changes masking_dropouts masking_seats masking_vectors member_census
    member_events member_firmware member_node member_stalls prior
    host_exact_transfers
    proof_forgeries proof_norm swarm_vector table_cells table_digits table_random)
list(TRANSFORM heavy_unit_tests PREPEND unit.)

# test_<room>*.c tests a room of core or, where core has none of that name, of
# host; test_host_<room>*.c one of host. A test of a core room links that room
# and those below it and nothing else, so a call upwards is an undefined symbol.
function(add_unit_test source)
  get_filename_component(name ${source} NAME_WE)
  string(REGEX REPLACE "^test_(host_)?([a-z]+).*" "\\2" room ${name})
  add_executable(${name} ${source} $<TARGET_OBJECTS:test_support>)
  target_include_directories(${name} PRIVATE include tests/support
    ${CMOCKA_INCLUDE_DIR})
  target_compile_definitions(${name} PRIVATE QRES_CHECKED
    _POSIX_C_SOURCE=200809L ${slow_build})
  # Optimising a test takes longer than it saves. The exceptions compile kernels
  # or inline arithmetic of the core, which must be tested as it is shipped.
  file(STRINGS ${source} included_sources REGEX "^#include \".*\\.c\"")
  if(NOT included_sources AND NOT room MATCHES "^(base|bits|fix|lanes|range)$")
    target_compile_options(${name} PRIVATE -O0)
  elseif(QRES_COLD_FLAGS AND NOT slow_build)
    target_compile_options(${name} PRIVATE -O2)
  endif()
  set(groups unit unit.${room})
  set(labels unit)
  if(room STREQUAL link) # core/link is tested with the host's libsodium
    target_include_directories(${name} PRIVATE core/link)
  endif()
  if(name MATCHES "^test_(host_|link_|member)" OR NOT TARGET qres_room_${room})
    if(room STREQUAL recorder)
      target_link_libraries(${name} PRIVATE ${recorder_libraries})
    endif()
    target_link_libraries(${name} PRIVATE ${host_libraries})
  else()
    list(APPEND labels core)
    target_include_directories(${name} PRIVATE core/${room})
    foreach(part ${room} ${below_${room}})
      if(TARGET qres_room_${part})
        target_sources(${name} PRIVATE $<TARGET_OBJECTS:qres_room_${part}>)
      endif()
    endforeach()
    if(room MATCHES "^(trust|swarm)$") # their port needs an end
      target_sources(${name} PRIVATE $<TARGET_OBJECTS:test_signer>)
      target_include_directories(${name} PRIVATE host/swarm/crypto)
    endif()
  endif()
  target_link_libraries(${name} PRIVATE ${CMOCKA_LIBRARY} qres_flags m)
  target_link_options(${name} PRIVATE ${test_link_options})
  # `cmake --build build/dev --target unit.table` builds the tests of a room.
  foreach(group ${groups})
    if(NOT TARGET ${group})
      add_custom_target(${group})
    endif()
    add_dependencies(${group} ${name})
  endforeach()
  string(REGEX REPLACE "^test_" "unit." test ${name})
  set(group main)
  if(test STREQUAL unit.table_tail) # takes longer than all others of its room
    if(QRES_SANITIZE OR CMAKE_C_FLAGS MATCHES --coverage)
      return()
    endif()
    set(group extended)
  elseif(test IN_LIST heavy_unit_tests)
    set(group heavy)
  endif()
  qres_test(${test} GROUP ${group} LABELS ${labels} COMMAND ${name})
endfunction()

if(hosted AND NOT CMAKE_CROSSCOMPILING)
  find_path(CMOCKA_INCLUDE_DIR cmocka.h)
  find_library(CMOCKA_LIBRARY cmocka)
  mark_as_advanced(CMOCKA_INCLUDE_DIR CMOCKA_LIBRARY)
  if(CMOCKA_INCLUDE_DIR AND CMOCKA_LIBRARY)
    file(GLOB support CONFIGURE_DEPENDS tests/support/*.c)
    add_library(test_support OBJECT ${support})
    target_include_directories(test_support PRIVATE include
      ${CMOCKA_INCLUDE_DIR})
    target_compile_definitions(test_support PRIVATE QRES_CHECKED)
    target_link_libraries(test_support PRIVATE qres_flags)
    add_library(test_signer OBJECT host/swarm/crypto/modelled_signer.c)
    target_include_directories(test_signer PRIVATE include)
    target_compile_definitions(test_signer PRIVATE QRES_CHECKED)
    target_link_libraries(test_signer PRIVATE qres_flags)
    file(GLOB unit_tests CONFIGURE_DEPENDS tests/unit/test_*.c)
    foreach(source ${unit_tests})
      add_unit_test(${source})
    endforeach()
    qres_sized_test(uplink_links uplink 10 100
      ${CMAKE_COMMAND} -E env UPLINK_SEEDS={size}
      $<TARGET_FILE:test_host_uplink_links>)
    target_sources(test_prior PRIVATE bench/share.c)
    target_include_directories(test_prior PRIVATE bench)
    # Once more, as a firmware may compile windows (qres/window.h).
    set(name test_swarm_small_lean)
    add_executable(${name} tests/unit/test_swarm_small.c
      core/swarm/window.c core/swarm/window_read.c core/swarm/window_small.c
      core/swarm/places.c core/swarm/state.c core/swarm/merge.c
      core/swarm/aggregate.c core/mind/reputation.c
      $<TARGET_OBJECTS:test_signer> $<TARGET_OBJECTS:test_support>)
    foreach(part trust ${below_trust})
      target_sources(${name} PRIVATE $<TARGET_OBJECTS:qres_room_${part}>)
    endforeach()
    target_include_directories(${name} PRIVATE include tests/support core/swarm
      host/swarm/crypto ${CMOCKA_INCLUDE_DIR})
    target_compile_definitions(${name} PRIVATE QRES_CHECKED QRES_WINDOW_LEAN
      _POSIX_C_SOURCE=200809L)
    target_link_libraries(${name} PRIVATE ${CMOCKA_LIBRARY} qres_flags)
    add_dependencies(unit.swarm ${name})
    qres_test(unit.swarm_small_lean GROUP main LABELS unit core COMMAND ${name})
  else()
    message(STATUS "cmocka not found: no unit tests")
  endif()
endif()

# Folders that describe their own tests.
foreach(part checks compat consumer packages daemon docs conformance cli fuzz
             property golden wasm reference uplink model sim web portability
             windows previous)
  if(EXISTS ${PROJECT_SOURCE_DIR}/tests/${part}/CMakeLists.txt)
    add_subdirectory(tests/${part})
  endif()
endforeach()
foreach(part firmware examples bench bindings/python/tests)
  if(EXISTS ${PROJECT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()

# In a build with --coverage, the figures follow their tests.
if(CMAKE_C_FLAGS MATCHES --coverage)
  get_property(core_tests GLOBAL PROPERTY qres_core_tests)
  get_property(all_tests GLOBAL PROPERTY qres_tests)
  qres_test(coverage LABELS coverage long:coverage
    COMMAND tools/check_coverage.sh ${PROJECT_BINARY_DIR})
  qres_test(coverage.host LABELS coverage long:coverage
    COMMAND tools/check_coverage.sh ${PROJECT_BINARY_DIR} host)
  set_tests_properties(coverage PROPERTIES DEPENDS "${core_tests}")
  set_tests_properties(coverage.host PROPERTIES DEPENDS "${all_tests}")
endif()

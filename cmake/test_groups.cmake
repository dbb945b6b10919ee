# cmake/test_groups.cmake: registers CTest tests, each in one group of ./check.
#
# A test prints the rows that can fail alone as TAP lines ("ok 3 - name",
# "not ok 4 - name"), or none if it is one case; tools/count_cases.py counts
# them. Tests run in the root of the tree and write below $TMPDIR only.

# The target group.NAME builds what the tests with the label group:NAME need.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
             tools/test_groups.txt tools/test_areas.txt tools/test_costs.txt)
file(STRINGS tools/test_groups.txt test_groups REGEX "^[a-z]")
list(TRANSFORM test_groups REPLACE " .*" "")
file(STRINGS tools/test_areas.txt area_rules REGEX "^[a-z]")
list(TRANSFORM area_rules REPLACE "^([a-z]+) .*" "extended-\\1;sanitize-\\1"
     OUTPUT_VARIABLE area_groups)
list(REMOVE_DUPLICATES area_groups)
foreach(group ${test_groups} ${area_groups})
  add_custom_target(group.${group})
  foreach(product libqres libqres_shared ${files_libraries} qres qresd qres-sim
          qres_duckdb qres_documents)
    if(TARGET ${product} AND NOT group MATCHES "^(lint|models)$")
      add_dependencies(group.${group} ${product})
    endif()
  endforeach()
endforeach()

# Tests with the highest cost start first, so that all processors stay busy to
# the end. Elapsed time counts too, because some tests mostly wait.
file(STRINGS tools/test_costs.txt costs REGEX "^[a-z]")
foreach(line ${costs})
  string(REGEX MATCH "^([^ ]+) +([0-9]+) +([0-9]+)$" line "${line}")
  math(EXPR test_cost_${CMAKE_MATCH_1} "${CMAKE_MATCH_2} + ${CMAKE_MATCH_3}")
endforeach()

# Debian's packages provide NumPy and venv only to Debian's interpreter, which
# need not be the first on PATH.
if(EXISTS /etc/debian_version AND EXISTS /usr/bin/python3)
  set(Python3_EXECUTABLE /usr/bin/python3 CACHE FILEPATH "Python of the tests")
endif()
find_package(Python3 COMPONENTS Interpreter)
set(test_programs ${PROJECT_BINARY_DIR}/test-programs)
set(scratch ${PROJECT_BINARY_DIR}/scratch)
file(MAKE_DIRECTORY ${scratch} ${test_programs})
if(Python3_FOUND) # for scripts that start with `env python3`
  file(CREATE_LINK ${Python3_EXECUTABLE} ${test_programs}/python3 SYMBOLIC)
endif()

# No result may depend on the caller's locale, time zone, proxy or settings.
set(test_environment CMOCKA_MESSAGE_OUTPUT=TAP TMPDIR=${scratch}
    QRES_BUILD=${PROJECT_BINARY_DIR} UBSAN_OPTIONS=print_stacktrace=1
    LANG=C.UTF-8 TZ=UTC PYTHONDONTWRITEBYTECODE=1 PYTHONUNBUFFERED=1)
# For tests that run the machine's compiler.
list(APPEND test_environment QRES_WERROR=$<$<BOOL:${QRES_WERROR}>:-Werror>)
set(test_environment_changes LANGUAGE LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES
    LC_NUMERIC LC_TIME QRES_CLOCK QRES_STATE)
list(TRANSFORM test_environment_changes APPEND =unset:)
list(APPEND test_environment_changes PATH=path_list_prepend:${test_programs}
     no_proxy=string_prepend:localhost,127.0.0.1,::1,)

# The limit only catches hangs, and must hold on a machine three times slower.
set(test_timeout_s 3600)

function(find_test_area out name)
  foreach(rule ${area_rules})
    string(REGEX MATCH "^([a-z]+) +(.*)$" rule "${rule}")
    set(${out} ${CMAKE_MATCH_1} PARENT_SCOPE)
    if(name MATCHES "^(${CMAKE_MATCH_2})")
      return()
    endif()
  endforeach()
endfunction()

# qres_test(name GROUP group [LABELS label...] [NEEDS target...]
#           [TIMEOUT seconds] COMMAND program [arg...])
#
# The group builds the targets that COMMAND names, and those in NEEDS. The group
# sanitize also reruns main, except tests whose label `check` marks them as
# independent of the build. A test of extended or sanitize is also in the group
# of its area, such as extended-swarm. A test with a label long:NAME, soak:NAME
# or bench:NAME has no group, and belongs to the ./check option of that name.
function(qres_test name)
  cmake_parse_arguments(test "" "GROUP;TIMEOUT" "LABELS;NEEDS;COMMAND" ${ARGN})
  if(test_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "test ${name}: unknown ${test_UNPARSED_ARGUMENTS}")
  endif()
  if(test_LABELS MATCHES "(^|;)(long|soak|bench):")
    if(test_GROUP)
      message(FATAL_ERROR "test ${name} has both a GROUP and a "
                          "${CMAKE_MATCH_2}: label")
    endif()
  elseif(test_GROUP IN_LIST test_groups)
    set(groups ${test_GROUP})
    if(test_GROUP STREQUAL "main" AND NOT "check" IN_LIST test_LABELS)
      list(APPEND groups sanitize)
    endif()
    find_test_area(area ${name})
    if(groups MATCHES "extended|sanitize")
      list(APPEND groups ${CMAKE_MATCH_0}-${area})
    endif()
    list(TRANSFORM groups PREPEND group: OUTPUT_VARIABLE group_labels)
    list(APPEND test_LABELS ${group_labels} area:${area})
    string(REGEX MATCHALL "TARGET_FILE:[^>]+" named "${test_COMMAND}")
    list(TRANSFORM named REPLACE "^TARGET_FILE:" "")
    list(GET test_COMMAND 0 program)
    if(TARGET ${program})
      list(APPEND named ${program})
    endif()
    foreach(target ${named} ${test_NEEDS})
      foreach(group ${groups})
        add_dependencies(group.${group} ${target})
      endforeach()
    endforeach()
  else()
    list(JOIN test_groups ", " known)
    message(FATAL_ERROR "test ${name} has GROUP '${test_GROUP}'; expected one "
                        "of ${known}, or a label long:NAME")
  endif()
  if(NOT test_TIMEOUT)
    set(test_TIMEOUT ${test_timeout_s})
  endif()
  if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING)
    list(GET test_COMMAND 0 program)
    if(TARGET ${program})
      string(REGEX REPLACE "^[^;]+(.*)" "$<TARGET_FILE:${program}>\\1"
             test_COMMAND "${test_COMMAND}")
    endif()
    string(PREPEND test_COMMAND
           "${Python3_EXECUTABLE};-IS;${PROJECT_SOURCE_DIR}/tools/cpu_time.py;")
    if(QRES_SANITIZE OR NOT test_GROUP)
      string(PREPEND test_COMMAND
             "${PROJECT_SOURCE_DIR}/tools/unless_passed.sh;${name};")
    endif()
  endif()
  add_test(NAME ${name} COMMAND ${test_COMMAND}
           WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    ENVIRONMENT "${test_environment}"
    ENVIRONMENT_MODIFICATION "${test_environment_changes}"
    TIMEOUT ${test_TIMEOUT} LABELS "${test_LABELS}" SKIP_RETURN_CODE 77)
  if(test_cost_${name})
    set_tests_properties(${name} PROPERTIES COST ${test_cost_${name}})
  endif()
  set_property(GLOBAL APPEND PROPERTY qres_tests ${name})
endfunction()

# qres_sized_test(name label long_size soak_size program [argument...])
#
# Registers long.NAME and soak.NAME, in which the respective size, such as a
# number of seeds or kills, replaces {size}.
function(qres_sized_test name label long_size soak_size)
  string(REPLACE {size} ${long_size} command "${ARGN}")
  qres_test(long.${name} LABELS long:${label} COMMAND ${command})
  string(REPLACE {size} ${soak_size} command "${ARGN}")
  qres_test(soak.${name} LABELS soak:${label} TIMEOUT 86400 COMMAND ${command})
endfunction()

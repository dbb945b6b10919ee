# cmake/test_groups.cmake: registers CTest tests, each in one group of ./check.
#
# A test prints the rows that can fail alone as TAP lines ("ok 3 - name",
# "not ok 4 - name"), or none if it is one case; tools/count_cases.py counts
# them. Tests run in the root of the tree and write below $TMPDIR only.

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
             tools/test_groups.txt tools/test_areas.txt tools/test_costs.txt)
file(STRINGS tools/test_groups.txt test_groups REGEX "^[a-z]")
list(TRANSFORM test_groups REPLACE " .*" "")
file(STRINGS tools/test_areas.txt area_rules REGEX "^[a-z]")

# For ./check and tools/test_costs.py: each test, the group or label that runs it
# in this build ("-" if none does), and the targets that it requires.
set(test_list ${PROJECT_BINARY_DIR}/tests.txt)
file(WRITE ${test_list} "")

add_custom_target(no_target)
add_custom_target(products)
foreach(product libqres libqres_shared ${files_libraries} qres qresd qres-sim
        qres_duckdb qres_documents)
  if(TARGET ${product})
    add_dependencies(products ${product})
  endif()
endforeach()

# Tests with the highest cost start first, so that all processors stay busy to
# the end. Elapsed time counts too, because some tests mostly wait.
file(STRINGS tools/test_costs.txt costs REGEX "^[a-z]")
foreach(line ${costs})
  string(REGEX MATCH "^([^ ]+) +([^ ]+) +([0-9]+)[.0-9]* +([0-9]+)" line "${line}")
  math(EXPR test_cost_${CMAKE_MATCH_1}_${CMAKE_MATCH_2}
       "${CMAKE_MATCH_3} + ${CMAKE_MATCH_4}")
endforeach()

# Debian's packages provide NumPy and venv only to Debian's interpreter, which
# need not be the first on PATH.
if(EXISTS /etc/debian_version AND EXISTS /usr/bin/python3)
  unset(Python3_EXECUTABLE) # as joined_sources.cmake may have found it
  set(Python3_EXECUTABLE /usr/bin/python3 CACHE FILEPATH "Python of the tests")
endif()
find_package(Python3 COMPONENTS Interpreter)
# The wheel and the clients from PyPI run in the newest interpreter, which is
# Python_EXECUTABLE.
set(Python_FIND_STRATEGY VERSION)
find_package(Python COMPONENTS Interpreter)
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
# A killed process can damage a file of counts, and libgcov would then report
# that on the stderr of every later program.
if(CMAKE_C_FLAGS MATCHES --coverage)
  list(APPEND test_environment
       GCOV_ERROR_FILE=${PROJECT_BINARY_DIR}/gcov-errors.log)
endif()
# For tests that run the machine's compiler.
set(test_werror $<OR:$<BOOL:${QRES_WERROR}>,$<BOOL:${QRES_REQUIRE_ALL}>>)
list(APPEND test_environment QRES_WERROR=$<${test_werror}:-Werror>)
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

# Finds the group or label that runs a test in this build. Instrumented builds
# repeat the tests of other groups, except those whose label `check` or `matrix`
# marks them as independent of the build.
function(find_test_selector out name group area labels)
  set(selector -)
  if(NOT QRES_SANITIZE AND NOT CMAKE_C_FLAGS MATCHES --coverage)
    if(NOT group STREQUAL "sanitize")
      set(selector ${group})
    endif()
  elseif("check" IN_LIST labels OR "matrix" IN_LIST labels)
  elseif(NOT QRES_SANITIZE)
    if(labels MATCHES "(^|;)(core|golden|coverage)(;|$)"
       OR group MATCHES "^(main|heavy|extended|peers)$")
      set(selector long:coverage)
    endif()
  elseif(QRES_SANITIZE STREQUAL "thread")
    if(name MATCHES "^unit[.](threads|host_merge)$" OR group STREQUAL "threads")
      set(selector threads)
    endif()
  elseif(group STREQUAL "sanitize" OR "unit" IN_LIST labels)
    set(selector sanitize)
  elseif(group MATCHES "^(main|heavy)$")
    set(selector memory)
  elseif(group IN_LIST test_groups)
    set(selector long:sanitize-${area})
  endif()
  set(${out} ${selector} PARENT_SCOPE)
endfunction()

function(find_test_targets out group command)
  string(REGEX MATCHALL "TARGET_FILE:[^>]+" targets "${command}")
  list(TRANSFORM targets REPLACE "^TARGET_FILE:" "")
  list(GET command 0 program)
  if(TARGET ${program})
    list(APPEND targets ${program})
  endif()
  if(NOT group IN_LIST test_groups)
    list(APPEND targets all)
  elseif(NOT TARGET ${program} AND NOT group MATCHES "^(lint|models)$")
    list(APPEND targets products)
  endif()
  set(${out} ${targets} PARENT_SCOPE)
endfunction()

# qres_test(name GROUP group [LABELS label...] [NEEDS target...]
#           [TIMEOUT seconds] COMMAND program [arg...])
#
# ./check builds the targets that COMMAND names, those in NEEDS, and for a script
# all products. A test is also in the group of its area, such as extended-swarm.
# A test with a label long:NAME, soak:NAME or bench:NAME has no group, and
# belongs to the ./check option of that name.
function(qres_test name)
  cmake_parse_arguments(test "" "GROUP;TIMEOUT" "LABELS;NEEDS;COMMAND" ${ARGN})
  if(test_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "test ${name}: unknown ${test_UNPARSED_ARGUMENTS}")
  endif()
  if(test_LABELS MATCHES "(^|;)((long|soak|bench):[^;]+)")
    if(test_GROUP)
      message(FATAL_ERROR "test ${name} has both a GROUP and a "
                          "${CMAKE_MATCH_3}: label")
    endif()
    set(group ${CMAKE_MATCH_2})
  elseif(test_GROUP IN_LIST test_groups)
    set(group ${test_GROUP})
    list(APPEND test_LABELS group:${group})
  else()
    list(JOIN test_groups ", " known)
    message(FATAL_ERROR "test ${name} has GROUP '${test_GROUP}'; expected one "
                        "of ${known}, or a label long:NAME")
  endif()
  find_test_area(area ${name})
  find_test_selector(selector ${name} ${group} ${area} "${test_LABELS}")
  if(selector IN_LIST test_groups)
    list(APPEND test_LABELS group:${selector} group:${selector}-${area})
  elseif(NOT selector STREQUAL "-")
    list(APPEND test_LABELS ${selector})
  endif()
  if(selector STREQUAL "memory") # exceeds one slot
    set(selector memory-${area})
  endif()
  find_test_targets(targets ${group} "${test_COMMAND}")
  string(JOIN " " row ${name} ${selector} ${targets} ${test_NEEDS})
  file(APPEND ${test_list} "${row}\n")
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
  foreach(cost test_cost_${group}_${name} test_cost_${selector}_${name})
    if(${cost})
      set_tests_properties(${name} PROPERTIES COST ${${cost}})
    endif()
  endforeach()
  # The threshold for core's coverage counts only the tests of core.
  if(test_LABELS MATCHES "(^|;)(core|golden)(;|$)")
    set_property(GLOBAL APPEND PROPERTY qres_core_tests ${name})
  elseif(selector STREQUAL "long:coverage" AND test_GROUP)
    set_tests_properties(${name} PROPERTIES DEPENDS coverage)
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

# CMakeLists.txt: the tests of the previous release, run against this build.
find_package(Python3 3.11 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET qres OR CMAKE_CROSSCOMPILING
   OR QRES_SANITIZE OR QRES_FUZZ OR CMAKE_C_FLAGS MATCHES --coverage)
  return()
endif()

set(run ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_previous.py
        ${PROJECT_BINARY_DIR})
qres_test(previous.cli GROUP previous NEEDS qres_faulty qres_demo
  COMMAND ${run} cli)
qres_test(previous.manual GROUP previous COMMAND ${run} manual)
qres_test(previous.python GROUP previous COMMAND ${run} python)
set_tests_properties(previous.manual previous.python
  PROPERTIES FIXTURES_REQUIRED system_wheel)
qres_test(previous.swarm_upgrade GROUP previous COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_rolling_upgrade.py ${PROJECT_BINARY_DIR})

qres_test(check.previous_rules GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_comparison.py)

# CMakeLists.txt: the join machine and the window, searched whole.
if(NOT hosted OR CMAKE_CROSSCOMPILING)
  return()
endif()

add_executable(explore_join explore_join.c explore.c join_world.c)
target_link_libraries(explore_join PRIVATE libqres qres_flags)
qres_test(model.explore GROUP models COMMAND explore_join)

# It includes join.c, to alter its table.
add_executable(mutate_join mutate_join.c explore.c join_world.c)
target_include_directories(mutate_join PRIVATE ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(mutate_join PRIVATE qres_flags)
if(NOT QRES_SANITIZE) # the code that model.explore runs
  qres_test(model.mutants GROUP models COMMAND mutate_join)
endif()

find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "python3 not found: no comparison of models")
  return()
endif()
add_executable(print_join print_join.c)
target_link_libraries(print_join PRIVATE libqres qres_flags)
qres_test(model.tables GROUP models COMMAND ${Python3_EXECUTABLE}
  tests/model/same_tables.py $<TARGET_FILE:print_join>)

qres_test(model.odds GROUP models LABELS check COMMAND ${Python3_EXECUTABLE}
  bench/join_odds.py 0.9)
set_tests_properties(model.odds PROPERTIES PASS_REGULAR_EXPRESSION
  "mean 100, median 69, 99th percentile 459\n")

if(NOT QRES_SANITIZE)
  foreach(part joins faults window majority)
    qres_test(model.spin.${part} GROUP models COMMAND ${Python3_EXECUTABLE}
      tests/model/run_spin.py ${part} $<TARGET_FILE:explore_join>)
  endforeach()
  set(in_venv ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
      ${Python3_EXECUTABLE})
  set(run_tlc tests/model/tlc_package.txt tests/model/run_tlc.py)
  qres_test(model.tlc LABELS long:tlc
    COMMAND ${in_venv} ${PROJECT_BINARY_DIR}/tlc ${run_tlc})
  qres_test(long.tlc LABELS long:tlc TIMEOUT 7200
    COMMAND ${in_venv} ${PROJECT_BINARY_DIR}/tlc-long ${run_tlc} --full)
endif()

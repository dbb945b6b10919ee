# CMakeLists.txt: each checker on the tree, then each on planted faults.
if(CMAKE_CROSSCOMPILING OR QRES_SANITIZE OR QRES_FUZZ)
  return()
endif()
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "python3 not found: no checks")
  return()
endif()

set(tools ${PROJECT_SOURCE_DIR}/tools)
foreach(check layers limits tree links sizes contexts)
  qres_test(check.${check} GROUP lint LABELS check
    COMMAND ${Python3_EXECUTABLE} ${tools}/check_${check}.py)
endforeach()
qres_test(check.errors GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE} ${tools}/reference/make_reference.py
          ${PROJECT_BINARY_DIR} --check errors)
foreach(check float headers stack)
  qres_test(check.${check} GROUP lint LABELS check
    COMMAND ${Python3_EXECUTABLE} ${tools}/check_${check}.py)
endforeach()
foreach(check format packages python shell shifts)
  qres_test(check.${check} GROUP lint LABELS check
    COMMAND ${tools}/check_${check}.sh)
endforeach()
qres_test(check.cppcheck LABELS check long:cppcheck
  COMMAND ${tools}/check_cppcheck.sh)
# One target is for every day; the matrix asks the same of the others.
file(STRINGS ${tools}/undefined.txt lines REGEX "^[a-z]")
foreach(line ${lines})
  string(REGEX MATCH "^[^ ]+" target "${line}")
  set(placement GROUP lint LABELS check)
  if(NOT target STREQUAL x86-64)
    set(placement LABELS long:symbols)
  endif()
  qres_test(check.symbols.${target} ${placement}
    COMMAND ${Python3_EXECUTABLE} ${tools}/check_symbols.py
            ${PROJECT_SOURCE_DIR} ${target})
endforeach()
qres_test(check.tidy GROUP lint LABELS check
  COMMAND ${tools}/check_tidy.sh ${PROJECT_BINARY_DIR} quick)
# Clang's own limits for its shallow and deep modes.
qres_sized_test(analyzer analyzer 75000 225000
  ${tools}/check_tidy.sh ${PROJECT_BINARY_DIR} {size})
set_tests_properties(long.analyzer PROPERTIES TIMEOUT 14400)
qres_test(check.planted GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/test_planted.py)
# Both install the same tools.
set_tests_properties(check.python check.planted PROPERTIES
  RESOURCE_LOCK python_checks)
qres_test(check.costs GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE} ${tools}/test_costs.py --check ${PROJECT_BINARY_DIR})
qres_test(check.counting GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/test_counting.py)
qres_test(check.fetch_data GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/test_fetch_data.py)
qres_test(check.script GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/test_check_script.py)
qres_test(check.warnings GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_warnings.py)
qres_test(check.size_report GROUP lint LABELS check
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/test_size_report.py)

# The tables of core are what their generators write.
file(GLOB generators RELATIVE ${tools} CONFIGURE_DEPENDS ${tools}/make_*.py)
foreach(generator ${generators})
  string(REGEX REPLACE "^make_(.*).py$" "check.\\1" name ${generator})
  qres_test(${name} GROUP lint LABELS check
    COMMAND ${Python3_EXECUTABLE} ${tools}/${generator} --check)
endforeach()

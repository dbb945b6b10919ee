# CMakeLists.txt: the Python package, installed and tested as its users do.
if(NOT hosted OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE OR QRES_FUZZ
   OR CMAKE_C_FLAGS MATCHES --coverage OR NOT TARGET qres)
  return()
endif()
find_package(Python3 3.11 COMPONENTS Interpreter)
if(Python3_FOUND)
  qres_test(python LABELS slow TIMEOUT 1800
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/run_installed.sh
            ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}
            ${PROJECT_BINARY_DIR}/python $<TARGET_FILE:qres>)
  qres_test(long.python LABELS long:python TIMEOUT 3600
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tests/run_installed.sh
            ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}
            ${PROJECT_BINARY_DIR}/python $<TARGET_FILE:qres> 2000)
  qres_test(long.duckdb_api LABELS long:python
    COMMAND ${Python3_EXECUTABLE}
            ${PROJECT_SOURCE_DIR}/bindings/duckdb/tests/check_duck_api.py)
  set_tests_properties(python long.python PROPERTIES RESOURCE_LOCK python)
endif()

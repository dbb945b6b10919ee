# CMakeLists.txt: the Python package, installed and tested as its users do.
if(NOT hosted OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE OR QRES_FUZZ
   OR CMAKE_C_FLAGS MATCHES --coverage OR NOT TARGET qres)
  return()
endif()
find_package(Python3 3.11 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "Python 3.11 not found: no tests of the Python package")
  qres_test(python.wheel GROUP python COMMAND sh -c "exit 77")
  return()
endif()

set(tests ${CMAKE_CURRENT_SOURCE_DIR})
set(compat ${PROJECT_SOURCE_DIR}/tests/compat)
set(venv ${PROJECT_BINARY_DIR}/python)
if(TARGET qres_two_names)
  set(two_names qres_two_names)
endif()
qres_test(python.wheel GROUP python NEEDS ${two_names}
  COMMAND ${tests}/install_wheel.sh
  ${Python_EXECUTABLE} ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${venv})
set_tests_properties(python.wheel PROPERTIES FIXTURES_SETUP wheel)

# Older versions of DuckDB have no builds for the newest Python. The previous
# release's tests run here too, and so cover the system's interpreter.
set(system_venv ${PROJECT_BINARY_DIR}/system-python)
qres_test(python.system_wheel GROUP duckdb NEEDS ${two_names}
  COMMAND ${tests}/install_wheel.sh
  ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} ${system_venv})
set_tests_properties(python.system_wheel PROPERTIES FIXTURES_SETUP system_wheel)

# python_test(name script [arg...]): runs a script with the installed wheel.
function(python_test name)
  qres_test(python.${name} GROUP python
    COMMAND ${tests}/run_installed.sh ${venv} ${ARGN})
  set_tests_properties(python.${name} PROPERTIES FIXTURES_REQUIRED wheel)
endfunction()

qres_test(python.sdist GROUP packages COMMAND ${tests}/run_installed.sh ${venv}
  ${PROJECT_SOURCE_DIR}/tests/portability/test_release.py sdist)
set_tests_properties(python.sdist PROPERTIES FIXTURES_REQUIRED wheel)
python_test(wheel_size ${tests}/wheel_size.py $<TARGET_FILE:qres>)
python_test(first_training ${tests}/first_training.py)
python_test(manual ${PROJECT_SOURCE_DIR}/tests/docs/python_blocks.py
  ${PROJECT_SOURCE_DIR})
python_test(inventory ${compat}/inventory.py python)
file(GLOB scripts CONFIGURE_DEPENDS ${compat}/frames_*.py)
foreach(script ${scripts})
  get_filename_component(name ${script} NAME_WE)
  python_test(${name} ${script})
endforeach()

file(GLOB scripts CONFIGURE_DEPENDS ${tests}/test_*.py)
foreach(script ${scripts})
  get_filename_component(name ${script} NAME_WE)
  string(REGEX REPLACE "^test_" "" name ${name})
  if(name STREQUAL "frames")
    python_test(frames ${script} 100)
  elseif(name MATCHES "^(every_entry|home_assistant_import)$")
    python_test(${name} ${script} ${PROJECT_SOURCE_DIR} $<TARGET_FILE:qres>
      NEEDS qresd)
  else()
    python_test(${name} ${script} ${PROJECT_SOURCE_DIR} $<TARGET_FILE:qres>)
  endif()
endforeach()

# 2.0.0 has another V2 interface than 2.0.1, as the next release will.
foreach(version 1.4.5 1.5.6 2.0.0)
  qres_test(python.duckdb_${version} GROUP duckdb COMMAND ${tests}/with_duckdb.sh
    ${system_venv} ${version} ${PROJECT_SOURCE_DIR} $<TARGET_FILE:qres>)
  set_tests_properties(python.duckdb_${version}
    PROPERTIES FIXTURES_REQUIRED system_wheel)
endforeach()

# long_python_test(name [VARIABLE=value...] program [argument...])
function(long_python_test name)
  qres_test(long.python.${name} LABELS long:python COMMAND env ${ARGN})
  set_tests_properties(long.python.${name} PROPERTIES FIXTURES_REQUIRED wheel)
endfunction()

set(run ${tests}/run_installed.sh ${venv})
set(product ${PROJECT_SOURCE_DIR} $<TARGET_FILE:qres>)
long_python_test(frames ${run} ${tests}/test_frames.py 2000)
long_python_test(arrow_random ${run} ${tests}/test_arrow_random.py --frames 2000)
long_python_test(merge_model ${run} ${tests}/test_merge_model.py ${product} 600)
long_python_test(dialects ${run} ${tests}/test_dialects.py ${product} 200)
long_python_test(convert_memory ${run} ${tests}/convert_memory.py)
long_python_test(home_assistant_scale ${run} ${tests}/home_assistant_scale.py
  ${product} 3)
long_python_test(boundaries ${run} ${tests}/test_boundaries.py --seeds 10)
foreach(name convert_xlsx scan_polars dask)
  long_python_test(${name} QRES_MUTATIONS=3000 QRES_SEEDS=10
    ${run} ${tests}/test_${name}.py ${product})
endforeach()
foreach(name duckdb datasets random_datasets)
  long_python_test(${name} QRES_MUTATIONS=3000 QRES_SEEDS=20
    ${run} ${tests}/test_${name}.py ${product})
endforeach()
qres_test(long.python.engines_on_s3 LABELS long:engines
  COMMAND ${run} ${tests}/engines_on_s3.py ${product})
qres_test(long.python.spark LABELS long:engines
  COMMAND ${tests}/with_spark.sh ${venv} ${product})
set_tests_properties(long.python.engines_on_s3 long.python.spark
  PROPERTIES FIXTURES_REQUIRED wheel)
foreach(version 1.4.0 1.5.0 1.5.6 2.0.0)
  long_python_test(duckdb_${version} QRES_MUTATIONS=3000 QRES_SEEDS=3
    ${tests}/with_duckdb.sh ${system_venv} ${version} ${product})
  set_tests_properties(long.python.duckdb_${version}
    PROPERTIES FIXTURES_REQUIRED system_wheel)
endforeach()
qres_test(long.duckdb_api LABELS long:python
  COMMAND ${Python3_EXECUTABLE}
          ${PROJECT_SOURCE_DIR}/bindings/duckdb/tests/check_duck_api.py)

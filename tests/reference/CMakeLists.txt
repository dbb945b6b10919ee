# CMakeLists.txt: the reference decoder against golden vectors and the C code.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "python3 not found: no test of the reference decoder")
  return()
endif()

qres_test(reference.golden GROUP heavy LABELS check
  COMMAND ${Python3_EXECUTABLE} tests/reference/reference_golden.py)
if(TARGET qres AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE)
  qres_test(reference.differential GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_differential.py
            $<TARGET_FILE:qres>)
  qres_test(reference.packets GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_packets.py
            $<TARGET_FILE:qres>)
  qres_test(reference.typed GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_typed.py
            $<TARGET_FILE:qres>)
  qres_test(reference.layers GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_layers.py
            $<TARGET_FILE:qres>)
  set(patterns ${Python3_EXECUTABLE} tests/reference/reference_patterns.py
      $<TARGET_FILE:qres>)
  qres_test(reference.patterns GROUP extended COMMAND ${patterns})
  qres_test(long.reference.patterns LABELS long:reference
    COMMAND ${patterns} --full)
  qres_test(reference.transforms GROUP extended
    COMMAND ${Python3_EXECUTABLE} -B tests/reference/reference_transforms.py
            $<TARGET_FILE:qres>)
  qres_test(reference.pipeline GROUP extended
    COMMAND ${Python3_EXECUTABLE} -B tests/reference/reference_pipeline.py
            $<TARGET_FILE:qres>)
  qres_test(reference.json GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_json.py
            $<TARGET_FILE:qres>)
  qres_test(reference.layouts GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_layouts.py
            $<TARGET_FILE:qres>)
  qres_test(reference.formatter GROUP peers
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
            ${Python3_EXECUTABLE} ${PROJECT_BINARY_DIR}/quickjs
            tests/reference/formatter_engines.txt
            tests/reference/reference_formatter.py $<TARGET_FILE:qres>
            quickjs duk node)
  qres_test(reference.series GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_series.py
            $<TARGET_FILE:qres> $<TARGET_FILE:qresd>)
endif()

# These link the library without the flags of the build.
if(TARGET qres AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE
   AND NOT CMAKE_C_FLAGS MATCHES --coverage)
  qres_test(reference.trees GROUP extended
    COMMAND ${Python3_EXECUTABLE} -B tests/reference/reference_trees.py
            ${CMAKE_C_COMPILER} $<TARGET_FILE:libqres>)
  set(faults ${Python3_EXECUTABLE} tests/reference/reference_faults.py
      $<TARGET_FILE:qres> ${CMAKE_C_COMPILER} $<TARGET_FILE:libqres>)
  qres_test(reference.faults GROUP extended COMMAND ${faults})
  # They tell of the tests alone, not of core.
  qres_test(long.reference.faults TIMEOUT 3600 LABELS long:reference
    COMMAND ${faults} planted)
endif()

if(TARGET qres_host_uplink AND NOT CMAKE_CROSSCOMPILING)
  add_executable(reference_uplink_driver reference_uplink_driver.c)
  target_link_libraries(reference_uplink_driver PRIVATE qres_host_uplink
    qres_flags)
  add_executable(reference_uplink_unsplit reference_uplink_driver.c)
  target_link_libraries(reference_uplink_unsplit PRIVATE qres_host_uplink
    qres_flags)
  target_compile_definitions(reference_uplink_unsplit PRIVATE QRES_UPLINK_SPLIT=0)
  set(uplink ${Python3_EXECUTABLE} tests/reference/reference_uplink.py
      $<TARGET_FILE:reference_uplink_driver>
      $<TARGET_FILE:reference_uplink_unsplit>)
  qres_test(reference.uplink GROUP extended COMMAND ${uplink} 25)
  qres_sized_test(reference.uplink reference 150 1000 ${uplink} {size})
endif()

# An interpreter cannot load a library that is built with a sanitizer.
if(TARGET libqres_shared AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE
   AND NOT QRES_FUZZ)
  qres_test(reference.quick GROUP heavy
    COMMAND ${Python3_EXECUTABLE} -B tests/reference/reference_quick.py
            $<TARGET_FILE:qres> $<TARGET_FILE:libqres_shared>)
  qres_test(reference.blake3 GROUP peers
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_blake3.py
            $<TARGET_FILE:libqres_shared>)
  qres_test(reference.anomaly GROUP extended
    COMMAND ${Python3_EXECUTABLE} tests/reference/reference_anomaly.py
            $<TARGET_FILE:libqres_shared>)
endif()

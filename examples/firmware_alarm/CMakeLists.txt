# CMakeLists.txt: the detector runs on a Cortex-M3 under QEMU and on the host.
find_package(Python3 3.11 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET qres OR CMAKE_CROSSCOMPILING
   OR QRES_SANITIZE)
  return()
endif()
qres_test(example.firmware_alarm GROUP firmware COMMAND
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_alarm.py
  $<TARGET_FILE:qres>)
set_tests_properties(example.firmware_alarm PROPERTIES
  RESOURCE_LOCK board_library)

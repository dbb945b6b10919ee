# CMakeLists.txt: the logger runs on a Cortex-M3 under QEMU, the host reads
# its file and compares.
if(NOT TARGET qres OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE)
  return()
endif()
add_executable(check_log check_log.c)
target_link_libraries(check_log PRIVATE libqres qres_flags)
qres_test(example.firmware_logger GROUP firmware COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/run_logger.sh $<TARGET_FILE:check_log>
  $<TARGET_FILE:qres>)
set_tests_properties(example.firmware_logger PROPERTIES
  RESOURCE_LOCK board_library)

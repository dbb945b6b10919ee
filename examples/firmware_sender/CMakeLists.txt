# CMakeLists.txt: the sender runs on a Cortex-M3 under QEMU, the command
# decodes its packets.
if(NOT TARGET qres OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE)
  return()
endif()
qres_test(example.firmware_sender GROUP firmware COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/run_sender.sh $<TARGET_FILE:qres>)
set_tests_properties(example.firmware_sender PROPERTIES
  RESOURCE_LOCK board_library)

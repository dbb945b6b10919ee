# CMakeLists.txt: what core costs on small CPUs, as gates. Counts of
# instructions come from QEMU and do not depend on this machine.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE)
  return()
endif()
set(options --build ${PROJECT_BINARY_DIR}/firmware)
if(QRES_REQUIRE_ALL)
  list(APPEND options --require-all)
endif()
set(report ${Python3_EXECUTABLE} tools/firmware_report.py ${options})
qres_test(firmware.uplink GROUP firmware
  COMMAND ${Python3_EXECUTABLE} tools/uplink_footprint.py ${options} check)
# One CPU for every day; the others take the same code and three times as long.
foreach(command gate exact check)
  qres_test(firmware.${command} GROUP firmware
    COMMAND ${report} --cpu Cortex-M3 ${command})
  set_tests_properties(firmware.${command} PROPERTIES
    RESOURCE_LOCK firmware_build)
endforeach()
qres_test(long.firmware.gate LABELS long:firmware TIMEOUT 3600
  COMMAND ${report} --all-levels gate)
foreach(command exact check)
  qres_test(long.firmware.${command} LABELS long:firmware TIMEOUT 3600
    COMMAND ${report} ${command})
endforeach()
set_tests_properties(long.firmware.gate long.firmware.exact long.firmware.check
  PROPERTIES RESOURCE_LOCK firmware_build)

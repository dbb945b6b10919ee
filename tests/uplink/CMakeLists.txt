# CMakeLists.txt: qres_uplink.h on other CPUs and compilers, and end to end.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR CMAKE_CROSSCOMPILING)
  return()
endif()
set(required)
if(QRES_REQUIRE_ALL)
  set(required --require-all)
endif()

# These compile the header themselves, so one build is enough.
qres_test(uplink.warnings GROUP firmware LABELS check
  COMMAND ${Python3_EXECUTABLE} tests/uplink/test_uplink_warnings.py ${required})
if(TARGET reference_uplink_driver)
  qres_test(uplink.golden GROUP firmware LABELS golden check
    COMMAND ${Python3_EXECUTABLE} tests/uplink/test_uplink_golden.py
            $<TARGET_FILE:reference_uplink_driver> ${required})
endif()
qres_test(long.uplink.warnings LABELS long:uplink TIMEOUT 3600
  COMMAND ${Python3_EXECUTABLE} tests/uplink/test_uplink_warnings.py --all)
if(TARGET qres AND UNIX)
  qres_test(uplink.plan GROUP slow
    COMMAND ${Python3_EXECUTABLE} tests/uplink/test_uplink_plan.py
            $<TARGET_FILE:qres> ${CMAKE_C_COMPILER})
endif()

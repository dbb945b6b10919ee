# CMakeLists.txt: the Debian packages, installed as an operator would.
if(NOT hosted OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE OR QRES_FUZZ
   OR CMAKE_C_FLAGS MATCHES --coverage OR NOT TARGET qresd)
  return()
endif()
find_package(Python3 COMPONENTS Interpreter)
qres_test(packages.install LABELS slow TIMEOUT 1800 COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/test_packages.sh ${PROJECT_BINARY_DIR})
if(http_server AND sodium AND Python3_FOUND)
  qres_test(packages.monitoring LABELS cli COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_monitoring.py ${PROJECT_BINARY_DIR})
endif()
qres_test(long.service LABELS long:packages COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/test_service.sh ${PROJECT_BINARY_DIR})
qres_test(long.release LABELS long:packages TIMEOUT 7200
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_release.sh)
qres_test(long.alerts LABELS long:packages
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_alerts.sh)

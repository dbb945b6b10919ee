# CMakeLists.txt: the packages of a release, installed as a user would.
if(NOT hosted OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE OR QRES_FUZZ
   OR CMAKE_C_FLAGS MATCHES --coverage)
  return()
endif()
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
  set(library_test ${CMAKE_CURRENT_SOURCE_DIR}/test_uplink_library.py
    ${PROJECT_VERSION} ${CMAKE_COMMAND})
  qres_test(packages.uplink_library GROUP packages
    COMMAND ${Python3_EXECUTABLE} ${library_test})
  qres_test(long.uplink_managers LABELS long:packages
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh ${Python3_EXECUTABLE}
            ${PROJECT_BINARY_DIR}/uplink-managers
            tests/packages/uplink_managers.txt ${library_test} --managers)
endif()

qres_test(packages.install GROUP packages COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/test_packages.sh ${PROJECT_BINARY_DIR})
if(Python3_FOUND)
  qres_test(packages.monitoring GROUP packages COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_monitoring.py ${PROJECT_BINARY_DIR})
  set(container_test ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_container.py)
  qres_test(packages.container GROUP packages
    COMMAND ${container_test} ${PROJECT_BINARY_DIR})
  qres_test(long.container LABELS long:packages TIMEOUT 7200
    COMMAND ${container_test} --minimal)
endif()
qres_test(long.service LABELS long:packages COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/test_service.sh ${PROJECT_BINARY_DIR})
qres_test(long.debian_packages LABELS long:packages TIMEOUT 14400
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_release.sh)
qres_test(long.alerts LABELS long:packages
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_alerts.sh)

# CMakeLists.txt: a small project builds against the installed library.
if(NOT hosted OR CMAKE_CROSSCOMPILING OR QRES_SANITIZE OR QRES_FUZZ
   OR CMAKE_C_FLAGS MATCHES --coverage)
  return()
endif()

# What is installed here, other tests may use: they require `installed`.
set(installed ${scratch}/installed)
qres_test(consumer.install GROUP main
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install.sh
          ${CMAKE_COMMAND} ${PROJECT_BINARY_DIR} ${installed})
set_tests_properties(consumer.install PROPERTIES FIXTURES_SETUP installed)

get_target_property(soversion libqres_shared SOVERSION)
qres_test(consumer GROUP packages
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_consumer.sh
  ${CMAKE_COMMAND} ${installed} ${PROJECT_VERSION} ${soversion})
set_tests_properties(consumer PROPERTIES FIXTURES_REQUIRED installed)

# The build itself, as others meet it.
qres_test(consumer.build GROUP packages COMMAND
  ${CMAKE_CURRENT_SOURCE_DIR}/test_build.sh ${CMAKE_COMMAND}
  ${PROJECT_BINARY_DIR})
qres_test(consumer.shapes GROUP packages COMMAND "${Python3_EXECUTABLE}"
  "${CMAKE_CURRENT_SOURCE_DIR}/test_shapes.py" "${CMAKE_COMMAND}")

qres_test(consumer.location GROUP packages
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_location.sh sources)
qres_test(long.demo_location LABELS long:symbols
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_location.sh demo)

qres_test(compat.core GROUP main
  COMMAND ${PROJECT_SOURCE_DIR}/tests/compat/test_released_core.sh ${installed})
set_tests_properties(compat.core PROPERTIES FIXTURES_REQUIRED installed)

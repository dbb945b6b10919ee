# CMakeLists.txt: builds QRES for Windows and tests it under Wine.
set(QRES_WINDOWS_BUILD ${PROJECT_BINARY_DIR}/windows CACHE PATH
    "directory of the Windows build that the tests use")

# Inside that build: the programs that test_windows.py runs.
if(WIN32)
  add_custom_target(windows_tests)
  function(add_windows_program name library)
    add_executable(${name} EXCLUDE_FROM_ALL ${ARGN})
    target_include_directories(${name} PRIVATE ../support ../support/plain
      ../../firmware)
    target_compile_definitions(${name} PRIVATE QRES_CHECKED)
    target_compile_options(${name} PRIVATE -O0)
    target_link_libraries(${name} PRIVATE ${library})
    add_dependencies(windows_tests ${name})
  endfunction()

  add_windows_program(other_program qres_flags other_program.c)
  target_link_options(other_program PRIVATE -municode)
  file(GLOB sections CONFIGURE_DEPENDS ../conformance/conform*.c)
  add_windows_program(conformance libqres ${sections} ../conformance/port.c
    ../conformance/port_posix.c)
  foreach(name codec_examples file host_file_typed platform table_golden)
    add_windows_program(test_${name} qres_host_library ../unit/test_${name}.c
      ../support/example.c)
  endforeach()
  return()
endif()

if(NOT Python3_FOUND OR NOT TARGET qres OR CMAKE_CROSSCOMPILING OR slow_build)
  return()
endif()
add_custom_target(windows_build
  COMMAND ${CMAKE_COMMAND} --preset windows -B ${QRES_WINDOWS_BUILD}
          -DQRES_WERROR=${test_werror} --no-warn-unused-cli
  COMMAND ${CMAKE_COMMAND} --build ${QRES_WINDOWS_BUILD} -t all windows_tests
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)

set(system ${Python3_EXECUTABLE} tests/windows/test_windows.py
    ${QRES_WINDOWS_BUILD} ${PROJECT_BINARY_DIR})
set(cli ${Python3_EXECUTABLE} tests/windows/test_cli.py ${QRES_WINDOWS_BUILD})
qres_test(windows.system GROUP windows NEEDS windows_build
  COMMAND ${system})
qres_test(windows.cli GROUP windows NEEDS windows_build COMMAND ${cli})
qres_test(long.windows.system LABELS long:windows NEEDS windows_build
  COMMAND ${system} --long)
qres_test(long.windows.cli LABELS long:windows NEEDS windows_build
  COMMAND ${cli} --long)

set(wheel ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh ${Python3_EXECUTABLE}
    ${PROJECT_BINARY_DIR}/windows-wheel/venv tests/windows/wheel_packages.txt
    tests/windows/test_wheel.py ${QRES_WINDOWS_BUILD}
    ${PROJECT_BINARY_DIR}/windows-wheel)
qres_test(windows.wheel GROUP windows NEEDS windows_build COMMAND ${wheel})
qres_test(long.windows.wheel LABELS long:windows NEEDS windows_build TIMEOUT 14400
  COMMAND ${wheel} --long)

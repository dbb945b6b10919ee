# tests/conformance/CMakeLists.txt: the platform matrix, one test a target,
# each comparing with the golden digest. A missing tool is a skip;
# QRES_REQUIRE_ALL makes it a failure.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "python3 not found: no conformance tests")
  return()
endif()
option(QRES_REQUIRE_ALL "a target whose tools are missing is a failure" OFF)
set(matrix ${Python3_EXECUTABLE} tools/matrix.py)

# This build's own library on this build's own platform.
file(GLOB conform_sources CONFIGURE_DEPENDS conform_*.c)
if(NOT board_port)
  set(board_port port_posix.c)
endif()
add_executable(conformance conformance.c ${conform_sources} port.c
  ${board_port} ${board_sources})
target_link_libraries(conformance PRIVATE libqres qres_flags)
target_include_directories(conformance PRIVATE ${PROJECT_SOURCE_DIR}/firmware)
target_compile_definitions(conformance PRIVATE
  $<$<BOOL:${hosted}>:_POSIX_C_SOURCE=200809L>)
if(NOT hosted)
  target_compile_options(conformance PRIVATE -ffreestanding)
endif()
qres_test(conformance GROUP main COMMAND ${matrix} check --
  ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:conformance>)
if(CMAKE_CROSSCOMPILING OR QRES_SANITIZE)
  return()
endif()

set(matrix_options --build ${PROJECT_BINARY_DIR}/matrix --jobs 1)
if(QRES_REQUIRE_ALL)
  list(APPEND matrix_options --require-all)
endif()
# Core as one file is the same core, and quicker to compile.
set(single ${PROJECT_BINARY_DIR}/amalgamation)
qres_test(amalgamate GROUP firmware
  COMMAND ${Python3_EXECUTABLE} tools/amalgamate.py ${single})
set_tests_properties(amalgamate PROPERTIES FIXTURES_SETUP amalgamation)

# What ./check firmware takes, from one file, at the level that takes least: -O1, or -Os
# where tables are small. The library as a build has it, room by room, is the
# test `conformance`. All else is for ./check --long, as something here has the
# same traits:
#   x86-64-gcc-O0    matrix.coverage is that build, and compares its digest
#   x86-64-clang-O1  `conformance` of the build with sanitizers; wasm32 for
#                    clang's warnings of core in one file
#   rv32             armhf for 32 bits and small tables, wasm32 for no system
#   riscv64          aarch64
#   ppc32            s390x for the order of bytes, i386 for 32 bits
#   cortex-m3        cortex-m0; firmware.gate also runs core on a Cortex-M3
#   cortex-m4, -m33  armhf, which has their instructions for signals
#   wasm32-O2        i386 for the scalar code in 32 bits
set(daily i386-O1 aarch64-O1 armhf-Os cortex-m0-Os s390x-O1 wasm32-simd-O2)
function(add_matrix_test name)
  qres_test(matrix.${name} GROUP firmware LABELS matrix
    COMMAND ${matrix} ${matrix_options} ${ARGN})
endfunction()

# Lines that `tools/matrix.py list` prints, as a list.
function(list_names out)
  execute_process(COMMAND ${matrix} list ${ARGN} OUTPUT_VARIABLE names
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} COMMAND_ERROR_IS_FATAL ANY
    OUTPUT_STRIP_TRAILING_WHITESPACE)
  string(REPLACE "\n" ";" names "${names}")
  set(${out} ${names} PARENT_SCOPE)
endfunction()

list_names(targets)
foreach(target ${targets})
  if(target IN_LIST daily)
    add_matrix_test(${target} --build ${single} --single-file ${single}/qres.c
      run ${target})
    set_tests_properties(matrix.${target} PROPERTIES
      FIXTURES_REQUIRED amalgamation)
  else()
    qres_test(matrix.${target} LABELS long:matrix COMMAND ${matrix}
      ${matrix_options} run ${target})
  endif()
endforeach()

foreach(target x86-64-gcc-O2 x86-64-clang-O2)
  qres_test(amalgamation.${target} LABELS long:matrix COMMAND ${matrix}
    ${matrix_options} --build ${single} --single-file ${single}/qres.c
    run ${target})
  set_tests_properties(amalgamation.${target} PROPERTIES
    FIXTURES_REQUIRED amalgamation)
endforeach()

# Random pages: kernels for ARM against the portable form.
qres_test(matrix.vectors LABELS long:comparisons
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/compare_vectors.py
          ${PROJECT_BINARY_DIR}/vectors)

# Norm proofs and forgeries, with Debian's libsodium for each processor.
qres_test(matrix.verdicts LABELS long:comparisons TIMEOUT 7200
  COMMAND ${Python3_EXECUTABLE}
          ${CMAKE_CURRENT_SOURCE_DIR}/compare_verdicts.py
          ${PROJECT_BINARY_DIR}/verdicts)

# The gate has teeth: the matrix must see four classic errors.
list_names(errors control)
foreach(error ${errors})
  add_matrix_test(control.${error} control ${error})
  set_tests_properties(matrix.control.${error} PROPERTIES
    RESOURCE_LOCK matrix_control)
endforeach()

# It executes every door function and 90 % of core's lines.
add_matrix_test(coverage coverage)

# CMakeLists.txt: builds for other systems.
if(NOT hosted OR CMAKE_CROSSCOMPILING OR QRES_FUZZ)
  return()
endif()

# The macOS branch of platform_posix.c, with scripted system calls.
add_executable(test_full_sync test_full_sync.c
  ${host_directory_platform}/platform_posix.c)
target_include_directories(test_full_sync PRIVATE ${host_directory_platform})
target_compile_definitions(test_full_sync PRIVATE _POSIX_C_SOURCE=200809L
  F_FULLFSYNC=51)
target_link_libraries(test_full_sync PRIVATE qres_flags Threads::Threads)
qres_test(portability.full_sync GROUP main COMMAND test_full_sync)

find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR QRES_SANITIZE OR CMAKE_C_FLAGS MATCHES --coverage)
  return()
endif()
foreach(name macos release time64)
  qres_test(long.${name} LABELS long:portability TIMEOUT 14400
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh ${Python3_EXECUTABLE}
            ${PROJECT_BINARY_DIR}/cross-packages
            packaging/release_packages.txt
            tests/portability/test_${name}.py)
  set_tests_properties(long.${name} PROPERTIES RESOURCE_LOCK cross_packages)
endforeach()

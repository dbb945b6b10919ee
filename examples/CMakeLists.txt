# CMakeLists.txt: the examples; each is compiled and run as a test.
#
# A folder with a CMakeLists.txt describes its own tests; a program that
# stands alone is examples/<name>.c.
file(GLOB examples RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS
     */CMakeLists.txt)
foreach(example ${examples})
  get_filename_component(folder ${example} DIRECTORY)
  add_subdirectory(${folder})
endforeach()

if(NOT hosted OR CMAKE_CROSSCOMPILING)
  return()
endif()
foreach(example one_call project_weights streaming)
  add_executable(${example} ${example}.c)
  target_link_libraries(${example} PRIVATE libqres qres_flags)
endforeach()
qres_test(example.one_call GROUP main COMMAND one_call)
qres_test(example.project_weights GROUP main COMMAND project_weights)
qres_test(example.streaming GROUP main COMMAND streaming
          ${scratch}/streaming.qres)
add_executable(read_column read_column.c)
target_link_libraries(read_column PRIVATE qres::files qres_flags)
qres_test(example.read_column GROUP main COMMAND read_column
          samples/jena.csv "T (degC)" 2016-01-22 2016-01-23)
set_tests_properties(example.read_column PROPERTIES
  PASS_REGULAR_EXPRESSION "^-7\\.67\n(\n# CPU time: [0-9.]+ s\n)?$")
add_executable(scan_files scan_files.c)
target_link_libraries(scan_files PRIVATE qres::files qres_flags)
qres_test(example.scan_files GROUP main COMMAND scan_files
          "samples/j*.csv" "T (degC)" 10)
set_tests_properties(example.scan_files PROPERTIES
  PASS_REGULAR_EXPRESSION "^449 rows\n(\n# CPU time: [0-9.]+ s\n)?$")

if(TARGET qres_host_library AND TARGET qres)
  add_executable(record record.c)
  target_compile_definitions(record PRIVATE _POSIX_C_SOURCE=200809L)
  if(TARGET libqres_files)
    target_link_libraries(record PRIVATE libqres_files qres_flags)
  else()
    target_link_libraries(record PRIVATE qres_host_library qres_flags)
  endif()
  # Two runs of two rows, read while they still wait beside the file.
  qres_test(example.record GROUP main COMMAND sh -c
    "rm -f $1 $1-tail && $0 $1 2 && $0 $1 2 && test $($2 cat $1 | wc -l) = 5"
    $<TARGET_FILE:record> ${scratch}/record.qres $<TARGET_FILE:qres>)
endif()

# An interpreter cannot load a library that is built with a sanitizer.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND TARGET qres AND NOT QRES_SANITIZE AND NOT QRES_FUZZ)
  qres_test(example.read_qres GROUP heavy COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/python/test_read_qres.py
            $<TARGET_FILE:qres> $<TARGET_FILE:libqres_shared>)
endif()

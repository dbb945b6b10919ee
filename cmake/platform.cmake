# cmake/platform.cmake: the sources and flags of each system and build shape.

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
             tools/portable.txt)
file(STRINGS tools/portable.txt portable_paths REGEX "^[a-z]")
file(STRINGS tools/portable.txt posix_paths REGEX "^!")
list(JOIN portable_paths "|" portable_paths)
list(JOIN posix_paths "|" posix_paths)
string(REPLACE "!" "" posix_paths "${posix_paths}")

# The starts of the paths that the file tools omit.
string(JOIN "|" full_build_paths
  apps/qres/bench/bench_peers apps/qres/beside_program
  "apps/qres/commands/(cert|model|proof|swarm|token)_"
  host/base/os/child_process
  host/protocol/client/curl_ host/protocol/http/
  "host/protocol/mqtt/mqtt_(client|dial|library|outbox|packets)"
  host/recorder/ host/store/tokens/
  "host/replica/forward/forward_(http|mqtt|sender)"
  "host/swarm/crypto/(link_config|node_keys|public_sum|ristretto|sodium_)"
  "host/swarm/(fleet|history|masking|member|exact|proof)/")

# Removes the sources that this build does not compile from a list of
# paths that are relative to the root of the tree.
macro(qres_select_sources list)
  if(NOT full_build)
    list(FILTER ${list} EXCLUDE REGEX "^(${full_build_paths})")
  endif()
  if(WIN32)
    list(FILTER ${list} INCLUDE REGEX "^(${portable_paths})")
    list(FILTER ${list} EXCLUDE REGEX "^(${posix_paths})|_posix\\.c$")
  else()
    list(FILTER ${list} EXCLUDE REGEX "/platform/.*_windows\\.c$")
  endif()
endmacro()

# qres_export_symbols(target start header...)
#
# A DLL has no symbol visibility, and dllexport would also affect the static
# libraries, which share its objects. So the DLL gets a list of the functions
# and constants that its public headers declare; `start` matches the beginning of
# such a declaration. tests/windows compares the list with the Linux library.
function(qres_export_symbols target start)
  if(NOT WIN32)
    return()
  endif()
  separate_arguments(options NATIVE_COMMAND
                     "${CMAKE_C_COMPILER_ARG1} ${CMAKE_C_FLAGS}")
  set(text)
  foreach(header ${ARGN})
    string(APPEND text "#include \"${header}\"\n")
  endforeach()
  set(file ${PROJECT_BINARY_DIR}/generated/${target}_headers.c)
  file(WRITE ${file} "${text}")
  execute_process(COMMAND ${CMAKE_C_COMPILER} ${options} -E -P
    -I${PROJECT_SOURCE_DIR}/include ${file}
    OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  string(REPLACE "((visibility(\"default\")))" " QRES_API" text "${text}")
  string(REPLACE "((warn_unused_result))" "" text "${text}")
  string(REGEX REPLACE "(extern const[^;[]+)" "\\1 DATA(" text "${text}")
  set(name "qres_[a-z0-9_]+( DATA)?")
  string(REGEX MATCHALL "${start}[A-Za-z0-9_ *\n]+${name}\\(" exports "${text}")
  list(FILTER exports EXCLUDE REGEX "(static|typedef) ")
  list(TRANSFORM exports REPLACE "^.*(${name})\\($" "\\1\n")
  string(CONCAT exports ${exports})
  set(file ${PROJECT_BINARY_DIR}/generated/${target}.def)
  file(CONFIGURE OUTPUT ${file} CONTENT "EXPORTS\n${exports}")
  target_sources(${target} PRIVATE ${file})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
endfunction()

if(WIN32)
  if(NOT MINGW OR NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
    message(FATAL_ERROR "a Windows build requires 64-bit MinGW-w64; other "
                        "compilers can link to its DLLs")
  endif()
  # The system's printf and strtod do not conform to C99.
  add_compile_definitions(QRES_PORTABLE_ONLY __USE_MINGW_ANSI_STDIO=1)
  # GCC spills AVX registers with aligned moves, but cannot align the stack of
  # Windows to 32 bytes (GCC bug 54412).
  add_compile_options($<$<C_COMPILER_ID:GNU>:-Wa,-muse-unaligned-vector-move>)
  # MinGW's isnan() and signbit() pass a double as a float in an unused branch.
  target_compile_options(qres_flags INTERFACE -Wno-float-conversion)
  # Only system DLLs are required, and stacks are as large as on Linux.
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
  add_link_options(-static LINKER:--stack,8388608 LINKER:--no-insert-timestamp)
endif()

# cmake/flags.cmake: language, warnings, optimisation and sanitizers.

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)

# Who says nothing gets an optimised build; who gives a type or a level of
# optimisation, as distributions do in CFLAGS, gets that.
get_property(multi_config GLOBAL PROPERTY GENERATOR_IS_MULTI_CONFIG)
if(top_level AND NOT CMAKE_BUILD_TYPE AND NOT multi_config
   AND NOT CMAKE_C_FLAGS MATCHES "(^| )-O")
  set(CMAKE_BUILD_TYPE Release CACHE STRING "build type" FORCE)
endif()
if(top_level)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  # Asserts stay on in programs and tests, where the flags are CMake's own.
  foreach(type "RELEASE -O3" "RELWITHDEBINFO -O2 -g" "MINSIZEREL -Os")
    string(REGEX MATCH "^([A-Z]+) (.*)$" type "${type}")
    if(CMAKE_C_FLAGS_${CMAKE_MATCH_1} STREQUAL "${CMAKE_MATCH_2} -DNDEBUG")
      set(CMAKE_C_FLAGS_${CMAKE_MATCH_1} "${CMAKE_MATCH_2}")
    endif()
  endforeach()
endif()

# BASEDIR and NOHASHDIR let all clones share their results. With DEPEND, a miss
# does not run the preprocessor twice.
if(QRES_CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
  find_program(CCACHE ccache)
  if(CCACHE)
    set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}
        CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
  endif()
endif()

# For every target, because modules share structs that contain these types.
# No public header has a time_t or off_t, and none is passed to a library other
# than libc, so programs and system libraries may use either width.
if(hosted AND CMAKE_SIZEOF_VOID_P EQUAL 4)
  add_compile_definitions(_FILE_OFFSET_BITS=64 _TIME_BITS=64)
endif()
# Without this, _POSIX_C_SOURCE hides flock, mkdtemp and F_FULLFSYNC.
if(APPLE)
  add_compile_definitions(_DARWIN_C_SOURCE)
endif()

# Linked privately by every target of this project.
add_library(qres_flags INTERFACE)
target_compile_options(qres_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion
  -Wstrict-prototypes -Wmissing-prototypes -Wcast-qual -Wcast-align -Wundef
  -Wvla -Wswitch-enum -Wformat=2 -Wnull-dereference
  $<$<BOOL:${QRES_WERROR}>:-Werror>)
# In C11 an enumeration constant is an int, and may be used like any other.
target_compile_options(qres_flags INTERFACE
  $<$<C_COMPILER_ID:Clang,AppleClang>:-Wno-enum-float-conversion>)

if(QRES_SANITIZE)
  add_compile_options(-fsanitize=${QRES_SANITIZE} -fno-sanitize-recover=all
                      -fno-omit-frame-pointer)
  add_compile_definitions(QRES_SANITIZED)
  add_link_options(-fsanitize=${QRES_SANITIZE})
  # UBSan's tables would add 200,000 relocations to every start of a program.
  if(QRES_SANITIZE MATCHES undefined AND CMAKE_SYSTEM_NAME STREQUAL Linux)
    add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
endif()
if(QRES_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# cmake/joined_sources.cmake: compiles several sources of a target as one unit.
#
# That reads their headers once, and suits builds that are not incremental.
# tools/join_sources.py chooses sources whose private names do not collide. It
# runs when CMake does, so configure again if an edit causes a redefinition.
find_package(Python3 3.9 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "python3 not found: sources are compiled separately")
  return()
endif()
execute_process(OUTPUT_VARIABLE units COMMAND_ERROR_IS_FATAL ANY COMMAND
  ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tools/join_sources.py
  --list ${PROJECT_SOURCE_DIR})
string(REGEX MATCHALL "[^\n]+" units "${units}")
foreach(unit ${units})
  string(REPLACE " " ";" sources ${unit})
  list(POP_FRONT sources name)
  list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/)
  # files.cmake filters the former by name. The latter keep all their warnings.
  list(FILTER sources EXCLUDE REGEX "${not_exported}|_windows\\.c$")
  # tests/cli links another object in place of this one.
  list(FILTER sources EXCLUDE REGEX "/format_table\\.c$")
  # So does two_names.cmake with these two.
  list(FILTER sources EXCLUDE REGEX "/qresd?\\.c$")
  # qres uses parts of these modules. The rest would load five more libraries.
  if(NOT QRES_SANITIZE)
    list(FILTER sources EXCLUDE REGEX
         "/host/(protocol/http|replica/forward|swarm/(crypto|fleet|member|exact))/")
    list(FILTER sources EXCLUDE REGEX "/child_process\\.c$")
  endif()
  foreach(source ${sources})
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    if(NOT definitions)
      set_property(SOURCE ${source} PROPERTY UNITY_GROUP ${name})
    endif()
  endforeach()
endforeach()

# Across sources, these warn of unrelated names and of impossible paths. The
# preset dev applies them to each source.
set(pragmas)
foreach(warning shadow null-dereference array-bounds)
  string(APPEND pragmas "#pragma GCC diagnostic ignored \"-W${warning}\"\n")
endforeach()

# CMake's UNITY_BUILD includes absolute paths, with which ccache would miss in
# every other clone.
function(join_sources target)
  get_target_property(sources ${target} SOURCES)
  set(separate)
  set(units)
  foreach(source ${sources})
    get_source_file_property(unit ${source} UNITY_GROUP)
    if(unit)
      if(IS_ABSOLUTE "${source}")
        file(RELATIVE_PATH source "${PROJECT_SOURCE_DIR}" "${source}")
      endif()
      string(APPEND text_${unit} "${pragmas}#include \"${source}\"\n")
      list(APPEND units ${unit})
    else()
      list(APPEND separate ${source})
    endif()
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${separate})
  list(REMOVE_DUPLICATES units)
  foreach(unit ${units})
    set(file ${PROJECT_BINARY_DIR}/Unity/${unit}.c)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text_${unit}}" @ONLY)
    target_sources(${target} PRIVATE ${file})
  endforeach()
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
endfunction()

get_directory_property(core_targets DIRECTORY core BUILDSYSTEM_TARGETS)
foreach(target ${core_targets} ${host_libraries} ${recorder_libraries}
        ${programs} qres_simulator)
  if(TARGET ${target})
    join_sources(${target})
  endif()
endforeach()

# cmake/two_names.cmake: qres and qresd as one program, for the release wheels.
#
# It is made of the objects of both, whose main functions are compiled again
# under other names.
add_executable(qres_two_names EXCLUDE_FROM_ALL apps/wheel/two_names.c)
foreach(program qres qresd)
  set(main ${program}_main)
  add_library(${main} OBJECT EXCLUDE_FROM_ALL apps/${program}/${program}.c)
  get_target_property(definitions ${program} COMPILE_DEFINITIONS)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  target_compile_definitions(${main} PRIVATE ${definitions} main=${main})
  target_link_libraries(${main} PRIVATE ${libraries})
  target_compile_options(${main} PRIVATE -include
                         "${PROJECT_SOURCE_DIR}/apps/wheel/two_names.h")
  target_sources(qres_two_names PRIVATE $<TARGET_OBJECTS:${main}>
    $<FILTER:$<TARGET_OBJECTS:${program}>,EXCLUDE,/${program}.c.o$>)
  target_link_libraries(qres_two_names PRIVATE ${libraries})
  add_dependencies(qres_two_names ${program}) # make knows no objects of others
endforeach()
target_link_options(qres_two_names PRIVATE LINKER:--as-needed,--gc-sections)

add_executable(qresd_launcher EXCLUDE_FROM_ALL apps/wheel/qresd_launcher.c)
target_include_directories(qresd_launcher PRIVATE
  "${host_directory_config}" "${host_directory_os}")
target_link_libraries(qresd_launcher PRIVATE qres_flags)
foreach(target qres_two_names qresd_launcher)
  target_compile_definitions(${target} PRIVATE _POSIX_C_SOURCE=200809L)
endforeach()
add_dependencies(qres_two_names qresd_launcher)

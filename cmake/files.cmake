# cmake/files.cmake: libqres-files, the hosted library of include/qres-files.h
# and include/qres-sensors.h.
#
# It is made of the objects of host/file/dataset, host/analysis/detection and
# the modules that they use. Internal names have no prefix (`printer`,
# `unpack`), so only the public functions may be visible: the shared library
# hides the others, and the static one is linked into a single object first,
# where they become local.
get_filename_component(doors ${CMAKE_CURRENT_LIST_DIR}/../include ABSOLUTE)
set(files_objects)
set(files_rooms) # what make waits for: it knows no objects of others
# Objects that no public function calls.
set(not_exported "/host/(base/platform/program|analysis/detection/anomaly)_")
foreach(room ${host_closure_detection} dataset)
  set_target_properties(qres_host_${room} PROPERTIES
    C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON)
  list(APPEND files_objects
       $<FILTER:$<TARGET_OBJECTS:qres_host_${room}>,EXCLUDE,${not_exported}>)
  list(APPEND files_rooms qres_host_${room})
endforeach()

add_library(libqres_files_shared SHARED ${files_objects})
add_dependencies(libqres_files_shared ${files_rooms})
get_target_property(files_version libqres_shared VERSION)
get_target_property(files_soversion libqres_shared SOVERSION)
set_target_properties(libqres_files_shared PROPERTIES
  VERSION ${files_version} SOVERSION ${files_soversion} EXPORT_NAME files)
target_link_libraries(libqres_files_shared PRIVATE m "${ZLIB_LIBRARY}" Threads::Threads
  PUBLIC libqres_shared)
# It finds libqres.so beside it, wherever both are installed.
set_target_properties(libqres_files_shared PROPERTIES
  INSTALL_RPATH $<IF:$<PLATFORM_ID:Darwin>,@loader_path,$ORIGIN>)
file(GLOB files_headers ${doors}/qres-*.h)
qres_export_symbols(libqres_files_shared "\n[a-z]" ${files_headers})
add_library(qres::files ALIAS libqres_files_shared)
set(files_libraries libqres_files_shared)

# Where there is no objcopy for ELF there is the shared library alone.
if(CMAKE_OBJCOPY AND CMAKE_EXECUTABLE_FORMAT STREQUAL ELF
   AND NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  set(files_object ${PROJECT_BINARY_DIR}/generated/qres_files.o)
  add_custom_command(OUTPUT ${files_object}
    COMMAND ${CMAKE_C_COMPILER} -r -nostdlib -o ${files_object} ${files_objects}
    COMMAND ${CMAKE_OBJCOPY} --localize-hidden ${files_object}
    DEPENDS ${files_rooms} COMMAND_EXPAND_LISTS VERBATIM)
  add_library(libqres_files STATIC ${files_object})
  set_source_files_properties(${files_object} PROPERTIES
    EXTERNAL_OBJECT ON GENERATED ON)
  set_target_properties(libqres_files PROPERTIES EXPORT_NAME files_static)
  target_link_libraries(libqres_files INTERFACE libqres m "${ZLIB_LIBRARY}"
    ${CMAKE_THREAD_LIBS_INIT})
  add_library(qres::files_static ALIAS libqres_files)
  list(APPEND files_libraries libqres_files)
endif()
foreach(library ${files_libraries})
  set_target_properties(${library} PROPERTIES
    OUTPUT_NAME qres-files LINKER_LANGUAGE C)
  target_include_directories(${library} INTERFACE
    $<BUILD_INTERFACE:${doors}>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
endforeach()

# A guest builds and installs what it asks for.
if(DEFINED QRES_INSTALL AND NOT QRES_INSTALL)
  set_target_properties(${files_libraries} PROPERTIES EXCLUDE_FROM_ALL ON)
  return()
endif()

install(TARGETS ${files_libraries} EXPORT qres RUNTIME COMPONENT library
        LIBRARY COMPONENT library NAMELINK_COMPONENT development)
install(FILES ${files_headers} ${doors}/qres_uplink.h
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
configure_file(${CMAKE_CURRENT_LIST_DIR}/qres-files.pc.in qres-files.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/qres-files.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

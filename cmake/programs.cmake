# cmake/programs.cmake: the programs.

# Programs and tests, unlike the libraries above, spend little time in
# themselves.
add_compile_options(${QRES_COLD_FLAGS})

# The published figures that `qres bench` compares with, as an array in C.
file(STRINGS bench/peers.csv peer_rows)
list(POP_FRONT peer_rows)
list(TRANSFORM peer_rows REPLACE "^(.+)$" "\"\\1\",\n")
list(JOIN peer_rows "" peer_rows)
file(CONFIGURE OUTPUT generated/peer_rows.c @ONLY CONTENT
  "const char *const peer_rows[] = {\n${peer_rows}0};\n")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS bench/peers.csv)
add_library(qres_peer_rows STATIC ${PROJECT_BINARY_DIR}/generated/peer_rows.c)

# add_program(name component library...): builds it from apps/<name>/.
function(add_program name component)
  file(GLOB_RECURSE sources RELATIVE "${PROJECT_SOURCE_DIR}" CONFIGURE_DEPENDS
       apps/${name}/*.c)
  qres_select_sources(sources)
  add_executable(${name} ${sources})
  target_compile_definitions(${name} PRIVATE
    _POSIX_C_SOURCE=200809L _FILE_OFFSET_BITS=64
    $<$<BOOL:${QRES_CHECKED}>:QRES_CHECKED>)
  target_include_directories(${name} PRIVATE apps/${name})
  target_link_libraries(${name} PRIVATE ${ARGN} qres_flags)
  # A program loads only those libraries that it calls.
  target_link_options(${name} PRIVATE
    $<$<PLATFORM_ID:Linux>:LINKER:--as-needed>)
  if(QRES_INSTALL)
    install(TARGETS ${name} COMPONENT ${component})
  endif()
  set(programs ${programs} ${name} PARENT_SCOPE)
endfunction()

set(programs)
add_program(qres qres ${host_libraries} libqres qres_peer_rows)
# As in a released wheel, whose size the tests check with this command.
if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND NOT QRES_SANITIZE)
  target_link_options(qres PRIVATE $<$<PLATFORM_ID:Linux>:LINKER:--gc-sections>)
endif()

# The libraries of apps/qres/lazy_libraries.c, each with its Debian package.
# Static libraries have no SONAME.
option(QRES_LAZY_LIBRARIES "Load the libraries of qres on demand" ON)
set(lazy_packages)
if(QRES_LAZY_LIBRARIES AND CMAKE_SYSTEM_NAME STREQUAL Linux AND CMAKE_OBJDUMP)
  set(rows "ZLIB libz")
  if(full_build)
    list(APPEND rows "PCRE2 libpcre2-8-" "SODIUM libsodium")
  endif()
  foreach(row ${rows})
    separate_arguments(row)
    list(POP_FRONT row library package)
    execute_process(COMMAND ${CMAKE_OBJDUMP} -p "${${library}_LIBRARY}"
                    OUTPUT_VARIABLE dump ERROR_QUIET)
    if(dump MATCHES "SONAME +([^\n]+\\.so\\.([0-9.]+))")
      set_property(SOURCE apps/qres/lazy_libraries.c APPEND PROPERTY
        COMPILE_DEFINITIONS QRES_LAZY_LIBRARIES
        QRES_SONAME_${library}="${CMAKE_MATCH_1}")
      target_include_directories(qres SYSTEM PRIVATE "${${library}_INCLUDE_DIR}")
      list(APPEND lazy_packages ${package}${CMAKE_MATCH_2})
    endif()
  endforeach()
  target_link_libraries(qres PRIVATE ${CMAKE_DL_LIBS})
endif()

if(full_build)
  add_program(qresd qresd ${host_libraries} libqres ${recorder_libraries})
  add_program(qres-peers qres qres_host_platform)
  foreach(name ZSTD XZ LZ4 BROTLI BZIP2)
    target_include_directories(qres-peers SYSTEM PRIVATE
                               "${${name}_INCLUDE_DIR}")
    target_link_libraries(qres-peers PRIVATE ${${name}_LIBRARIES})
  endforeach()
  add_dependencies(qres qres-peers)
  if(QRES_INSTALL)
    install(FILES apps/qres-peers/qres-peers.1
            DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT qres)
  endif()
  if(NOT is_wheel)
    add_program(qres-sim qres ${host_libraries} libqres qres_simulator)
  endif()
  include(cmake/dashboard.cmake)
  if(CMAKE_SYSTEM_NAME STREQUAL Linux)
    include(cmake/two_names.cmake)
  endif()
else()
  target_compile_definitions(qres PRIVATE QRES_FILE_TOOLS_ONLY)
endif()

# The recorder as a service, which names the folder that it is installed to.
if(QRES_INSTALL AND full_build)
  include(GNUInstallDirs)
  install(CODE "
    set(bindir \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}\")
    set(unit \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system/qresd.service\")
    message(STATUS \"Installing: \$ENV{DESTDIR}\${unit}\")
    configure_file(\"${PROJECT_SOURCE_DIR}/packaging/qresd.service.in\"
                   \"\$ENV{DESTDIR}\${unit}\" @ONLY NO_SOURCE_PERMISSIONS)
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${unit}\")"
    COMPONENT qresd)
  install(DIRECTORY examples/recorder DESTINATION ${CMAKE_INSTALL_DOCDIR}
          COMPONENT qresd)
endif()

# The manual pages and the completion, as the programs themselves write them.
if(NOT CMAKE_CROSSCOMPILING OR CMAKE_CROSSCOMPILING_EMULATOR)
  set(documents)
  foreach(program qres qres-sim qresd)
    if(TARGET ${program})
      foreach(document man bash)
        set(file ${PROJECT_BINARY_DIR}/${program}.${document})
        add_custom_command(OUTPUT ${file}
          COMMAND ${program} help ${document} > ${file}
          DEPENDS ${program} VERBATIM)
        list(APPEND documents ${file})
      endforeach()
      set(section 1)
      set(component qres)
      if(program STREQUAL qresd)
        set(section 8)
        set(component qresd)
      endif()
      if(QRES_INSTALL)
        install(FILES ${PROJECT_BINARY_DIR}/${program}.man
                DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section}
                RENAME ${program}.${section} COMPONENT ${component})
        install(FILES ${PROJECT_BINARY_DIR}/${program}.bash DESTINATION
                ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
                RENAME ${program} COMPONENT ${component})
      endif()
    endif()
  endforeach()
  add_custom_target(qres_documents ALL DEPENDS ${documents})
endif()

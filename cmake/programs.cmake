# cmake/programs.cmake: the programs and the peers of `bench`.

# Programs and tests, unlike the libraries above, spend little time in
# themselves.
add_compile_options(${QRES_COLD_FLAGS})

# The compressors that `qres bench` compares with; each is optional.
add_library(qres_peers INTERFACE)
foreach(peer "zstd zstd.h zstd" "xz lzma.h lzma" "lz4 lz4.h lz4"
             "brotli brotli/encode.h brotlienc;brotlidec;brotlicommon"
             "bzip2 bzlib.h bz2")
  string(REGEX MATCH "^([^ ]+) ([^ ]+) (.*)$" peer "${peer}")
  set(name ${CMAKE_MATCH_1})
  set(libraries ${CMAKE_MATCH_3})
  string(TOUPPER ${name} upper)
  find_path(${upper}_INCLUDE_DIR ${CMAKE_MATCH_2})
  mark_as_advanced(${upper}_INCLUDE_DIR)
  set(found)
  foreach(library ${libraries})
    find_library(${library}_LIBRARY ${library})
    mark_as_advanced(${library}_LIBRARY)
    list(APPEND found ${${library}_LIBRARY})
  endforeach()
  if(${upper}_INCLUDE_DIR AND NOT "${found}" MATCHES NOTFOUND)
    target_compile_definitions(qres_peers INTERFACE QRES_HAVE_${upper}=1)
    target_include_directories(qres_peers SYSTEM INTERFACE
      ${${upper}_INCLUDE_DIR})
    target_link_libraries(qres_peers INTERFACE ${found})
  else()
    message(STATUS "${name} not found: qres bench leaves it out")
  endif()
endforeach()

# The published figures that `qres bench` compares with, as an array in C.
file(STRINGS bench/peers.csv peer_rows)
list(POP_FRONT peer_rows)
list(TRANSFORM peer_rows REPLACE "^(.+)$" "\"\\1\",\n")
list(JOIN peer_rows "" peer_rows)
file(CONFIGURE OUTPUT generated/peer_rows.c @ONLY CONTENT
  "const char *const peer_rows[] = {\n${peer_rows}0};\n")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS bench/peers.csv)
add_library(qres_peer_rows STATIC ${PROJECT_BINARY_DIR}/generated/peer_rows.c)
target_link_libraries(qres_peers INTERFACE qres_peer_rows)

# apps/<name>/*.c -> program <name>.
file(GLOB programs RELATIVE ${PROJECT_SOURCE_DIR}/apps CONFIGURE_DEPENDS
     apps/*)
foreach(program ${programs})
  file(GLOB_RECURSE sources RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS
       apps/${program}/*.c)
  qres_select_sources(sources)
  if(program STREQUAL qres-sim AND NOT TARGET qres_simulator)
    set(sources)
  endif()
  if(program STREQUAL qresd AND NOT (UV_INCLUDE_DIR AND UV_LIBRARY))
    message(STATUS "libuv not found: no qresd")
    set(sources)
  endif()
  if(sources)
    add_executable(${program} ${sources})
    target_compile_definitions(${program} PRIVATE
      _POSIX_C_SOURCE=200809L _FILE_OFFSET_BITS=64
      $<$<BOOL:${QRES_CHECKED}>:QRES_CHECKED>)
    target_include_directories(${program} PRIVATE apps/${program})
    target_link_libraries(${program} PRIVATE ${host_libraries} libqres
                          qres_peers qres_flags)
    if(program STREQUAL qres-sim)
      target_link_libraries(qres-sim PRIVATE qres_simulator)
    endif()
    if(program STREQUAL qresd)
      target_link_libraries(qresd PRIVATE ${recorder_libraries})
    endif()
    # A program loads only those libraries that it calls.
    target_link_options(${program} PRIVATE
      $<$<PLATFORM_ID:Linux>:LINKER:--as-needed>)
    # As in a released wheel, whose size the tests check with this command.
    if(program STREQUAL qres AND CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo
       AND NOT QRES_SANITIZE)
      target_link_options(qres PRIVATE
        $<$<PLATFORM_ID:Linux>:LINKER:--gc-sections>)
    endif()
    if(QRES_INSTALL)
      if(program STREQUAL qresd)
        install(TARGETS qresd COMPONENT qresd)
      else()
        install(TARGETS ${program} COMPONENT qres)
      endif()
    endif()
  endif()
endforeach()

# The libraries of apps/qres/lazy_libraries.c, each with the prefix of its
# header's variable and its Debian package. Static libraries have no SONAME.
option(QRES_LAZY_LIBRARIES "Load the optional libraries of qres on demand" ON)
set(lazy_packages)
if(QRES_LAZY_LIBRARIES AND TARGET qres_host_os
   AND CMAKE_SYSTEM_NAME STREQUAL Linux AND CMAKE_OBJDUMP)
  foreach(row "zstd ZSTD libzstd" "lzma XZ liblzma" "lz4 LZ4 liblz4-"
              "brotlienc BROTLI libbrotli" "brotlidec BROTLI libbrotli"
              "bz2 BZIP2 libbz2-" "PCRE2 PCRE2 libpcre2-8-"
              "SODIUM SODIUM libsodium" "ZLIB ZLIB libz")
    separate_arguments(row)
    list(POP_FRONT row library header package)
    execute_process(COMMAND ${CMAKE_OBJDUMP} -p "${${library}_LIBRARY}"
                    OUTPUT_VARIABLE dump ERROR_QUIET)
    if(${header}_INCLUDE_DIR AND
       dump MATCHES "SONAME +([^\n]+\\.so\\.([0-9.]+))")
      string(TOUPPER ${library} library)
      set_property(SOURCE apps/qres/lazy_libraries.c APPEND PROPERTY
        COMPILE_DEFINITIONS QRES_LAZY_LIBRARIES
        QRES_SONAME_${library}="${CMAKE_MATCH_1}")
      target_include_directories(qres SYSTEM PRIVATE ${${header}_INCLUDE_DIR})
      list(APPEND lazy_packages ${package}${CMAKE_MATCH_2})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES lazy_packages)
  target_link_libraries(qres PRIVATE ${CMAKE_DL_LIBS})
endif()

if(TARGET qresd)
  include(cmake/dashboard.cmake)
endif()

# The recorder as a service, which names the folder that it is installed to.
if(QRES_INSTALL AND TARGET qresd)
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

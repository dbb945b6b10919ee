# cmake/dashboard.cmake: the pages that qresd gives to browsers.
include(GNUInstallDirs)

# It looks for them from its own folder on, so that an installation may be moved.
file(RELATIVE_PATH dashboard ${CMAKE_INSTALL_FULL_BINDIR}
     ${CMAKE_INSTALL_FULL_DATADIR}/qres/dashboard)
target_compile_definitions(qres_host_daemon PRIVATE
  QRES_DASHBOARD="${dashboard}")

# In a build folder they are those of the tree.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/share/qres)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/web/dist
     ${PROJECT_BINARY_DIR}/share/qres/dashboard SYMBOLIC)

if(NOT QRES_INSTALL)
  return()
endif()
install(DIRECTORY web/dist/ DESTINATION ${CMAKE_INSTALL_DATADIR}/qres/dashboard
        COMPONENT qresd)
# Text and code a second time, packed for browsers: the recorder does not spend
# its own time on that.
find_program(GZIP_PROGRAM gzip)
mark_as_advanced(GZIP_PROGRAM)
if(GZIP_PROGRAM)
  install(CODE "
    set(folder \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_DATADIR}/qres/dashboard\")
    file(GLOB files RELATIVE \"${PROJECT_SOURCE_DIR}/web/dist\"
         \"${PROJECT_SOURCE_DIR}/web/dist/assets/*\")
    list(FILTER files INCLUDE REGEX \"[.](css|js|wasm)$\")
    foreach(file IN LISTS files)
      execute_process(COMMAND \"${GZIP_PROGRAM}\" -9nkf
                              \"\$ENV{DESTDIR}\${folder}/\${file}\"
                      COMMAND_ERROR_IS_FATAL ANY)
      list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${folder}/\${file}.gz\")
    endforeach()"
    COMPONENT qresd)
endif()

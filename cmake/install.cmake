# cmake/install.cmake: headers, both libraries, qres.pc, the CMake package.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# Each part is a package of its own; what names none is for who compiles.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME development)
install(TARGETS libqres libqres_shared EXPORT qres RUNTIME COMPONENT library
        LIBRARY COMPONENT library NAMELINK_COMPONENT development)
install(DIRECTORY include/qres DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/qres)
install(EXPORT qres NAMESPACE qres:: FILE qres-config.cmake
        DESTINATION ${package_dir})
# Who asks for 0.2 is served by every later version.
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/qres-config-version.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/qres-config-version.cmake
        DESTINATION ${package_dir})

# Relative to qres.pc, so that what is installed may be moved, unless folders
# of the installation are absolute.
if(IS_ABSOLUTE ${CMAKE_INSTALL_LIBDIR})
  set(prefix ${CMAKE_INSTALL_PREFIX})
else()
  file(RELATIVE_PATH prefix /top/${CMAKE_INSTALL_LIBDIR}/pkgconfig /top)
  string(REGEX REPLACE "/$" "" prefix "\${pcfiledir}/${prefix}")
endif()
if(IS_ABSOLUTE ${CMAKE_INSTALL_INCLUDEDIR})
  set(includedir ${CMAKE_INSTALL_INCLUDEDIR})
else()
  set(includedir "\${prefix}/${CMAKE_INSTALL_INCLUDEDIR}")
endif()
configure_file(cmake/qres.pc.in qres.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/qres.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

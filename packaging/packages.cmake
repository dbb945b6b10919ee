# packages.cmake: the Debian packages; `cpack` in a build folder makes them.
#
# A package is an install component: library, development, qres, qresd. What
# only Debian asks for (changelog, copyright, packed manual pages) is added by
# debian/finish.cmake between installation and packing.
set(QRES_MAINTAINER "the QRES authors <qres@example.org>" CACHE STRING
    "who answers for the packages, as NAME <ADDRESS>")
get_target_property(soversion libqres_shared SOVERSION)

# The embedded library is not a Debian package, and has its own target.
add_custom_target(uplink_library VERBATIM COMMAND
  ${PROJECT_SOURCE_DIR}/packaging/make_uplink_library.py ${PROJECT_BINARY_DIR})

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME qres)
set(CPACK_PACKAGE_VENDOR "the QRES authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "") # each has its own
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE
    GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_COMPONENTS_ALL library development qres)
if(full_build)
  list(APPEND CPACK_COMPONENTS_ALL qresd)
endif()

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER ${QRES_MAINTAINER})
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY >=)
set(CPACK_PRE_BUILD_SCRIPTS ${PROJECT_SOURCE_DIR}/packaging/debian/finish.cmake)

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libqres${soversion})
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libs)
# With strict permissions, CPack 4.4 would make this file executable.
configure_file(packaging/debian/triggers debian/triggers
               COPYONLY NO_SOURCE_PERMISSIONS)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_CONTROL_EXTRA ${PROJECT_BINARY_DIR}/debian/triggers)
set(CPACK_COMPONENT_LIBRARY_DESCRIPTION
"lossless compression for sensor time series (shared libraries)
libqres compresses samples in memory, in packets and in streams. libqres-files
reads and writes compressed tables. Their output is identical on every CPU.")

set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libqres-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "libqres${soversion} (= ${PROJECT_VERSION}-1), zlib1g-dev")
set(CPACK_COMPONENT_DEVELOPMENT_DESCRIPTION
"lossless compression for sensor time series (development files)
C headers, static libraries, and the pkg-config and CMake files for libqres and
libqres-files.")

set(CPACK_DEBIAN_QRES_PACKAGE_NAME qres)
set(CPACK_DEBIAN_QRES_PACKAGE_SECTION utils)
# These are loaded by name, so dpkg-shlibdeps does not see them.
list(JOIN lazy_packages ", " CPACK_DEBIAN_QRES_PACKAGE_DEPENDS)
set(CPACK_COMPONENT_QRES_DESCRIPTION
"lossless compressor for sensor time series
Compresses CSV, JSON Lines, NumPy arrays and raw samples, reads selected columns
and time ranges, detects faulty sensors, and queries the qresd recorder.
Includes qres-sim, a simulator for federated learning in sensor swarms.")

set(CPACK_DEBIAN_QRESD_PACKAGE_NAME qresd)
set(CPACK_DEBIAN_QRESD_PACKAGE_SECTION utils)
# dpkg-shlibdeps does not see the libraries that are loaded on demand. Only
# forwarding, notifications and HTTPS need libcurl and OpenSSL.
set(CPACK_DEBIAN_QRESD_PACKAGE_DEPENDS "libmosquitto1 (>= 2.0)")
set(CPACK_DEBIAN_QRESD_PACKAGE_RECOMMENDS
    "qres, tzdata, libcurl4, ca-certificates, libssl3")
set(CPACK_DEBIAN_QRESD_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_QRESD_PACKAGE_CONTROL_EXTRA
    ${PROJECT_SOURCE_DIR}/packaging/debian/conffiles
    ${PROJECT_SOURCE_DIR}/packaging/debian/postinst
    ${PROJECT_SOURCE_DIR}/packaging/debian/prerm
    ${PROJECT_SOURCE_DIR}/packaging/debian/postrm)
set(CPACK_COMPONENT_QRESD_DESCRIPTION
"recorder daemon for sensor time series
Records rows from standard input, files, serial ports, UDP, HTTP and MQTT into
compressed files that survive crashes and power loss. Detects drifting, stuck
and offline sensors, and serves an HTTP API and Prometheus metrics.")

include(CPack)

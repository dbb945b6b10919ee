# cmake/libraries.cmake: finds the libraries, or names all missing packages.

set(missing_packages)

# qres_require(NAME package header [library...])
#
# Sets NAME_INCLUDE_DIR, and NAME_LIBRARY for the first library. NAME_LIBRARIES
# has all of them. `package` is the name in Debian.
function(qres_require name package header)
  find_path(${name}_INCLUDE_DIR ${header})
  mark_as_advanced(${name}_INCLUDE_DIR)
  set(is_found "${${name}_INCLUDE_DIR}")
  set(libraries)
  set(variable ${name}_LIBRARY)
  foreach(library ${ARGN})
    if(libraries)
      set(variable ${name}_${library}_LIBRARY)
    endif()
    find_library(${variable} ${library})
    mark_as_advanced(${variable})
    if(NOT ${variable})
      set(is_found OFF)
      break()
    endif()
    list(APPEND libraries "${${variable}}")
  endforeach()
  set(${name}_LIBRARIES "${libraries}" PARENT_SCOPE)
  if(NOT is_found)
    set(missing_packages ${missing_packages} ${package} PARENT_SCOPE)
  endif()
endfunction()

if(WIN32)
  qres_require(ZLIB libz-mingw-w64-dev zlib.h z)
else()
  qres_require(ZLIB zlib1g-dev zlib.h z)
endif()

# A project that links only the core must not need a library.
set(core_only OFF)
if(missing_packages AND NOT QRES_PROGRAMS)
  message(NOTICE "QRES: zlib not found, so there are qres::qres and "
                 "qres::shared, but no qres::files; for that, install "
                 "${missing_packages}")
  set(core_only ON)
  return()
endif()

if(full_build)
  qres_require(UV libuv1-dev uv.h uv)
  qres_require(SODIUM libsodium-dev sodium.h sodium)
  qres_require(PCRE2 libpcre2-dev pcre2.h pcre2-8)

  # The HTTP server prefers llhttp to its predecessor. Debian 12 lacks llhttp.
  find_path(LLHTTP_INCLUDE_DIR llhttp.h)
  find_library(LLHTTP_LIBRARY llhttp)
  mark_as_advanced(LLHTTP_INCLUDE_DIR LLHTTP_LIBRARY)
  if(LLHTTP_INCLUDE_DIR AND LLHTTP_LIBRARY)
    set(http_parser LLHTTP)
  else()
    set(http_parser HTTP_PARSER)
    qres_require(HTTP_PARSER libhttp-parser-dev http_parser.h http_parser)
  endif()
  qres_require(WSLAY libwslay-dev wslay/wslay.h wslay)
  qres_require(LIBMD libmd-dev sha1.h md)

  # The recorder loads these three on demand, because they would double its
  # memory. The headers are those of libmosquitto 2 and OpenSSL 3.
  qres_require(MOSQUITTO libmosquitto-dev mqtt_protocol.h)
  qres_require(CURL libcurl4-openssl-dev curl/curl.h)
  qres_require(SSL libssl-dev openssl/core.h)

  # The compressors of qres-peers.
  qres_require(ZSTD libzstd-dev zstd.h zstd)
  qres_require(XZ liblzma-dev lzma.h lzma)
  qres_require(LZ4 liblz4-dev lz4.h lz4)
  qres_require(BROTLI libbrotli-dev brotli/encode.h
               brotlienc brotlidec brotlicommon)
  qres_require(BZIP2 libbz2-dev bzlib.h bz2)

  if(NOT is_wheel)
    qres_require(INIH libinih-dev ini.h inih)
  endif()
endif()

if(missing_packages)
  list(JOIN missing_packages " " packages)
  set(alternative)
  if(full_build)
    set(option -DQRES_FILE_TOOLS_ONLY=ON)
    if(is_wheel)
      set(option -Ccmake.define.QRES_FILE_TOOLS_ONLY=ON)
    endif()
    string(CONCAT alternative "Or build only the file tools, which require "
      "zlib and omit the recorder and swarms, with the option\n  ${option}\n")
  endif()
  message(FATAL_ERROR "QRES requires libraries that were not found. Install "
    "these Debian packages, or their equivalents on your system:\n"
    "  sudo apt-get install ${packages}\n${alternative}")
endif()

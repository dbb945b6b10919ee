# cmake/hosted.cmake: the modules of host/.

set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)

# Keys and signatures of real nodes; simulated ones do without.
find_path(SODIUM_INCLUDE_DIR sodium.h)
find_library(SODIUM_LIBRARY sodium)
mark_as_advanced(SODIUM_INCLUDE_DIR SODIUM_LIBRARY)
if(SODIUM_INCLUDE_DIR AND SODIUM_LIBRARY)
  set(sodium ON)
else()
  set(sodium OFF)
  message(STATUS "libsodium not found: no keys for real nodes")
endif()

# The loop of the recorder and of links.
find_path(UV_INCLUDE_DIR uv.h)
find_library(UV_LIBRARY uv)
mark_as_advanced(UV_INCLUDE_DIR UV_LIBRARY)

# Gzip files and request bodies.
find_path(ZLIB_INCLUDE_DIR zlib.h)
find_library(ZLIB_LIBRARY z)
mark_as_advanced(ZLIB_INCLUDE_DIR ZLIB_LIBRARY)

# The recorder's HTTP server. It prefers llhttp to its predecessor http-parser.
find_path(LLHTTP_INCLUDE_DIR llhttp.h)
find_library(LLHTTP_LIBRARY llhttp)
mark_as_advanced(LLHTTP_INCLUDE_DIR LLHTTP_LIBRARY)
if(LLHTTP_INCLUDE_DIR AND LLHTTP_LIBRARY)
  set(http_parser LLHTTP)
else()
  set(http_parser HTTP_PARSER)
  find_path(HTTP_PARSER_INCLUDE_DIR http_parser.h)
  find_library(HTTP_PARSER_LIBRARY http_parser)
endif()
find_path(WSLAY_INCLUDE_DIR wslay/wslay.h)
find_library(WSLAY_LIBRARY wslay)
find_path(LIBMD_INCLUDE_DIR sha1.h)
find_library(LIBMD_LIBRARY md)
set(http_server ON)
set(http_includes)
set(http_libraries)
foreach(name ${http_parser} WSLAY LIBMD ZLIB UV)
  mark_as_advanced(${name}_INCLUDE_DIR ${name}_LIBRARY)
  list(APPEND http_includes ${${name}_INCLUDE_DIR})
  list(APPEND http_libraries ${${name}_LIBRARY})
  if(NOT (${name}_INCLUDE_DIR AND ${name}_LIBRARY))
    set(http_server OFF)
    message(STATUS "${name} not found: qresd has no HTTP server")
  endif()
endforeach()

# The MQTT client loads its library at run time and needs only the headers.
find_path(MOSQUITTO_INCLUDE_DIR mosquitto.h)
mark_as_advanced(MOSQUITTO_INCLUDE_DIR)
if(MOSQUITTO_INCLUDE_DIR AND EXISTS ${MOSQUITTO_INCLUDE_DIR}/mqtt_protocol.h
   AND UV_INCLUDE_DIR AND UV_LIBRARY)
  set(mosquitto ON)
else()
  set(mosquitto OFF)
  message(STATUS "libmosquitto 2 not found: qresd has no MQTT support")
endif()

# So do forwarding over HTTP and notifications.
find_path(CURL_INCLUDE_DIR curl/curl.h)
mark_as_advanced(CURL_INCLUDE_DIR)
if(CURL_INCLUDE_DIR AND ZLIB_INCLUDE_DIR AND ZLIB_LIBRARY)
  set(curl ON)
else()
  set(curl OFF)
  message(STATUS "libcurl or zlib not found: qresd cannot forward over HTTP, "
                 "or notify by webhook, ntfy or e-mail")
endif()

# So does HTTPS. Only OpenSSL 3 has this header.
find_path(SSL_INCLUDE_DIR openssl/core.h)
mark_as_advanced(SSL_INCLUDE_DIR)
if(SSL_INCLUDE_DIR AND http_server)
  set(openssl ON)
else()
  set(openssl OFF)
  message(STATUS "OpenSSL 3 or the HTTP server not found: qresd has no HTTPS")
endif()

# Each line of tools/host_layers.txt is a module: its directory below host/ and
# the modules that it uses, by the last part of their paths. host/file/read/*.c
# becomes the static library qres_host_read. host_closure_read lists that module
# and all that it uses, directly or not. Only the layer check distinguishes the
# parts of a module.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
             tools/host_layers.txt)
file(READ tools/host_layers.txt host_layers)
string(REGEX REPLACE "#[^\n]*|\n +[^:]+:|\\.[a-z]+" "" host_layers
       "${host_layers}")
string(REGEX MATCHALL "[^\n]+" host_layers "${host_layers}")
set(host_libraries)     # without the recorder
set(recorder_libraries)

# Sources that require an optional library.
set(omitted "^$")
if(NOT sodium)
  string(APPEND omitted "|^(node_keys|ristretto|public_sum|blurring|fleet_host"
                        "|sodium_crypto|masked_[a-z]+|link_config)$")
endif()
if(NOT mosquitto)
  string(APPEND omitted "|^mqtt_(library|dial|outbox|packets)$"
                        "|^forward_mqtt$")
endif()
if(NOT curl)
  string(APPEND omitted "|^(curl_client|forward_http|remote_sender)$")
endif()
if(NOT (UV_INCLUDE_DIR AND UV_LIBRARY))
  string(APPEND omitted "|^(child_process|link_udp)$")
endif()
if(NOT http_server)
  string(APPEND omitted "|^http_(admission|answers|body|connection|events)$"
                        "|^http_(files|requests|server|syntax|tls)$"
                        "|^web_[a-z]+$")
endif()

# In the other modules, optimising takes longer than it saves the tests.
set(hot_modules collections io number csv shape codec batch read row series
    engine influxql uplink telemetry crypto proof privacy time training)

foreach(line ${host_layers})
  string(REGEX MATCH "^([a-z/]+): *(.*)$" line "${line}")
  set(path ${CMAKE_MATCH_1})
  string(REGEX MATCHALL "[a-z]+" uses "${CMAKE_MATCH_2}")
  get_filename_component(module ${path} NAME)
  set(host_directory_${module} ${PROJECT_SOURCE_DIR}/host/${path})
  set(host_closure_${module} ${module})
  foreach(used ${uses})
    list(APPEND host_closure_${module} ${host_closure_${used}})
  endforeach()
  list(REMOVE_DUPLICATES host_closure_${module})

  if(module MATCHES "^(fleet|masking|member|proof)$" AND NOT sodium)
    continue()
  endif()
  if(path MATCHES "^recorder" AND
     NOT (QRES_PROGRAMS AND UV_INCLUDE_DIR AND UV_LIBRARY))
    continue()
  endif()

  file(GLOB sources RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS
       host/${path}/*.c)
  qres_select_sources(sources)
  if(NOT sources)
    continue()
  endif()

  set(target qres_host_${module})
  add_library(${target} STATIC)
  foreach(source ${sources})
    get_filename_component(name ${source} NAME_WE)
    if(NOT name MATCHES "${omitted}")
      target_sources(${target} PRIVATE ${source})
    endif()
  endforeach()
  foreach(used ${host_closure_${module}})
    if(TARGET qres_host_${used} AND NOT used STREQUAL module)
      target_link_libraries(${target} PUBLIC qres_host_${used})
    endif()
  endforeach()
  target_include_directories(${target} PUBLIC host/${path})
  target_compile_definitions(${target} PRIVATE
    _POSIX_C_SOURCE=200809L _FILE_OFFSET_BITS=64
    $<$<BOOL:${QRES_CHECKED}>:QRES_CHECKED>)
  target_link_libraries(${target} PUBLIC libqres m Threads::Threads
    PRIVATE qres_flags)

  if(NOT module IN_LIST hot_modules)
    target_compile_options(${target} PRIVATE ${QRES_COLD_FLAGS})
  endif()
  if(path MATCHES "^recorder")
    target_include_directories(${target} SYSTEM PUBLIC ${UV_INCLUDE_DIR})
    target_link_libraries(${target} PUBLIC ${UV_LIBRARY})
    list(PREPEND recorder_libraries ${target})
  else()
    list(PREPEND host_libraries ${target})
  endif()
endforeach()

# Input that gzip packed.
if(ZLIB_INCLUDE_DIR AND ZLIB_LIBRARY)
  target_compile_definitions(qres_host_io PRIVATE QRES_HAVE_ZLIB=1)
  target_include_directories(qres_host_io SYSTEM PRIVATE ${ZLIB_INCLUDE_DIR})
  target_link_libraries(qres_host_io PUBLIC ${ZLIB_LIBRARY})
  if(TARGET qres_host_member)
    target_compile_definitions(qres_host_member PRIVATE QRES_HAVE_ZLIB=1)
    target_include_directories(qres_host_member SYSTEM PRIVATE
      ${ZLIB_INCLUDE_DIR})
  endif()
  set(zlib ${ZLIB_LIBRARY})
  set(zlib_flag -lz)
else()
  set(zlib)
  message(STATUS "zlib not found: gzip files are refused")
endif()

if(WIN32) # it has none of the modules below
  return()
endif()

if(UV_INCLUDE_DIR AND UV_LIBRARY)
  target_include_directories(qres_host_os SYSTEM PUBLIC ${UV_INCLUDE_DIR})
  target_link_libraries(qres_host_os PUBLIC ${UV_LIBRARY})
endif()

if(TARGET qres_host_monitor)
  target_link_libraries(qres_host_monitor PUBLIC ${CMAKE_DL_LIBS})
endif()

# The script that `qres uplink formatter` prints.
include(${CMAKE_CURRENT_LIST_DIR}/embed_file.cmake)
qres_embed_file(qres_host_uplink uplink_formatter_script
                host/radio/uplink/uplink_formatter.js)

if(sodium)
  target_compile_definitions(qres_host_crypto PUBLIC QRES_HAVE_SODIUM=1)
  foreach(room crypto fleet masking member)
    target_include_directories(qres_host_${room} SYSTEM
      PRIVATE ${SODIUM_INCLUDE_DIR})
    target_link_libraries(qres_host_${room} PUBLIC ${SODIUM_LIBRARY})
  endforeach()
  if(UV_INCLUDE_DIR AND UV_LIBRARY)
    target_compile_definitions(qres_host_fleet PUBLIC QRES_HAVE_UV=1)
    target_include_directories(qres_host_fleet SYSTEM PUBLIC ${UV_INCLUDE_DIR})
    target_link_libraries(qres_host_fleet PUBLIC ${UV_LIBRARY})
  endif()
endif()

if(http_server)
  target_compile_definitions(qres_host_http PUBLIC QRES_HAVE_HTTP=1
    PRIVATE QRES_HAVE_${http_parser}=1)
  target_include_directories(qres_host_http SYSTEM PRIVATE ${http_includes})
  target_link_libraries(qres_host_http PUBLIC ${http_libraries})
endif()

if(openssl)
  target_compile_definitions(qres_host_http PRIVATE QRES_HAVE_OPENSSL=1)
  target_include_directories(qres_host_http SYSTEM PRIVATE ${SSL_INCLUDE_DIR})
  target_link_libraries(qres_host_http PUBLIC ${CMAKE_DL_LIBS})
endif()

if(mosquitto)
  foreach(module mqtt forward)
    target_compile_definitions(qres_host_${module} PRIVATE
      QRES_HAVE_MOSQUITTO=1)
    target_include_directories(qres_host_${module} SYSTEM PRIVATE
      ${MOSQUITTO_INCLUDE_DIR} ${UV_INCLUDE_DIR})
  endforeach()
  target_link_libraries(qres_host_mqtt PUBLIC ${CMAKE_DL_LIBS} ${UV_LIBRARY})
endif()

# Regular expressions in InfluxQL.
find_path(PCRE2_INCLUDE_DIR pcre2.h)
find_library(PCRE2_LIBRARY pcre2-8)
mark_as_advanced(PCRE2_INCLUDE_DIR PCRE2_LIBRARY)
if(PCRE2_INCLUDE_DIR AND PCRE2_LIBRARY)
  set(pcre2 ON)
  target_compile_definitions(qres_host_influxql PRIVATE QRES_HAVE_PCRE2=1)
  target_include_directories(qres_host_influxql SYSTEM PRIVATE
    ${PCRE2_INCLUDE_DIR})
  target_link_libraries(qres_host_influxql PUBLIC ${PCRE2_LIBRARY})
else()
  set(pcre2 OFF)
  message(STATUS "PCRE2 not found: InfluxQL has no regular expressions")
endif()

if(curl)
  target_compile_definitions(qres_host_forward PRIVATE QRES_HAVE_CURL=1)
  target_include_directories(qres_host_forward SYSTEM PRIVATE
    ${ZLIB_INCLUDE_DIR})
  target_include_directories(qres_host_client SYSTEM PUBLIC ${CURL_INCLUDE_DIR})
  target_link_libraries(qres_host_client PUBLIC ${CMAKE_DL_LIBS})
  if(TARGET qres_host_notify)
    target_compile_definitions(qres_host_config PRIVATE QRES_HAVE_CURL=1)
    target_compile_definitions(qres_host_notify PUBLIC QRES_HAVE_CURL=1)
  endif()
endif()

# cmake/hosted.cmake: the modules of host/.

set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)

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

# In the other modules, optimising takes longer than it saves the tests.
set(hot_modules collections io number csv shape codec batch read row series
    engine influxql uplink telemetry crypto proof privacy time training exact)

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

  file(GLOB sources RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS
       host/${path}/*.c)
  qres_select_sources(sources)
  if(NOT sources)
    continue()
  endif()

  set(target qres_host_${module})
  add_library(${target} STATIC ${sources})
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

# qres_link(module PUBLIC|PRIVATE NAME...): the module uses these libraries of
# libraries.cmake. With PUBLIC, its own headers include theirs.
function(qres_link module scope)
  foreach(name ${ARGN})
    target_include_directories(qres_host_${module} SYSTEM ${scope}
                               "${${name}_INCLUDE_DIR}")
    if(${name}_LIBRARY)
      target_link_libraries(qres_host_${module} PUBLIC "${${name}_LIBRARY}")
    else() # it is loaded on demand
      target_link_libraries(qres_host_${module} PUBLIC ${CMAKE_DL_LIBS})
    endif()
  endforeach()
endfunction()

qres_link(io PRIVATE ZLIB)

if(WIN32) # it has none of the modules below
  return()
endif()

# The script that `qres uplink formatter` prints.
include("${CMAKE_CURRENT_LIST_DIR}/embed_file.cmake")
qres_embed_file(qres_host_uplink uplink_formatter_script
                host/radio/uplink/uplink_formatter.js)

if(NOT full_build)
  target_compile_definitions(qres_host_influxql PRIVATE QRES_FILE_TOOLS_ONLY)
  return()
endif()

qres_link(os PUBLIC UV)
qres_link(http PRIVATE ${http_parser} WSLAY LIBMD ZLIB SSL)
qres_link(mqtt PRIVATE MOSQUITTO)
qres_link(client PUBLIC CURL)
qres_link(forward PRIVATE MOSQUITTO ZLIB)
qres_link(influxql PRIVATE PCRE2)
qres_link(member PRIVATE ZLIB)
foreach(module crypto fleet masking member exact tokens)
  qres_link(${module} PRIVATE SODIUM)
endforeach()
target_link_libraries(qres_host_monitor PUBLIC ${CMAKE_DL_LIBS})
if(http_parser STREQUAL LLHTTP)
  target_compile_definitions(qres_host_http PRIVATE QRES_HAVE_LLHTTP=1)
endif()

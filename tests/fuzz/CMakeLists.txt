# CMakeLists.txt: fuzz targets; their corpora are replayed with sanitizers.
#
# fuzz_<name>.c is a target and corpus/<name>/ its corpus. Without libFuzzer
# it is replayed only; with QRES_FUZZ, `check --soak` also runs each target
# QRES_FUZZ_SECONDS long (600) under its own label.
if(NOT hosted OR CMAKE_CROSSCOMPILING)
  return()
endif()

# Those that read what only host knows; the others need core alone.
set(of_host census csv estimate events http lines link masking model_request
            npy proof response restore rewrite settings shape table typed)
list(APPEND of_host certificates)
list(APPEND of_host alerts backup_list message notifications rules template)
list(APPEND of_host continuous dashboard inheritance pins)
list(APPEND of_host layout patterns)
list(APPEND of_host series)
list(APPEND of_host shared_log tombstones damage)
list(APPEND of_host influxql line_protocol remote_write)
list(APPEND of_host device_message encoding time_zone)
list(APPEND of_host uplink_message uplink_receiver)
list(APPEND of_host uplink_journal)
list(APPEND of_host query_clock dates)
list(APPEND of_host mqtt forward)
list(APPEND of_host predictive)
list(APPEND of_host alive learner witness)
list(APPEND of_host databases)
list(APPEND of_host model_history npz)
list(APPEND of_host names roster scan spans transfers difference)

# link_target(program library)
function(link_target program library)
  target_include_directories(${program} PRIVATE
    ${PROJECT_SOURCE_DIR}/tests/unit ${PROJECT_SOURCE_DIR}/tests/support)
  target_compile_definitions(${program} PRIVATE _POSIX_C_SOURCE=200809L
    QRES_CHECKED)
  target_link_libraries(${program} PRIVATE ${library} qres_flags)
  target_link_options(${program} PRIVATE ${test_link_options})
  if(program MATCHES "^fuzz_http")
    target_include_directories(${program} SYSTEM PRIVATE ${UV_INCLUDE_DIR})
  elseif(program MATCHES "^fuzz_link")
    target_include_directories(${program} PRIVATE
      ${PROJECT_SOURCE_DIR}/core/link)
  elseif(program MATCHES "^fuzz_(influxql|spans)")
    target_compile_definitions(${program} PRIVATE
      FUZZ_STATE="${PROJECT_SOURCE_DIR}/tests/golden/1.2/recorder")
  endif()
endfunction()

file(GLOB targets CONFIGURE_DEPENDS fuzz_*.c)
add_library(replay OBJECT replay.c)
link_target(replay libqres)
foreach(source ${targets})
  get_filename_component(target ${source} NAME_WE)
  string(REGEX REPLACE "^fuzz_" "" name ${target})
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set(labels fuzz core)
  set(library libqres)
  if(name IN_LIST of_host)
    set(labels fuzz)
    set(library ${host_libraries})
    if(name STREQUAL settings)
      set(library qres_host_source)
    elseif(name MATCHES "^(message|notifications|template)$")
      set(library qres_host_notify)
    elseif(name STREQUAL alerts)
      set(library qres_host_alerts)
    elseif(name STREQUAL rules)
      set(library qres_host_rules)
    elseif(name MATCHES "^(inheritance|learner|names|witness)$")
      set(library qres_host_monitor)
    elseif(name MATCHES "^(alive|model_request|spans)$")
      set(library qres_host_daemon)
    endif()
  endif()

  add_executable(${target}_replay ${source} $<TARGET_OBJECTS:replay>)
  link_target(${target}_replay "${library}")
  if(NOT QRES_SANITIZE)
    set_target_properties(${target}_replay PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
  qres_test(fuzz.${name} GROUP sanitize LABELS ${labels}
    COMMAND ${target}_replay ${corpus})

  if(QRES_FUZZ)
    add_executable(${target} ${source})
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    link_target(${target} "${library}")
    qres_test(soak.fuzz.${name} LABELS soak:fuzz-${name} TIMEOUT 90000
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_fuzz.sh
              $<TARGET_FILE:${target}> ${corpus})
  endif()
endforeach()

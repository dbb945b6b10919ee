# CMakeLists.txt: the recorder as its users meet it: processes, files, kills.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET qresd OR CMAKE_CROSSCOMPILING)
  return()
endif()
qres_test(daemon.recorder LABELS cli
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_recorder.py
          ${PROJECT_BINARY_DIR})
qres_test(long.recorder LABELS long:recorder TIMEOUT 7200
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_recorder.py
          ${PROJECT_BINARY_DIR} 1000 loses_nothing_when_killed
          reads_each_line_once gathers_each_line_once
          keeps_all_when_power_fails codes_old_days_anew)
qres_test(daemon.configuration LABELS cli COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_configuration.py ${PROJECT_BINARY_DIR})
foreach(name sources retention hours command_line input_formats device_input)
  qres_test(daemon.${name} LABELS cli COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${PROJECT_BINARY_DIR})
endforeach()
qres_test(daemon.predictive LABELS cli COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_predictive.py ${PROJECT_BINARY_DIR})
if(NOT http_server)
  set_property(TEST daemon.predictive APPEND PROPERTY ENVIRONMENT QRES_NO_HTTP=1)
endif()
if(NOT QRES_SANITIZE) # as for the other firmware examples
  qres_test(daemon.predictive_firmware LABELS cli slow COMMAND
    ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_predictive_firmware.py
    ${PROJECT_BINARY_DIR})
  set_tests_properties(daemon.predictive_firmware PROPERTIES
    RESOURCE_LOCK board_library)
endif()
qres_test(daemon.shared_log LABELS cli COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_shared_log.py ${PROJECT_BINARY_DIR})
qres_test(daemon.durability LABELS cli COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_durability.py ${PROJECT_BINARY_DIR} 12)
qres_test(long.durability LABELS long:durability TIMEOUT 7200
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_durability.py
          ${PROJECT_BINARY_DIR} 1)
qres_test(daemon.uplinks LABELS cli COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_uplinks.py ${PROJECT_BINARY_DIR})
qres_test(daemon.uplink_journal LABELS cli COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/test_uplink_journal.py ${PROJECT_BINARY_DIR} 6)
qres_test(long.uplink_journal LABELS long:uplink-journal TIMEOUT 7200
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_uplink_journal.py
          ${PROJECT_BINARY_DIR} 200)
if(mosquitto)
  foreach(name mqtt mqtt_delivery)
    qres_test(daemon.${name} LABELS cli COMMAND ${Python3_EXECUTABLE}
      ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${PROJECT_BINARY_DIR})
  endforeach()
  set(acceptance ${Python3_EXECUTABLE}
      ${CMAKE_CURRENT_SOURCE_DIR}/test_uplink_acceptance.py ${PROJECT_BINARY_DIR})
  qres_test(daemon.uplink_acceptance LABELS cli COMMAND ${acceptance} 2)
  qres_test(long.uplink.acceptance LABELS long:uplink TIMEOUT 7200
    COMMAND ${acceptance} 60)
  qres_test(long.mqtt LABELS long:mqtt TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/test_mqtt_delivery.py
            ${PROJECT_BINARY_DIR} 1000 kills_lose_and_duplicate_nothing
            keeps_alive_between_rare_syncs
            small_mqtt_5_window_does_not_limit_the_rate)
endif()
if(sodium)
  # qres-sim with a merge that errs, beside qres-sim: what a replay finds.
  add_executable(qres-sim_faulty faulty_state.c $<TARGET_OBJECTS:qres-sim>)
  target_link_libraries(qres-sim_faulty PRIVATE ${host_libraries} libqres
                        qres_simulator qres_flags)
  set_target_properties(qres-sim_faulty PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  target_link_options(qres-sim_faulty PRIVATE LINKER:--wrap=qres_window_state)
  qres_test(daemon.member LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_member.py
            ${PROJECT_BINARY_DIR})
  qres_test(daemon.privacy LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_privacy.py
            ${PROJECT_BINARY_DIR})
  # qresd that lies or vanishes in masked rounds, beside qresd.
  add_executable(qresd_faulty faulty_masks.c $<TARGET_OBJECTS:qresd>)
  target_link_libraries(qresd_faulty PRIVATE $<TARGET_PROPERTY:qresd,LINK_LIBRARIES>)
  set_target_properties(qresd_faulty PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  target_link_options(qresd_faulty PRIVATE LINKER:--wrap=mask_message_sign
                      LINKER:--wrap=mask_member_step)
  qres_test(daemon.masked LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_masked.py
            ${PROJECT_BINARY_DIR})
  add_executable(qresd_sybil sybil_weights.c $<TARGET_OBJECTS:qresd>)
  target_link_libraries(qresd_sybil PRIVATE $<TARGET_PROPERTY:qresd,LINK_LIBRARIES>)
  set_target_properties(qresd_sybil PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  target_link_options(qresd_sybil PRIVATE LINKER:--wrap=qres_slot_write
                      LINKER:--wrap=qres_judge_slot)
  qres_test(daemon.reputation LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_reputation.py
            ${PROJECT_BINARY_DIR})
  qres_test(long.sybils LABELS long:sybils TIMEOUT 900
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_reputation.py
            ${PROJECT_BINARY_DIR} long)
  qres_test(daemon.shared_noise LABELS cli
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/test_shared_noise.py
            ${PROJECT_BINARY_DIR})
  qres_test(daemon.links LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_links.py
             ${PROJECT_BINARY_DIR})
  qres_test(daemon.fleet LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_fleet.py
            ${PROJECT_BINARY_DIR})
  qres_test(daemon.neighbours LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_neighbours.py
            ${PROJECT_BINARY_DIR})
  qres_test(daemon.story LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_story.py
            ${PROJECT_BINARY_DIR})
  qres_test(long.masked LABELS long:masked TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_masked.py
            ${PROJECT_BINARY_DIR} long)
  qres_test(long.links LABELS long:links TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_links.py
            ${PROJECT_BINARY_DIR} 1000)
  if(TARGET qres-sim)
    qres_test(long.wire LABELS long:links TIMEOUT 7200
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/measure_links.py
              ${PROJECT_BINARY_DIR} 8 100)
  endif()
  qres_test(long.neighbours LABELS long:neighbours TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_neighbours.py
            ${PROJECT_BINARY_DIR} long)
  qres_test(long.member LABELS long:member TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_member.py
            ${PROJECT_BINARY_DIR} 1000)
endif()
if(sodium AND http_server)
  qres_test(daemon.learner LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_learner.py
            ${PROJECT_BINARY_DIR} ${CMAKE_C_COMPILER})
  set(traffic ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_traffic.py
      ${PROJECT_BINARY_DIR})
  qres_test(daemon.traffic LABELS cli TIMEOUT 600 COMMAND ${traffic})
  qres_test(long.traffic LABELS long:traffic TIMEOUT 7200
    COMMAND ${traffic} sweep)
  qres_test(daemon.model_api LABELS cli TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_model_api.py
            ${PROJECT_BINARY_DIR})
  qres_test(daemon.operations LABELS cli TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_operations.py
            ${PROJECT_BINARY_DIR})
  qres_test(long.operations LABELS long:member TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_operations.py
            ${PROJECT_BINARY_DIR} long)
  qres_test(long.model_api LABELS long:member TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_model_api.py
            ${PROJECT_BINARY_DIR} slow)
  qres_test(daemon.forecast LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_forecast.py
            ${PROJECT_BINARY_DIR})
  qres_test(long.forecast LABELS long:member TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_forecast.py
            ${PROJECT_BINARY_DIR} traffic)
endif()
qres_test(daemon.query_table LABELS cli
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_query_table.py
          ${PROJECT_BINARY_DIR})
if(http_server)
  qres_test(daemon.query LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_query.py
            ${PROJECT_BINARY_DIR})
  if(sodium)
    qres_test(daemon.first_estimate LABELS cli COMMAND ${Python3_EXECUTABLE}
      ${CMAKE_CURRENT_SOURCE_DIR}/test_first_estimate.py ${PROJECT_BINARY_DIR})
  endif()
  qres_test(daemon.influx LABELS cli COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_influx.py ${PROJECT_BINARY_DIR})
  if(pcre2)
    foreach(name influxql influxql_reference rollups)
      qres_test(daemon.${name} LABELS cli COMMAND ${Python3_EXECUTABLE}
        ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${PROJECT_BINARY_DIR})
    endforeach()
  endif()
  qres_test(long.influx LABELS long:influx TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_influx.py
            ${PROJECT_BINARY_DIR} 1000 kills_lose_and_duplicate_nothing)
  if(NOT QRES_SANITIZE) # daemon.influx covers the same routes
    qres_test(daemon.influx_clients LABELS cli
      COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
              ${Python3_EXECUTABLE} ${PROJECT_BINARY_DIR}/influx-clients
              tests/daemon/influx_clients.txt
              tests/daemon/test_influx_clients.py ${PROJECT_BINARY_DIR})
  endif()
  qres_test(daemon.series_storage LABELS cli COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_series_storage.py ${PROJECT_BINARY_DIR})
  qres_test(daemon.compaction_transforms LABELS cli
    COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_compaction_transforms.py
    ${PROJECT_BINARY_DIR})
  qres_test(daemon.http_clients LABELS cli COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_http_clients.py ${PROJECT_BINARY_DIR})
  qres_test(daemon.webhooks LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_webhooks.py
            ${PROJECT_BINARY_DIR})
  qres_test(daemon.web LABELS cli
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_web.py
            ${PROJECT_BINARY_DIR})
endif()
if(sodium AND http_server)
  foreach(name swarm_clients training monitor anomalies alerts)
    qres_test(daemon.${name} LABELS cli COMMAND ${Python3_EXECUTABLE}
      ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${PROJECT_BINARY_DIR})
  endforeach()
  foreach(example classifier network)
    qres_test(long.training.${example} LABELS long:training TIMEOUT 3600
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_training.py
              ${PROJECT_BINARY_DIR} ${example} 16)
  endforeach()
  qres_test(long.training.script LABELS long:training TIMEOUT 3600
    COMMAND ${CMAKE_COMMAND} -E env "PATH=${PROJECT_BINARY_DIR}:$ENV{PATH}"
            ${PROJECT_SOURCE_DIR}/examples/python/run_swarm.sh)
endif()
if(curl AND mosquitto AND http_server)
  foreach(name forward forward_databases forward_mqtt)
    qres_test(daemon.${name} LABELS cli COMMAND ${Python3_EXECUTABLE}
      ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${PROJECT_BINARY_DIR})
  endforeach()
  qres_test(long.forward.kills LABELS long:forward TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_forward.py
            ${PROJECT_BINARY_DIR} 500 kills_lose_and_duplicate_nothing)
  qres_test(long.forward.sites LABELS long:forward TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/test_forward_mqtt.py
            ${PROJECT_BINARY_DIR} twenty_gateways_survive_restarts)
endif()

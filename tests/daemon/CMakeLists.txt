# CMakeLists.txt: the recorder as its users meet it: processes, files, kills.
if(NOT Python3_FOUND OR CMAKE_CROSSCOMPILING)
  return()
endif()

# recorder_test(name GROUP group [ARGS argument...] [option of qres_test...]):
# the test daemon.NAME runs test_NAME.py on this build.
function(recorder_test name)
  cmake_parse_arguments(test "" "GROUP" "ARGS;NEEDS" ${ARGN})
  qres_test(daemon.${name} GROUP ${test_GROUP}
    NEEDS ${test_NEEDS} COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py ${PROJECT_BINARY_DIR} ${test_ARGS})
endfunction()

# recorder_tests(group name...)
function(recorder_tests group)
  foreach(name ${ARGN})
    recorder_test(${name} GROUP ${group})
  endforeach()
endfunction()

# long_recorder_test(name label script [argument...])
function(long_recorder_test name label script)
  qres_test(long.${name} LABELS long:${label}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script}
            ${PROJECT_BINARY_DIR} ${ARGN})
endfunction()

# sized_recorder_test(name label script long_size soak_size [case...]): the
# script's first argument is a number of kills or seeds, or a stride.
function(sized_recorder_test name label script long_size soak_size)
  qres_sized_test(${name} ${label} ${long_size} ${soak_size}
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script}
    ${PROJECT_BINARY_DIR} {size} ${ARGN})
endfunction()

# add_faulty_program(name program source function...): a copy of the program in
# which the source replaces these functions.
function(add_faulty_program name program source)
  add_executable(${name} ${source} $<TARGET_OBJECTS:${program}>)
  target_link_libraries(${name} PRIVATE
    $<TARGET_PROPERTY:${program},LINK_LIBRARIES>)
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  list(TRANSFORM ARGN PREPEND LINKER:--wrap= OUTPUT_VARIABLE wrapped)
  target_link_options(${name} PRIVATE ${wrapped})
endfunction()

recorder_test(recorder GROUP heavy)
recorder_tests(extended table_reading stream_dialect)
recorder_tests(main input_formats query_table)
recorder_tests(heavy sources retention size_limit wrong_clock)
recorder_tests(extended configuration hours command_line device_input predictive
  shared_log wear)
recorder_test(durability GROUP slow ARGS 12)
recorder_test(limits GROUP extended)
long_recorder_test(limits storage-model test_limits.py 1)
recorder_test(uplinks GROUP peers)
recorder_test(uplink_times GROUP main)
recorder_test(uplink_journal GROUP peers ARGS 6)
sized_recorder_test(recorder recorder test_recorder.py 100 1000
  loses_nothing_when_killed reads_each_line_once gathers_each_line_once
  keeps_all_when_power_fails codes_old_days_anew)
sized_recorder_test(durability durability test_durability.py 5 1)
sized_recorder_test(uplink_journal uplink-journal test_uplink_journal.py 40 200)
if(NOT QRES_SANITIZE) # as for the other firmware examples
  recorder_test(predictive_firmware GROUP firmware)
  set_tests_properties(daemon.predictive_firmware PROPERTIES
    RESOURCE_LOCK board_library)
endif()

recorder_tests(peers mqtt mqtt_delivery mqtt_limits)
long_recorder_test(mqtt_limits mqtt test_mqtt_limits.py 1)
recorder_tests(peers notification_queue rules)
recorder_test(uplink_acceptance GROUP firmware ARGS 2)
sized_recorder_test(uplink.acceptance uplink test_uplink_acceptance.py 8 60)
sized_recorder_test(mqtt mqtt test_mqtt_delivery.py 100 1000
  kills_lose_and_duplicate_nothing keeps_alive_between_rare_syncs
  small_mqtt_5_window_does_not_limit_the_rate)

# A merge that errs, for a replay to find.
add_faulty_program(qres-sim_faulty qres-sim faulty_state.c qres_window_state)
# A member that cheats or vanishes during secure aggregation.
add_faulty_program(qresd_faulty qresd faulty_masks.c mask_message_sign
  mask_member_step mask_seat_open mask_aggregator_step mask_post_send)
add_faulty_program(qresd_sybil qresd sybil_weights.c qres_slot_write
  qres_judge_slot)
recorder_test(member GROUP heavy NEEDS qres-sim_faulty)
recorder_test(masked GROUP extended NEEDS qresd_faulty)
recorder_test(shared_noise GROUP extended NEEDS qresd_faulty)
recorder_test(reputation GROUP extended NEEDS qresd_sybil)
recorder_test(story GROUP extended)
recorder_tests(extended privacy committee_privacy links fleet neighbours)
long_recorder_test(sybils sybils test_reputation.py long)
long_recorder_test(masked masked test_masked.py long)
sized_recorder_test(links links test_links.py 100 1000)
qres_test(bench.wire LABELS bench:links COMMAND ${Python3_EXECUTABLE}
  tests/daemon/measure_links.py ${PROJECT_BINARY_DIR} 8 100)
long_recorder_test(neighbours neighbours test_neighbours.py long)
sized_recorder_test(member member test_member.py 100 1000)

recorder_tests(main query series_storage web orphans)
recorder_tests(extended compaction_transforms webhooks http_readers access spans)
recorder_tests(extended rights tokens)
recorder_tests(peers influx http_clients)
if(CMAKE_GENERATOR STREQUAL Ninja AND NOT slow_build AND NOT QRES_JOIN_SOURCES)
  recorder_test(llhttp GROUP peers)
endif()
sized_recorder_test(influx influx test_influx.py 100 1000
  kills_lose_and_duplicate_nothing)
recorder_tests(extended merge locks)
long_recorder_test(merge durability test_merge.py 1)
recorder_test(archive GROUP extended)
long_recorder_test(archive durability test_archive.py 1)
recorder_tests(extended check whole_queries)
long_recorder_test(check durability test_check.py 1
  interrupted_repair_destroys_and_hides_nothing crashes_are_no_loss)
recorder_test(state_files GROUP extended)
long_recorder_test(state_files durability test_state_files.py 1
  interrupted_removals_are_no_loss)
recorder_test(backup GROUP extended ARGS 9)
long_recorder_test(backup backup test_backup.py 1)
recorder_test(into GROUP heavy)
recorder_test(site_api GROUP heavy)
recorder_test(into_reference GROUP peers)
long_recorder_test(into durability test_into.py 1000)
recorder_test(storage_model GROUP extended ARGS 1)
sized_recorder_test(storage_model storage-model test_storage_model.py 10 200)
recorder_test(influxql GROUP heavy)
recorder_test(influxql_databases GROUP main)
recorder_test(rollups GROUP extended)
recorder_test(equal_times GROUP extended)
recorder_test(delete GROUP peers)
recorder_tests(extended full_disk repeated_rows restore_rows)
long_recorder_test(delete durability test_delete.py 1 faults_in_series
  faults_in_day_files rollups_follow_also_after_expiry)
recorder_tests(extended databases ignored_case)
long_recorder_test(databases durability test_databases.py 1
  statements_survive_faults first_writes_survive_faults)
recorder_tests(peers migration remote_write token_clients)
long_recorder_test(import influx test_migration.py
  large_import_loses_and_refuses_nothing)
long_recorder_test(export influx test_migration.py real_exports_are_imported)
recorder_test(influxql_reference GROUP peers)
if(NOT QRES_SANITIZE) # daemon.influx covers the same routes
  qres_test(daemon.influx_clients GROUP peers
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
            ${Python_EXECUTABLE} ${PROJECT_BINARY_DIR}/influx-clients
            tests/daemon/influx_clients.txt
            tests/daemon/test_influx_clients.py ${PROJECT_BINARY_DIR})
endif()

recorder_tests(main anomalies rule_evaluator rule_schedules rule_timing training)
recorder_tests(main recoveries planned_silences)
recorder_tests(heavy anomaly_peers incidents)
recorder_tests(extended behaviour quiet_house uplink_bounds)
recorder_tests(slow entities uplink_fleet uplink_pieces uplink_silence witness)
recorder_tests(extended alerts display_names first_estimate forecast model_api monitor silence
  array_roles operations python_models swarm_clients traffic)
recorder_tests(extended model_extended model_history model_submissions)
recorder_tests(extended exact_files)
recorder_test(model_files GROUP extended)
recorder_test(swarm_accuracy GROUP extended)
long_recorder_test(swarm_accuracy training test_swarm_accuracy.py long)
recorder_test(learner GROUP extended ARGS ${CMAKE_C_COMPILER})
recorder_tests(extended committee committee_acceptance)
long_recorder_test(committee training test_committee.py slow)
long_recorder_test(committee_acceptance training test_committee_acceptance.py 32)
long_recorder_test(traffic traffic test_traffic.py sweep)
recorder_test(transition_clients GROUP extended NEEDS qresd_faulty)
recorder_test(masked_training GROUP extended)
recorder_test(transition_proofs GROUP extended NEEDS qresd_faulty)
if(NOT QRES_SANITIZE) # daemon.masked_training covers the same code
  recorder_test(private_training GROUP slow
    ARGS weather 32 8 --bound 0.04)
  qres_test(daemon.transition_proofs.loss LABELS long:proof-loss
    COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/test_transition_proofs.py ${PROJECT_BINARY_DIR} loss)
endif()
recorder_test(private_sums GROUP extended)
long_recorder_test(private_sums traffic test_private_sums.py
  month lossy_month slow_month)
long_recorder_test(private_training.512 training test_private_training.py
  weather 512 2)
# Skipped without the dataset corpus/hapt.
qres_test(bench.private_activity LABELS bench:federated TIMEOUT 21600
  COMMAND ${Python3_EXECUTABLE} tests/daemon/test_private_training.py
          ${PROJECT_BINARY_DIR} activity 32 16)
long_recorder_test(traffic.committees traffic test_traffic.py committees)
recorder_tests(extended committee_stalls committee_seats swarm_create contacts)
recorder_tests(extended left_out group_alerts)
recorder_test(alert_history GROUP extended)
long_recorder_test(group_alerts training test_group_alerts.py long)
recorder_test(masked_groups GROUP masks)
recorder_test(exact_faults GROUP extended)
qres_test(daemon.exact_faults.million GROUP masks
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_exact_faults.py
          ${PROJECT_BINARY_DIR} million)
long_recorder_test(masked_groups training test_masked_groups.py long)
long_recorder_test(unattended training test_unattended.py)
long_recorder_test(swarm_create traffic test_swarm_create.py long)
recorder_test(firmware_member GROUP firmware
  NEEDS firmware_member device_crypto)
long_recorder_test(firmware_member firmware test_firmware_member.py long)
add_executable(udp_member udp_member.c)
target_compile_definitions(udp_member PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(udp_member PRIVATE qres_host_fleet qres_flags)
set_target_properties(udp_member PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
recorder_test(udp_member GROUP extended NEEDS udp_member)
long_recorder_test(operations member test_operations.py long)
long_recorder_test(model_api member test_model_api.py slow)
long_recorder_test(forecast member test_forecast.py traffic)
foreach(example classifier shards network)
  long_recorder_test(training.${example} training test_training.py ${example} 16)
endforeach()
long_recorder_test(training.pytorch training test_pytorch.py)
qres_test(long.training.jax LABELS long:training
  COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
          ${Python_EXECUTABLE} ${PROJECT_BINARY_DIR}/jax
          tests/daemon/jax_packages.txt
          tests/daemon/test_jax.py ${PROJECT_BINARY_DIR})
recorder_tests(extended exact_models exact_steps python_steps)
long_recorder_test(training_guide training test_training_guide.py
  pytorch_network_learns)
recorder_tests(extended training_guide)
recorder_tests(extended example_script flower_training swarm_run swarm_steps
               training_notices masked_scripts)
if(NOT QRES_SANITIZE) # daemon.flower_training covers the same code
  qres_test(daemon.flower_training.flwr GROUP peers
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
            ${Python_EXECUTABLE} ${PROJECT_BINARY_DIR}/flower
            tests/daemon/flower_packages.txt
            tests/daemon/test_flower_training.py ${PROJECT_BINARY_DIR})
  qres_test(daemon.flower_training.app GROUP peers
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
            ${Python_EXECUTABLE} ${PROJECT_BINARY_DIR}/flower
            tests/daemon/flower_packages.txt
            tests/daemon/test_flower_app.py ${PROJECT_BINARY_DIR})
  qres_test(long.training.flower_masks LABELS long:training
    COMMAND ${PROJECT_SOURCE_DIR}/tests/support/in_venv.sh
            ${Python_EXECUTABLE} ${PROJECT_BINARY_DIR}/flower
            tests/daemon/flower_packages.txt
            tests/daemon/test_flower_app.py ${PROJECT_BINARY_DIR}
            masked_app_samples_whole_groups
            secure_aggregation_of_flower_is_refused)
  set_property(TEST daemon.flower_training.flwr daemon.flower_training.app
                    long.training.flower_masks
               APPEND PROPERTY RESOURCE_LOCK flower_environment)
endif()

recorder_tests(peers https)

recorder_test(alert_model GROUP extended)
recorder_test(failing_targets GROUP extended)
recorder_tests(extended dashboard_settings heartbeat routing rule_selection)
recorder_tests(extended silence_targets)
sized_recorder_test(alert_model recorder test_alert_model.py 200 2000)

recorder_test(forward GROUP extended)
recorder_tests(peers late_rows)
recorder_tests(peers forward_databases forward_fields forward_mqtt
               notification_targets alert_mishaps alert_tutorial entity_rules)
recorder_test(notification_groups GROUP peers)
recorder_test(notification_quota GROUP slow)
recorder_tests(peers statestream unprotected)
recorder_test(secrets GROUP extended)
recorder_tests(slow incident_truth returning_faults)
long_recorder_test(ntfy recorder test_ntfy.py)
long_recorder_test(home_assistant mqtt test_home_assistant.py)
set_tests_properties(long.home_assistant PROPERTIES FIXTURES_REQUIRED wheel)
sized_recorder_test(forward.kills forward test_forward.py 60 500
  kills_lose_and_duplicate_nothing)
long_recorder_test(forward.sites forward test_forward_mqtt.py
  twenty_gateways_survive_restarts)

# CMakeLists.txt: figures on the public sets, where they are at hand.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND TARGET qres AND NOT CMAKE_CROSSCOMPILING)
  qres_test(bench.sets LABELS bench:sets TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_sets.py
            $<TARGET_FILE:qres> --check)
  qres_test(bench.summary LABELS bench:sets TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_summary.py
            $<TARGET_FILE:qres> --check)
  qres_test(bench.tables LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_tables.py
            $<TARGET_FILE:qres> --check)
  qres_test(bench.exports LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_exports.py
            $<TARGET_FILE:qres>)
  qres_test(bench.packets LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_packets.py
            $<TARGET_FILE:qres>)

  qres_test(bench.uplink LABELS bench:sets TIMEOUT 3600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_uplink.py
            $<TARGET_FILE_DIR:qres>)

  qres_test(bench.stream LABELS bench:sets TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_stream.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.bound LABELS bench:sets TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_bound.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.anomalies LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_anomalies.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.anomaly_events LABELS bench:sets TIMEOUT 1200
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_anomaly_events.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.warnings LABELS bench:sets TIMEOUT 600
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_warnings.py $<TARGET_FILE:qres>)

  qres_test(bench.regimes LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_regimes.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.still LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_still.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.watch_low_cost LABELS bench:sets TIMEOUT 1800
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/stations/run_low_cost.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.predictors LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_predictors.py
            $<TARGET_FILE:qres> --check)

  qres_test(bench.evidence LABELS long:evidence TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_evidence.py
            ${PROJECT_BINARY_DIR} --check)

  # Exact sizes of the shipped samples; run_sizes.py --write takes new ones.
  if(NOT QRES_SANITIZE) # the same sizes
    qres_test(bench.sizes GROUP extended
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_sizes.py
              $<TARGET_FILE:qres>)
  endif()
endif()

if(NOT CMAKE_CROSSCOMPILING)
  add_executable(train_prior train_prior.c)
  target_link_libraries(train_prior PRIVATE qres_host_training libqres qres_flags)
  if(Python3_FOUND AND TARGET qres)
    qres_test(bench.prior LABELS bench:sets TIMEOUT 1800
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_prior.py
              $<TARGET_FILE:qres> $<TARGET_FILE:train_prior>)
  endif()
endif()

# A prior that a swarm trained, on nodes that it never heard.
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING)
  add_executable(swarm_prior swarm_prior.c share.c)
  target_link_libraries(swarm_prior PRIVATE qres_host_training qres_host_crypto
    libqres qres_flags m)
  qres_test(bench.swarm_prior LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/public_data.py
            $<TARGET_FILE:swarm_prior> data/jena_2016h1.csv)
endif()

# Minds on the columns of files; takes any CSV.
if(hosted AND NOT CMAKE_CROSSCOMPILING)
  add_executable(lives lives.c)
  target_link_libraries(lives PRIVATE libqres qres_flags m)
  qres_test(bench.lives GROUP extended COMMAND lives samples/jena.csv)
endif()

# Rules that merge the words of a swarm, against liars.
if(hosted AND NOT CMAKE_CROSSCOMPILING)
  add_executable(merging merging.c merging_attacks.c merging_rules.c)
  target_link_libraries(merging PRIVATE libqres qres_flags m)
  if(Python3_FOUND)
    qres_test(bench.merging LABELS bench:merging TIMEOUT 600
      COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_merging.py
              $<TARGET_FILE:merging> --check)
  endif()
endif()

# The accuracy of the global model at epsilon 1, without processes or proofs.
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING)
  add_executable(noise_accuracy noise_accuracy.c)
  target_include_directories(noise_accuracy PRIVATE
                             ${PROJECT_SOURCE_DIR}/core/swarm)
  target_link_libraries(noise_accuracy PRIVATE qres_host_privacy libqres
                        qres_flags m)
  qres_test(bench.noise_accuracy LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/run_noise_accuracy.py
            $<TARGET_FILE:noise_accuracy>)

  # The same for a user's model; skipped without the dataset.
  add_executable(private_steps private_steps.c)
  target_link_libraries(private_steps PRIVATE qres_host_privacy libqres
                        qres_flags m)
  qres_test(bench.private_training LABELS bench:federated TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/run_private_training.py
            $<TARGET_FILE:private_steps> --check)
endif()

# Exact counts of instructions: byte code against the native neuron.
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE
   AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  add_executable(count_neuron count_neuron.c)
  target_link_libraries(count_neuron PRIVATE libqres qres_flags)
  qres_test(bench.neuron GROUP extended
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/count_neuron.py
            $<TARGET_FILE:count_neuron>)
endif()

# The same of coding and decoding a sample, against those of before.
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE
   AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  add_executable(count_codec count_codec.c)
  target_compile_definitions(count_codec PRIVATE
                             QRES_BUILD_TYPE="${CMAKE_BUILD_TYPE}")
  target_link_libraries(count_codec PRIVATE libqres qres_flags)
  qres_test(bench.instructions GROUP extended
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/count_codec.py
            $<TARGET_FILE:count_codec>)
endif()

if(Python3_FOUND AND TARGET qres AND NOT CMAKE_CROSSCOMPILING)
  qres_test(bench.bottleneck LABELS bench:sets TIMEOUT 600
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/run_bottleneck.py
            $<TARGET_FILE:qres> --check)
endif()

# A loss of power: models come back bit for bit, at once, and cost less.
if(NOT CMAKE_CROSSCOMPILING)
  add_executable(reboot reboot.c)
  target_compile_definitions(reboot PRIVATE _DEFAULT_SOURCE)
  target_link_libraries(reboot PRIVATE qres_host_training libqres qres_flags m)
  qres_test(bench.reboot GROUP extended
    COMMAND reboot samples/jena.csv ${scratch}/reboot)
endif()

# Forecast errors on real fleets, alone and with the fleet's weights.
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING)
  add_executable(forecast_fleet forecast_fleet.c)
  target_link_libraries(forecast_fleet PRIVATE qres_host_hourly qres_flags)
  qres_test(bench.forecast LABELS bench:sets TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_forecast.py
            $<TARGET_FILE:forecast_fleet> --check)
endif()

# What a member can take of slots and of garbage.
if(NOT CMAKE_CROSSCOMPILING)
  add_executable(link_load link_load.c)
  target_include_directories(link_load PRIVATE ${PROJECT_SOURCE_DIR}/core/link)
  target_link_libraries(link_load PRIVATE qres_host_fleet qres_flags)
  qres_test(bench.link_load GROUP extended COMMAND link_load)
endif()

# Swarms of 1,000 to 10,000 nodes.
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING)
  qres_test(bench.scale LABELS bench:scale TIMEOUT 7200
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_scale.py
            $<TARGET_FILE:qres-sim>)
endif()

# A vector swarm of 16 recorders beside Flower; skipped without flwr.
if(Python3_FOUND AND CMAKE_SYSTEM_NAME STREQUAL Linux
   AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE)
  qres_test(bench.federated LABELS bench:federated TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_federated.py
            ${PROJECT_BINARY_DIR} --check)
  qres_test(bench.large_models LABELS bench:federated TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_federated.py
            ${PROJECT_BINARY_DIR} --large --check)
endif()

# The recorder beside VictoriaMetrics and InfluxDB; skipped without them.
if(Python3_FOUND AND CMAKE_SYSTEM_NAME STREQUAL Linux
   AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE)
  qres_test(bench.ingest LABELS bench:ingest TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_ingest.py
            ${PROJECT_BINARY_DIR} --check)
  qres_test(bench.forward LABELS bench:forward TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_forward.py
            ${PROJECT_BINARY_DIR})
  qres_test(bench.sensor_check LABELS bench:ingest TIMEOUT 1800
    COMMAND ${Python3_EXECUTABLE}
            ${CMAKE_CURRENT_SOURCE_DIR}/run_sensor_check.py ${PROJECT_BINARY_DIR})
  qres_test(bench.evolution LABELS bench:sets TIMEOUT 1800
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_evolution.py ${PROJECT_BINARY_DIR}
            --check)
endif()

# The C part of run_interfaces.py.
find_package(SQLite3 QUIET)
if(SQLite3_FOUND AND TARGET libqres_files AND NOT CMAKE_CROSSCOMPILING)
  add_executable(time_library EXCLUDE_FROM_ALL interfaces/time_library.c)
  target_include_directories(time_library SYSTEM PRIVATE ${SQLite3_INCLUDE_DIRS})
  target_link_libraries(time_library PRIVATE libqres_files ${SQLite3_LIBRARIES}
                        qres_flags)
endif()

# CMakeLists.txt: properties that hold for every input, tried with seeds.
if(NOT hosted OR CMAKE_CROSSCOMPILING)
  return()
endif()

# Seeds that ask for right numbers; for right use of memory a few will do.
function(set_seeds name count)
  if(slow_build)
    math(EXPR count "${count} / 10")
  endif()
  set(${name} ${count} PARENT_SCOPE)
endfunction()
set_seeds(programs 20000)
set_seeds(evolutions 40)
set_seeds(dreams 20)
set_seeds(minds 20)
set_seeds(relations 200)
set_seeds(reputations 20)
set_seeds(changes 2000)

# Damaged files, through the decoder of core and that of host/file.
add_executable(mutate mutate.c damage.c sources.c)
target_compile_definitions(mutate PRIVATE _POSIX_C_SOURCE=200809L
  _FILE_OFFSET_BITS=64 ${slow_build})
target_link_libraries(mutate PRIVATE qres_host_library qres_flags)
foreach(way decoder restore)
  qres_test(property.mutate.${way} GROUP heavy
    COMMAND mutate ${way} 6000)
  qres_test(long.mutate.${way} LABELS long:mutate COMMAND mutate ${way} 100000)
  qres_test(bench.mutate.${way} LABELS bench:mutate
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_mutate.sh $<TARGET_FILE:mutate>
            ${way})
endforeach()

add_executable(expansion expansion.c)
target_compile_definitions(expansion PRIVATE ${slow_build})
target_link_libraries(expansion PRIVATE libqres qres_flags)
qres_test(property.expansion GROUP extended COMMAND expansion)

add_executable(link_loss link_loss.c)
target_link_libraries(link_loss PRIVATE libqres qres_flags)
qres_test(property.link_loss GROUP main COMMAND link_loss 300)

add_executable(power_cut power_cut.c)
target_link_libraries(power_cut PRIVATE libqres qres_flags)
qres_test(property.power_cut GROUP main COMMAND power_cut 10000)

add_executable(stream_faults stream_faults.c)
target_link_libraries(stream_faults PRIVATE libqres qres_flags)
qres_test(property.stream_faults GROUP main
  COMMAND stream_faults 50000)
qres_test(long.stream_faults LABELS long:stream_faults TIMEOUT 3600
  COMMAND stream_faults 1000000)

if(TARGET test_host_uplink_timeline) # requires cmocka
  qres_sized_test(uplink_times uplink_times 2000 200000
    ${CMAKE_COMMAND} -E env UPLINK_SEEDS={size}
    $<TARGET_FILE:test_host_uplink_timeline>)
endif()

add_executable(lattices lattices.c)
target_link_libraries(lattices PRIVATE libqres qres_flags m)
target_include_directories(lattices PRIVATE ${PROJECT_SOURCE_DIR}/tests/support)
qres_test(property.lattices GROUP main COMMAND lattices)

add_executable(readings readings.c)
target_link_libraries(readings PRIVATE libqres qres_flags m)
target_include_directories(readings PRIVATE
  ${PROJECT_SOURCE_DIR}/tests/support)
qres_test(property.readings GROUP main COMMAND readings)

add_executable(related related.c)
target_link_libraries(related PRIVATE libqres qres_flags m)
target_include_directories(related PRIVATE ${PROJECT_SOURCE_DIR}/tests/support)
qres_test(property.related GROUP extended COMMAND related ${relations})
qres_sized_test(related related 2000 100000 related {size})

add_executable(programs programs.c)
target_link_libraries(programs PRIVATE libqres qres_flags)
target_include_directories(programs PRIVATE
  ${PROJECT_SOURCE_DIR}/tests/support)
qres_test(property.programs GROUP extended COMMAND programs ${programs})
qres_sized_test(programs programs 500000 3000000 programs {size})

add_executable(evolution evolution.c)
target_link_libraries(evolution PRIVATE libqres qres_flags)
qres_test(property.evolution GROUP extended
  COMMAND evolution ${evolutions})
qres_sized_test(evolution evolution 160 1000 evolution {size})

add_executable(dreams dreams.c)
target_link_libraries(dreams PRIVATE libqres qres_flags)
qres_test(property.dreams GROUP extended COMMAND dreams ${dreams})

add_executable(minds minds.c)
target_link_libraries(minds PRIVATE libqres qres_flags)
qres_test(property.minds GROUP extended COMMAND minds ${minds})
qres_sized_test(minds minds 80 300 minds {size})

add_executable(reputations reputations.c)
target_link_libraries(reputations PRIVATE libqres qres_flags)
qres_test(property.reputations GROUP extended
  COMMAND reputations ${reputations})
qres_sized_test(reputations reputations 100 5000 reputations {size})

add_executable(robust_training robust_training.c)
target_link_libraries(robust_training PRIVATE libqres qres_flags m)
qres_test(property.robust_training GROUP extended COMMAND robust_training)

if(TARGET qres_host_exact)
  add_executable(exact_means exact_means.c)
  target_link_libraries(exact_means PRIVATE qres_host_exact qres_flags)
  target_include_directories(exact_means SYSTEM PRIVATE ${SODIUM_INCLUDE_DIR})
  qres_test(property.exact_means GROUP extended COMMAND ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/exact_means.py $<TARGET_FILE:exact_means>)
endif()

# Masked rounds and norm proofs in which somebody changes something.
foreach(row "masking masked_lies" "proof changed_proofs")
  string(REPLACE " " ";" row ${row})
  list(GET row 0 room)
  list(GET row 1 name)
  add_executable(${name} drawn_inputs.c ../fuzz/fuzz_${room}.c)
  target_compile_definitions(${name} PRIVATE QRES_CHECKED)
  target_include_directories(${name} PRIVATE ../fuzz ../unit)
  target_link_libraries(${name} PRIVATE qres_host_${room} qres_flags)
  qres_test(property.${name} GROUP extended COMMAND ${name} ${changes})
  qres_sized_test(${name} ${name} 30000 1000000 ${name} {size})
endforeach()

# Every step within its bound can be proved.
add_executable(honest_proofs honest_proofs.c)
target_link_libraries(honest_proofs PRIVATE qres_host_proof qres_flags)
qres_test(property.honest_proofs GROUP extended COMMAND honest_proofs 16)
qres_sized_test(honest_proofs honest_proofs 160 10000 honest_proofs {size})

# What a proof hides decides nothing.
find_path(VALGRIND_INCLUDE_DIR valgrind/memcheck.h)
find_program(VALGRIND valgrind)
mark_as_advanced(VALGRIND_INCLUDE_DIR VALGRIND)
if(VALGRIND_INCLUDE_DIR AND VALGRIND AND NOT QRES_SANITIZE)
  # A suppression names a function that is inlined.
  target_compile_options(qres_host_proof PRIVATE $<$<CONFIG:Release>:-g1>)
  add_executable(secret_branches secret_branches.c)
  target_include_directories(secret_branches SYSTEM PRIVATE
    ${VALGRIND_INCLUDE_DIR})
  target_link_libraries(secret_branches PRIVATE qres_host_proof qres_flags)
  foreach(name norm_begin norm_fold norm_end point_is_identity
          crypto_core_ristretto255_add crypto_core_ristretto255_sub
          crypto_scalarmult_ristretto255)
    target_link_options(secret_branches PRIVATE LINKER:--wrap=${name})
  endforeach()
  qres_test(long.secret_branches LABELS long:secret_branches
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/secret_branches.sh ${VALGRIND}
            $<TARGET_FILE:secret_branches>)
endif()

# Nor does what a member of a masked round keeps to itself.
if(VALGRIND_INCLUDE_DIR AND VALGRIND AND NOT QRES_SANITIZE)
  add_executable(masked_secrets masked_secrets.c)
  target_compile_definitions(masked_secrets PRIVATE QRES_CHECKED)
  target_include_directories(masked_secrets PRIVATE ../unit ../support)
  target_include_directories(masked_secrets SYSTEM PRIVATE
    ${VALGRIND_INCLUDE_DIR})
  target_link_libraries(masked_secrets PRIVATE qres_host_masking qres_flags)
  foreach(name crypto_scalarmult crypto_scalarmult_ristretto255
          crypto_core_ristretto255_add crypto_core_ristretto255_sub
          commitment_make mask_row_open)
    target_link_options(masked_secrets PRIVATE LINKER:--wrap=${name})
  endforeach()
  qres_test(property.masked_secrets GROUP extended
    COMMAND ${VALGRIND} -q --error-exitcode=1
            --suppressions=tests/property/masked_secrets.supp
            $<TARGET_FILE:masked_secrets>)
endif()

# The library in other locales, and the umask.
add_executable(process_state process_state.c)
target_compile_definitions(process_state PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(process_state PRIVATE qres_host_detection qres_flags)
target_link_options(process_state PRIVATE LINKER:--wrap=umask)
qres_test(property.process_state GROUP heavy
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/with_locales.sh
          $<TARGET_FILE:process_state>)

# The command: damaged files, bombs, kill -9, streams.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "python3 not found: no hostile files for the command")
  return()
endif()
add_executable(peak peak.c)
target_compile_definitions(peak PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(peak PRIVATE qres_flags)
# Verifiers of norm proofs that lack a rule.
if(CMOCKA_LIBRARY AND NOT slow_build)
  set(proof_faults ${Python3_EXECUTABLE}
      ${CMAKE_CURRENT_SOURCE_DIR}/test_proof_faults.py ${CMAKE_C_COMPILER}
      $<TARGET_FILE:libqres> ${SODIUM_LIBRARY} ${CMOCKA_LIBRARY})
  qres_test(property.proof_faults GROUP extended COMMAND ${proof_faults})
  qres_test(long.proof_faults LABELS long:proof_faults TIMEOUT 3600
    COMMAND ${proof_faults} all)
endif()

set(hostile ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/hostile_command.py $<TARGET_FILE:qres>
    $<TARGET_FILE:peak>)
foreach(row "files 200 4000" "bombs 1 1" "kill 20 200" "stream 50 300")
  string(REPLACE " " ";" row ${row})
  list(GET row 0 mode)
  list(GET row 1 count)
  list(GET row 2 long_count)
  qres_test(property.command.${mode} GROUP extended
    COMMAND ${hostile} ${mode} ${count})
  if(NOT mode STREQUAL bombs)
    qres_test(long.command.${mode} LABELS long:command TIMEOUT 7200
      COMMAND ${hostile} ${mode} ${long_count})
  endif()
endforeach()

# Random tables and arrays: what comes back is what went in.
set(random_tables ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/random_tables.py $<TARGET_FILE:qres>)
if(slow_build)
  set(random_count 100)
else()
  set(random_count 250)
endif()
qres_test(property.tables GROUP extended
  COMMAND ${random_tables} ${random_count})
qres_sized_test(tables tables 1500 100000
  ${random_tables} {size} --seed 2 --jobs 2)

# Sizes next to the boundaries of row groups, batches and files.
add_executable(library_client library_client.c)
target_link_libraries(library_client PRIVATE qres_host_library qres_flags)
set(boundaries ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/boundaries.py
    $<TARGET_FILE:qres> $<TARGET_FILE:library_client>)
if(slow_build)
  qres_test(property.boundaries GROUP extended COMMAND ${boundaries} 1 1)
else()
  qres_test(property.boundaries GROUP extended COMMAND ${boundaries} 2)
endif()
qres_sized_test(boundaries boundaries 48 300 ${boundaries} {size} 2)

# Every reader gets the same table from the same input.
add_executable(table_client table_client.c)
target_link_libraries(table_client PRIVATE qres_host_library qres_flags)
set(same_table ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/same_table.py
    $<TARGET_FILE:qres> $<TARGET_FILE:table_client>)
qres_test(property.same_table GROUP extended COMMAND ${same_table})
qres_test(property.same_table.recorder GROUP extended
  COMMAND ${same_table} $<TARGET_FILE:qresd>)
qres_test(property.array_layouts GROUP main
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/array_layouts.py
          $<TARGET_FILE:qres>)

# Error bounds, as a user checks them.
set(error_bounds ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/error_bounds.py $<TARGET_FILE:qres>)
qres_test(property.error_bounds GROUP main COMMAND ${error_bounds} 1)
qres_sized_test(error_bounds error_bounds 20 500 ${error_bounds} {size} 1)

# Error codes and wild readings in `qres watch`.
qres_test(property.wild_sensors GROUP heavy COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/wild_sensors.py $<TARGET_FILE:qres>)

# Each write, sync and rename fails in turn.
add_executable(store_client store_client.c)
target_link_libraries(store_client PRIVATE qres_host_training qres_flags)
set(failing_writes ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/failing_writes.py $<TARGET_FILE:qres>
    $<TARGET_FILE:library_client> $<TARGET_FILE:store_client>)
if(slow_build)
  set(failing_calls some)
endif()
qres_test(property.failing_writes GROUP extended
  COMMAND ${failing_writes} ${failing_calls})
qres_test(long.failing_writes LABELS long:failing_writes TIMEOUT 7200
  COMMAND ${failing_writes} all)

# Tables with like columns: each cell stays below its name.
set(random_joins ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/random_joins.py $<TARGET_FILE:qres>)
qres_test(property.joins GROUP extended
  COMMAND ${random_joins} 100)
qres_sized_test(joins joins 2000 20000 ${random_joins} {size} --first 1000)

# Rows by time, against what Python makes of the times.
set(time_selection ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/time_selection.py $<TARGET_FILE:qres>)
qres_test(property.times GROUP extended
  COMMAND ${time_selection} 40)
qres_sized_test(times times 800 5000 ${time_selection} {size} 100)

# Transformed pages, on tables with each kind of structure.
qres_test(property.structured GROUP extended
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/structured_tables.py
          $<TARGET_FILE:qres>)

# A recorded schema equals inference on the finished file.
add_executable(record_client record_client.c)
target_compile_definitions(record_client PRIVATE _POSIX_C_SOURCE=200809L
  _FILE_OFFSET_BITS=64)
target_link_libraries(record_client PRIVATE qres_host_library qres_flags)
set(recorded_schemas ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/recorded_schemas.py
    $<TARGET_FILE:record_client>)
qres_test(property.schemas GROUP extended
  COMMAND ${recorded_schemas} 30 tests/fuzz/corpus/csv
          tests/fuzz/corpus/rewrite)
qres_sized_test(schemas schemas 300 20000 ${recorded_schemas} {size} samples)

# More than memory holds; the rows come from a program, as fast as they go.
add_executable(rows rows.c)
target_link_libraries(rows PRIVATE qres_flags)
set(long_stream ${Python3_EXECUTABLE}
    ${CMAKE_CURRENT_SOURCE_DIR}/long_stream.py $<TARGET_FILE:qres>
    $<TARGET_FILE:rows>)
qres_test(property.long_stream GROUP extended
  COMMAND ${long_stream} 24)
qres_test(long.stream LABELS long:stream COMMAND ${long_stream} 300)
qres_test(bench.large_stream LABELS bench:large-stream TIMEOUT 14400
  COMMAND ${long_stream} 10000 --results bench/results/stream.md)

add_executable(privacy_audit privacy_audit.c)
target_link_libraries(privacy_audit PRIVATE qres_host_privacy qres_flags m)
target_include_directories(privacy_audit PRIVATE
  ${PROJECT_SOURCE_DIR}/tests/support)
qres_test(property.privacy_audit GROUP extended COMMAND privacy_audit 4000)
qres_test(property.shared_noise_audit GROUP extended
  COMMAND privacy_audit 4000 shared)
qres_test(property.shared_noise_audit_halved GROUP extended
  COMMAND privacy_audit 4000 shared-halved)
foreach(mode alone shared shared-halved)
  string(REPLACE "-" "_" name vector_audit_${mode})
  qres_test(property.${name} GROUP extended
    COMMAND privacy_audit 4000 ${mode} 32)
  qres_test(long.${name} LABELS long:privacy_audit TIMEOUT 3600
    COMMAND privacy_audit 4000 ${mode} 512)
endforeach()
qres_test(long.privacy_audit LABELS long:privacy_audit TIMEOUT 3600
  COMMAND privacy_audit 100000)
set(block_audit ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/block_audit.py
  $<TARGET_FILE:privacy_audit>)
qres_test(property.block_audit GROUP extended COMMAND ${block_audit} 4000)
qres_test(long.block_audit LABELS long:privacy_audit TIMEOUT 3600
  COMMAND ${block_audit} 40000)

add_executable(zone_offsets zone_offsets.c)
target_link_libraries(zone_offsets PRIVATE qres_host_ingest qres_flags)
qres_test(property.time_zones GROUP extended COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/time_zones.py $<TARGET_FILE:zone_offsets>)
qres_test(long.time_zones LABELS long:time_zones COMMAND ${Python3_EXECUTABLE}
  ${CMAKE_CURRENT_SOURCE_DIR}/time_zones.py $<TARGET_FILE:zone_offsets> all)

# CMakeLists.txt: stored data of every release opens, and released names remain.
# compat.core requires the installed library, and is in tests/consumer.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET qres OR CMAKE_CROSSCOMPILING)
  message(STATUS "no qres or no python3: no tests of compatibility")
  return()
endif()
set(here ${CMAKE_CURRENT_SOURCE_DIR})
qres_test(compat.released GROUP main COMMAND ${Python3_EXECUTABLE}
  ${here}/test_released.py $<TARGET_FILE:qres>)

# state_test(name group [case...]): without cases, all that need no running swarm.
function(state_test name group)
  qres_test(compat.${name} GROUP ${group} COMMAND ${Python3_EXECUTABLE}
    ${here}/test_released_state.py ${PROJECT_BINARY_DIR} ${ARGN})
endfunction()
state_test(state main)
state_test(vector_swarm extended vector_average_0_4)
state_test(committee_swarm extended committee_model_0_5 committee_votes_0_5
  privacy_budgets_0_5 shared_noise_0_5)
state_test(created_swarm extended created_swarm_0_6 private_sums_0_6)
state_test(extended_swarm extended exact_swarm_0_7 masked_swarm_0_7
  four_bit_swarm_0_7)
state_test(recorder_alerts extended crashed_recorder_0_7 backup_0_7
  offline_alerts_0_7 grouped_outage_0_7 partial_return_0_7)

qres_test(compat.mqtt GROUP peers COMMAND ${Python3_EXECUTABLE}
  ${here}/test_released_mqtt.py ${PROJECT_BINARY_DIR})
qres_test(compat.queue GROUP peers COMMAND ${Python3_EXECUTABLE}
  ${here}/test_released_queue.py ${PROJECT_BINARY_DIR})
qres_test(compat.recorder_entities GROUP peers COMMAND ${Python3_EXECUTABLE}
  ${here}/test_released_entities.py ${PROJECT_BINARY_DIR})
if(NOT QRES_SANITIZE)
  qres_test(compat.inventory GROUP main COMMAND ${Python3_EXECUTABLE}
    ${here}/inventory.py check ${PROJECT_BINARY_DIR})
endif()

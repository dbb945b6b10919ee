# CMakeLists.txt: the world with a tiny program in it, and the checks of runs.
if(NOT TARGET qres_simulator OR NOT CMOCKA_LIBRARY)
  message(STATUS "no simulator or no cmocka: no tests of it")
  return()
endif()

# sim_test(name source...): one program of cmocka.
function(sim_test name)
  add_executable(test_${name} test_${name}.c ${ARGN})
  target_include_directories(test_${name} PRIVATE ${CMOCKA_INCLUDE_DIR}
    ${PROJECT_SOURCE_DIR}/tests/support)
  target_compile_definitions(test_${name} PRIVATE QRES_CHECKED
    _POSIX_C_SOURCE=200809L)
  target_link_libraries(test_${name} PRIVATE qres_simulator ${CMOCKA_LIBRARY}
    Threads::Threads qres_flags)
  qres_test(sim.${name} GROUP heavy COMMAND test_${name})
endfunction()

sim_test(world flood.c)
sim_test(checks)
sim_test(deeds)
sim_test(packing)
sim_test(signatures)

file(GLOB trial_sources CONFIGURE_DEPENDS trial/*.c)
add_library(fault_trial STATIC ${trial_sources})
target_compile_definitions(fault_trial PRIVATE
  $<$<BOOL:${QRES_CHECKED}>:QRES_CHECKED>)
target_link_libraries(fault_trial PUBLIC qres_simulator PRIVATE qres_flags)

add_executable(committee_trials committee_trials.c)
target_link_libraries(committee_trials PRIVATE fault_trial qres_flags)
qres_test(sim.committee_trials GROUP main COMMAND committee_trials 0 45)
qres_test(long.committee_trials LABELS long:training
  COMMAND committee_trials 0 1000)
sim_test(committee_recovery)
target_link_libraries(test_committee_recovery PRIVATE fault_trial)

add_executable(masked_trials masked_trials.c)
target_link_libraries(masked_trials PRIVATE fault_trial qres_flags)
qres_test(sim.masked_trials GROUP main COMMAND masked_trials 0 45)
qres_test(long.masked_trials LABELS long:training
  COMMAND masked_trials 0 3000)

# Each mutant links a copy of the rules of spec/masked_groups.md 5 without
# one of them. Its object takes the place of the library's.
set(rules ${PROJECT_SOURCE_DIR}/core/swarm/committee_masks.c)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${rules})
function(masked_mutant name condition replacement)
  file(READ ${rules} text)
  string(FIND "${text}" "${condition}" position)
  if(position EQUAL -1)
    message(FATAL_ERROR "${rules} lacks the condition of the mutant ${name}")
  endif()
  string(REPLACE "${condition}" "${replacement}" text "${text}")
  file(CONFIGURE OUTPUT without_${name}.c CONTENT "${text}" @ONLY)
  add_executable(masked_without_${name} masked_trials.c
    ${CMAKE_CURRENT_BINARY_DIR}/without_${name}.c)
  target_include_directories(masked_without_${name} PRIVATE
    ${PROJECT_SOURCE_DIR}/core/swarm)
  target_link_libraries(masked_without_${name} PRIVATE fault_trial)
  qres_test(sim.masked_without_${name} GROUP slow
    COMMAND masked_without_${name} 0 300)
  set_tests_properties(sim.masked_without_${name} PROPERTIES
    PASS_REGULAR_EXPRESSION "a view reveals another member")
endfunction()
if(NOT QRES_JOIN_SOURCES)
  masked_mutant(one_set "if (mark <= " "if (0 && mark <= ")
  masked_mutant(one_model "return height != 0 &&" "return 0 &&")
  masked_mutant(no_zeros "if (has_zero_change(" "if (0 && has_zero_change(")
  masked_mutant(one_weight "!= 0 && !masks_eval" "&& 0 && !masks_eval")
endif()

find_package(Python3 COMPONENTS Interpreter)

# One run, one digest: gcc here, clang, and a processor of the other order.
add_executable(digest_run digest_run.c)
target_compile_definitions(digest_run PRIVATE QRES_CHECKED)
target_link_libraries(digest_run PRIVATE qres_simulator qres_flags)
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE)
  qres_test(matrix.sim GROUP firmware LABELS matrix
    COMMAND ${Python3_EXECUTABLE} tests/sim/test_platforms.py
            $<TARGET_FILE:digest_run> x86-64-clang-O0 s390x-O1)
endif()

# A member on a small board, in a swarm that lives here.
add_executable(board_member board_member.c)
target_compile_definitions(board_member PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(board_member PRIVATE libqres qres_flags)
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING AND NOT QRES_SANITIZE)
  qres_test(sim.board GROUP firmware COMMAND ${Python3_EXECUTABLE}
    tests/sim/test_board.py $<TARGET_FILE:board_member>)
endif()

if(NOT CMAKE_CROSSCOMPILING)
  qres_test(sim.short_runs GROUP extended COMMAND
    ${CMAKE_CURRENT_SOURCE_DIR}/short_runs.sh $<TARGET_FILE:qres-sim> small)
  qres_test(long.short_runs LABELS long:short-runs COMMAND
    ${CMAKE_CURRENT_SOURCE_DIR}/short_runs.sh $<TARGET_FILE:qres-sim> all)
  qres_test(sim.sim_manual GROUP docs COMMAND
    ${CMAKE_CURRENT_SOURCE_DIR}/sim_manual.sh $<TARGET_FILE:qres-sim>)
  qres_test(soak.random_faults LABELS soak:random-faults TIMEOUT 7200
    COMMAND qres-sim soak --minutes 60)
  if(Python3_FOUND)
    qres_test(soak.seeds LABELS soak:seeds TIMEOUT 86400
      COMMAND ${Python3_EXECUTABLE} tests/sim/seeds.py
              $<TARGET_FILE:qres-sim> 20)
    qres_test(soak.calm_days LABELS soak:calm-days TIMEOUT 43200
      COMMAND ${Python3_EXECUTABLE} tests/sim/seeds.py
              $<TARGET_FILE:qres-sim> 100 calm-day 95)
  endif()
endif()

# tests/wasm/CMakeLists.txt: the modules of bindings/wasm, in Node.
find_program(NODE node)
if(TARGET wasm AND NODE)
  qres_test(wasm.module GROUP web NEEDS wasm wasm_digest
    COMMAND ${NODE} tests/wasm/test_module.mjs ${PROJECT_BINARY_DIR}/bindings/wasm)
  add_executable(write_typed_tables write_typed_tables.c)
  target_link_libraries(write_typed_tables PRIVATE ${host_libraries} libqres)
  qres_test(wasm.typed GROUP web NEEDS wasm write_typed_tables
    COMMAND ${NODE} tests/wasm/test_typed.mjs ${PROJECT_BINARY_DIR})
endif()
# The tables that the modules compute, renamed so that they link beside the
# stored ones.
if(TARGET wasm)
  set(port ${PROJECT_SOURCE_DIR}/bindings/wasm/port)
  set_source_files_properties(${port}/computed_tables.c PROPERTIES
    COMPILE_DEFINITIONS "qres_logistic_stretch_table=computed_stretch_table;\
qres_logistic_squash_table=computed_squash_table;qres_threes=computed_threes;\
log_table=computed_log_table;tail_table=computed_tail_table;\
refill_table=computed_refill_table;spill_table=computed_spill_table;\
unary_positions=computed_unary_positions;unary_counts=computed_unary_counts;\
decimal_table=computed_decimal_table")
  add_executable(test_computed_tables test_computed_tables.c
    ${port}/computed_tables.c)
  target_include_directories(test_computed_tables PRIVATE
    ${PROJECT_SOURCE_DIR}/core/mix ${PROJECT_SOURCE_DIR}/core/lanes
    ${PROJECT_SOURCE_DIR}/core/quick)
  # Not -I: port/pthread.h must not hide the header of this machine.
  target_compile_options(test_computed_tables PRIVATE -iquote ${port})
  target_link_libraries(test_computed_tables PRIVATE ${host_libraries} libqres)
  qres_test(wasm.computed_tables GROUP web COMMAND test_computed_tables)
endif()
# The package takes tools from npm: TypeScript and eslint, as package-lock.json
# has them.
if(TARGET wasm_package AND NODE)
  qres_test(wasm.make_package LABELS long:wasm COMMAND ${CMAKE_COMMAND} --build
    ${PROJECT_BINARY_DIR} --target wasm_package)
  qres_test(wasm.package LABELS long:wasm COMMAND ${NODE} tests/wasm/test_package.mjs
    ${PROJECT_BINARY_DIR}/bindings/wasm/package $<TARGET_FILE:write_typed_tables>)
  set_tests_properties(wasm.make_package PROPERTIES FIXTURES_SETUP wasm_package)
  find_program(CHROMIUM NAMES chromium chromium-browser google-chrome)
  qres_test(wasm.bundlers LABELS long:wasm
    COMMAND ${PROJECT_SOURCE_DIR}/tests/web/with_node.sh
            ${PROJECT_BINARY_DIR}/dashboard/node node tests/wasm/test_bundlers.mjs
            ${PROJECT_BINARY_DIR}/bindings/wasm/package ${CHROMIUM})
  set_tests_properties(wasm.package wasm.bundlers PROPERTIES
    FIXTURES_REQUIRED wasm_package)
endif()

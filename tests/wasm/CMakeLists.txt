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
# The modules' own part of a C library, beside that of this machine.
if(TARGET wasm)
  set(port ${PROJECT_SOURCE_DIR}/bindings/wasm/port)
  set(sources ${port}/port_float.c ${port}/port_print.c
      ${port}/port_stdlib.c ${port}/computed_tables.c)
  set_source_files_properties(${sources} PROPERTIES
    COMPILE_OPTIONS "-U_FORTIFY_SOURCE;-fno-builtin;-Wno-cast-qual"
    COMPILE_DEFINITIONS "strtod=decoder_strtod;strtof=decoder_strtof;\
strtol=decoder_strtol;strtoll=decoder_strtoll;strtoul=decoder_strtoul;\
strtoull=decoder_strtoull;qsort=decoder_qsort;\
snprintf=decoder_snprintf;vsnprintf=decoder_vsnprintf;\
qres_logistic_stretch_table=decoder_stretch_table;\
qres_logistic_squash_table=decoder_squash_table;qres_threes=decoder_threes;\
log_table=decoder_log_table;tail_table=decoder_tail_table;\
refill_table=decoder_refill_table;spill_table=decoder_spill_table;\
unary_positions=decoder_unary_positions;unary_counts=decoder_unary_counts;\
decimal_table=decoder_decimal_table")
  add_executable(test_decoder_numbers test_decoder_numbers.c ${sources})
  target_include_directories(test_decoder_numbers PRIVATE
    ${PROJECT_SOURCE_DIR}/core/mix ${PROJECT_SOURCE_DIR}/core/lanes
    ${PROJECT_SOURCE_DIR}/core/quick)
  # Not -I: port/pthread.h must not hide the header of this machine.
  target_compile_options(test_decoder_numbers PRIVATE -iquote ${port})
  target_link_libraries(test_decoder_numbers PRIVATE ${host_libraries} libqres)
  qres_test(wasm.decoder_numbers GROUP web COMMAND test_decoder_numbers)
  add_executable(test_port_memory test_port_memory.c)
  target_compile_options(test_port_memory PRIVATE -iquote ${port})
  target_link_libraries(test_port_memory PRIVATE libqres)
  qres_test(wasm.port_memory GROUP web COMMAND test_port_memory)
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

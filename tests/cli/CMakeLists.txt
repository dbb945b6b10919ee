# CMakeLists.txt: the command line, one small file a case.
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND OR NOT TARGET qres OR CMAKE_CROSSCOMPILING)
  message(STATUS "no qres or no python3: no tests of the command line")
  return()
endif()

# qres with decoders that err, beside qres: what compress makes of it.
add_executable(qres_faulty faulty_coder.c fixed_modes.c $<TARGET_OBJECTS:qres>)
target_link_libraries(qres_faulty PRIVATE ${host_libraries} libqres qres_peer_rows
                      qres_flags)
set_target_properties(qres_faulty PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
target_link_options(qres_faulty PRIVATE
  LINKER:--wrap=qres_page_decode_linked
  LINKER:--wrap=qres_odd_rows_open,--wrap=qres_column_cells_open
  LINKER:--wrap=malloc,--wrap=calloc,--wrap=realloc
  LINKER:--wrap=mkstemp64)

# qres with one more format: demo_format.c, and a row in a copy of the table.
# The copy defines every symbol of the original, which stays in its archive.
set(format_table ${PROJECT_SOURCE_DIR}/host/table/format/format_table.c)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${format_table})
file(READ ${format_table} demo_table)
string(REPLACE "ROW(QRES_CSV," "ROW(31, demo_format) ROW(QRES_CSV,"
       demo_table "${demo_table}")
file(CONFIGURE OUTPUT demo_table.c CONTENT "@demo_table@" @ONLY)
add_executable(qres_demo demo_format.c ${CMAKE_CURRENT_BINARY_DIR}/demo_table.c
               $<TARGET_OBJECTS:qres>)
target_link_libraries(qres_demo PRIVATE ${host_libraries} libqres qres_peer_rows
                      qres_flags)
set_target_properties(qres_demo PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Cases that take half a second or more.
set(heavy_cases
    append_killed append_levels append_old_formats level_standard
    bench_public bench_published bench_svg_labels bound_long_text
    bound_never_larger bound_quick cat_npy_heads cat_threads columns_threads
    compress_many_columns compress_quick compress_raw compress_threads
    compress_too_wide decompress_threads_damaged encoding_utf16 files_threads
    gene_train gene_train_models hints_everywhere join_bound layout_cells
    info_large layout_headers long_rows meaning_npy meaning_types no_memory
    ordinary_files privacy_training proof proof_learned proof_many small_table
    stream_interrupt stream_nobody
    stream_udp swarm_add swarm_committee_init swarm_committee_seats swarm_create
    swarm_create_masked swarm_create_options
    swarm_daily_bytes swarm_init swarm_publishers swarm_roster swarm_vector
    text_doubts text_limits time_spellings train_csv train_table
    verify_cut_anywhere watch_changes watch_indoor watch_long)
set(run_cli ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_cli.py
    $<TARGET_FILE_DIR:qres>)
qres_test(cli GROUP main NEEDS qres_faulty qres_demo
  COMMAND ${run_cli} --except ${heavy_cases})
qres_test(cli.heavy GROUP heavy NEEDS qres_faulty qres_demo
  COMMAND ${run_cli} ${heavy_cases})

qres_test(cli.preambles GROUP extended
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_preambles.py
          $<TARGET_FILE_DIR:qres>)

qres_test(cli.nonblocking GROUP main
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_nonblocking.py
          $<TARGET_FILE_DIR:qres>)

# Sanitizers work neither with a limited address space nor after LD_PRELOAD.
if(NOT QRES_SANITIZE AND CMAKE_SYSTEM_NAME STREQUAL Linux)
  qres_test(cli.parallel GROUP heavy
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_parallel.py
            $<TARGET_FILE_DIR:qres>)
endif()

# The manual page and the completion come from the table of options.
qres_test(cli.manual GROUP docs
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_manual.sh $<TARGET_FILE:qres>)

# The examples and option values in the help work with the real programs.
# The test is about the texts, which are the same with sanitizers.
if(NOT QRES_SANITIZE)
  qres_test(cli.help GROUP docs
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_help.py
            $<TARGET_FILE_DIR:qres>)
endif()

# Where threads are watched for races, the cases that have some.
if(QRES_SANITIZE STREQUAL thread)
  foreach(case compress_threads decompress_threads_damaged files_threads
               columns_threads cat_threads info_large)
    qres_test(cli.${case} GROUP threads COMMAND ${run_cli} ${case})
  endforeach()
endif()

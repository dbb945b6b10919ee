# cmake/sim.cmake: the simulator's library.

# The scenarios become a part of the program: a string for each line.
file(GLOB scenarios CONFIGURE_DEPENDS sim/scenarios/*.ini)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scenarios})
set(entries)
foreach(scenario ${scenarios})
  get_filename_component(name ${scenario} NAME_WE)
  file(READ ${scenario} text)
  string(REGEX REPLACE "([\"\\])" "\\\\\\1" text "${text}")
  string(REPLACE "\n" "\\n\"\n    \"" text "${text}")
  string(APPEND entries "    {\"${name}\",\n    \"${text}\"},\n")
endforeach()
file(CONFIGURE OUTPUT generated/shelf.c @ONLY CONTENT
  "#include \"shelf.h\"

const struct sim_shelf_entry sim_shelf[] = {
@entries@    {0, 0}};
const size_t sim_shelf_count = sizeof sim_shelf / sizeof sim_shelf[0] - 1;
")

file(GLOB sim_sources CONFIGURE_DEPENDS sim/*.c)
add_library(qres_simulator STATIC ${sim_sources}
  ${PROJECT_BINARY_DIR}/generated/shelf.c)
qres_embed_file(qres_simulator sim_jena samples/jena.csv)
qres_embed_file(qres_simulator sim_stations samples/stations.csv)
target_include_directories(qres_simulator PUBLIC sim
  PRIVATE ${INIH_INCLUDE_DIR})
target_compile_definitions(qres_simulator PRIVATE
  $<$<BOOL:${QRES_CHECKED}>:QRES_CHECKED>)
target_link_libraries(qres_simulator
  PUBLIC qres_host_crypto libqres ${INIH_LIBRARY} PRIVATE qres_flags)
target_link_libraries(qres_simulator PUBLIC qres_host_masking)
file(GLOB committee_sources CONFIGURE_DEPENDS sim/committee/*.c)
target_sources(qres_simulator PRIVATE ${committee_sources})
target_compile_definitions(qres_simulator PRIVATE SIM_HAVE_COMMITTEE)

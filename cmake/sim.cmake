# cmake/sim.cmake: the simulator's library; needs libinih for its scenarios.
find_path(INIH_INCLUDE_DIR ini.h)
find_library(INIH_LIBRARY inih)
mark_as_advanced(INIH_INCLUDE_DIR INIH_LIBRARY)
if(NOT INIH_INCLUDE_DIR OR NOT INIH_LIBRARY)
  message(STATUS "inih not found: no qres-sim")
  return()
endif()

# The scenarios become a part of the program: a string for each line.
file(GLOB scenarios CONFIGURE_DEPENDS sim/scenarios/*.ini)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scenarios})
if(NOT TARGET qres_host_masking)
  list(FILTER scenarios EXCLUDE REGEX "/(ghost|committee[^/]*)\\.ini$")
endif()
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
if(NOT TARGET qres_host_masking)
  list(FILTER sim_sources EXCLUDE REGEX "/(ghost|proving)[^/]*$")
endif()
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
if(TARGET qres_host_masking)
  target_link_libraries(qres_simulator PUBLIC qres_host_masking)
  file(GLOB committee_sources CONFIGURE_DEPENDS sim/committee/*.c)
  target_sources(qres_simulator PRIVATE ${committee_sources})
  target_compile_definitions(qres_simulator PRIVATE SIM_HAVE_COMMITTEE)
endif()

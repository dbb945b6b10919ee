# core/CMakeLists.txt: the freestanding library, one object library a room.
#
# Stands alone: add_subdirectory(core) works in any project that has core/
# beside include/, and then gives the targets `libqres` (static) and, where
# the system has shared libraries, `libqres_shared`.
cmake_minimum_required(VERSION 3.20...4.4)
project(qres_core LANGUAGES C)
include(GNUInstallDirs)

get_filename_component(doors ${CMAKE_CURRENT_SOURCE_DIR}/../include ABSOLUTE)
file(STRINGS ${doors}/qres/base.h version REGEX "define QRES_VERSION_TEXT")
string(REGEX REPLACE ".*\"(.*)\".*" "\\1" version "${version}")

# With an operating system, a memcpy of a few known bytes must not become a
# call. Clang ignores -fbuiltin in a freestanding build.
set(freestanding -ffreestanding)
if(NOT CMAKE_SYSTEM_NAME STREQUAL Generic)
  if(CMAKE_C_COMPILER_ID STREQUAL GNU)
    list(APPEND freestanding -fbuiltin)
  elseif(CMAKE_C_COMPILER_ID MATCHES Clang)
    set(freestanding)
  endif()
endif()

file(GLOB rooms RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *)
set(objects)
foreach(room ${rooms})
  file(GLOB sources CONFIGURE_DEPENDS ${room}/*.c)
  if(sources)
    add_library(qres_room_${room} OBJECT ${sources})
    target_include_directories(qres_room_${room} PUBLIC ${doors})
    target_compile_options(qres_room_${room} PRIVATE ${freestanding})
    target_compile_definitions(qres_room_${room} PRIVATE
      $<$<BOOL:${QRES_CHECKED}>:QRES_CHECKED>)
    target_link_libraries(qres_room_${room} PRIVATE
      $<TARGET_NAME_IF_EXISTS:qres_flags>)
    set_target_properties(qres_room_${room} PROPERTIES
      C_STANDARD 11 C_EXTENSIONS OFF C_VISIBILITY_PRESET hidden
      POSITION_INDEPENDENT_CODE ON)
    list(APPEND objects $<TARGET_OBJECTS:qres_room_${room}>)
  endif()
endforeach()

add_library(libqres STATIC ${objects})
set(libraries libqres)
if(NOT CMAKE_SYSTEM_NAME STREQUAL Generic)
  add_library(libqres_shared SHARED ${objects})
  # The oldest release whose programs run with this library without being
  # linked again. It rises when a size in tools/sizes.txt changes.
  set(soversion 0.3)
  set_target_properties(libqres_shared PROPERTIES
    VERSION ${version} SOVERSION ${soversion} EXPORT_NAME shared)
  list(APPEND libraries libqres_shared)
endif()
foreach(library ${libraries})
  set_target_properties(${library} PROPERTIES
    OUTPUT_NAME qres LINKER_LANGUAGE C)
  target_include_directories(${library} PUBLIC
    $<BUILD_INTERFACE:${doors}>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
endforeach()
set_target_properties(libqres PROPERTIES EXPORT_NAME qres)

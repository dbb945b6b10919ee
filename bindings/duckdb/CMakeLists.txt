# CMakeLists.txt: qres.duckdb_extension, which contains the libraries it uses.
if(WIN32) # not windows_amd64_mingw: the C interface also suits builds by MSVC
  add_compile_definitions(DUCK_SYSTEM="windows"
                          "DUCK_EXPORT=__declspec(dllexport)")
elseif(APPLE)
  add_compile_definitions(DUCK_SYSTEM="osx")
elseif(CMAKE_SYSTEM_NAME STREQUAL FreeBSD)
  add_compile_definitions(DUCK_SYSTEM="freebsd")
endif()

file(GLOB sources CONFIGURE_DEPENDS *.c)
add_library(qres_duckdb SHARED ${sources}) # Zig cannot link a MODULE for macOS
set_target_properties(qres_duckdb PROPERTIES
  PREFIX "" OUTPUT_NAME qres SUFFIX .duckdb_extension
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR} C_VISIBILITY_PRESET hidden
  LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/add_trailer.sh)
target_compile_definitions(qres_duckdb PRIVATE
  _POSIX_C_SOURCE=200809L _FILE_OFFSET_BITS=64)
target_link_libraries(qres_duckdb PRIVATE qres_host_dataset libqres qres_flags)
if(APPLE)
  # Zig's linker lacks this option. The public functions then stay visible,
  # which is harmless because macOS binds symbols per library.
  include(CheckLinkerFlag)
  check_linker_flag(C LINKER:-exported_symbol,_main QRES_HAVE_EXPORTED_SYMBOL)
  if(QRES_HAVE_EXPORTED_SYMBOL)
    target_link_options(qres_duckdb PRIVATE
      LINKER:-exported_symbol,_qres_init_c_api_v2
      LINKER:-exported_symbol,_qres_duckdb_init_stable
      LINKER:-exported_symbol,_qres_duckdb_set_guarded
      LINKER:-exported_symbol,_qres_duckdb_set_warning_handler)
  endif()
  target_link_options(qres_duckdb PRIVATE LINKER:-dead_strip)
elseif(NOT WIN32)
  target_link_options(qres_duckdb PRIVATE LINKER:--gc-sections
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/duck_exports.map)
endif()
add_custom_command(TARGET qres_duckdb POST_BUILD VERBATIM
  COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/add_trailer.sh
          $<TARGET_FILE:qres_duckdb>)

# qres_stable.duckdb_extension loads that library in other releases of DuckDB.
add_library(qres_duckdb_stable SHARED loader/duck_loader.c)
set_target_properties(qres_duckdb_stable PROPERTIES
  PREFIX "" OUTPUT_NAME qres_stable SUFFIX .duckdb_extension
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR} C_VISIBILITY_PRESET hidden
  LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/add_trailer.sh)
target_include_directories(qres_duckdb_stable PRIVATE
  . ../../include)
target_link_libraries(qres_duckdb_stable PRIVATE qres_flags ${CMAKE_DL_LIBS})
add_custom_command(TARGET qres_duckdb_stable POST_BUILD VERBATIM
  COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/add_trailer.sh
          $<TARGET_FILE:qres_duckdb_stable>)
add_dependencies(qres_duckdb qres_duckdb_stable)

# Installed as plain files, because stripping would remove the trailer. For the
# same reason, no Debian package contains this component.
if(QRES_INSTALL)
  install(FILES $<TARGET_FILE:qres_duckdb> $<TARGET_FILE:qres_duckdb_stable>
          COMPONENT duckdb DESTINATION ${CMAKE_INSTALL_LIBDIR}/qres)
endif()

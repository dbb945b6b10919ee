# bindings/wasm/CMakeLists.txt: the wasm modules, built without Emscripten.
#
# It has the sources of core and of those rooms of host/ that work in memory,
# Debian's wasi-libc below them, and nothing to import. Target: wasm.
if(QRES_SANITIZE OR QRES_FUZZ OR CMAKE_C_FLAGS MATCHES --coverage)
  return() # the module would be the same
endif()
find_program(WASM_CLANG clang-14)
find_program(WASM_LINKER wasm-ld-14)
find_program(WASM_LLVM_LINK llvm-link-14)
find_program(WASM_LLVM_OPT opt-14)
find_program(WASM_LLC llc-14)
find_program(WASM_OPT wasm-opt)
find_path(WASM_LIBC_HEADERS wasm32-wasi/stdio.h PATHS /usr/include)
find_file(WASM_LIBC libc.a PATHS /usr/lib/wasm32-wasi NO_DEFAULT_PATH)
find_file(WASM_BUILTINS libclang_rt.builtins-wasm32.a NO_DEFAULT_PATH
          PATHS /usr/lib/llvm-14/lib/clang/14.0.6/lib/wasi)
foreach(tool CLANG LINKER LLVM_LINK LLVM_OPT LLC OPT LIBC_HEADERS LIBC BUILTINS)
  mark_as_advanced(WASM_${tool})
  if(NOT WASM_${tool})
    message(STATUS "clang-14, lld-14, llvm-14, binaryen, wasi-libc or "
                   "libclang-rt-14-dev-wasm32 not found: no wasm module")
    return()
  endif()
endforeach()
include(whole_program.cmake)

set(root ${PROJECT_SOURCE_DIR})
set(wasm_flags --target=wasm32-wasi -nostdlibinc
  -isystem ${WASM_LIBC_HEADERS}/wasm32-wasi -std=c11
  -mbulk-memory -msign-ext -mnontrapping-fptoint -msimd128
  -fno-vectorize -fno-slp-vectorize
  -ffile-prefix-map=${root}/= -ffunction-sections -fdata-sections
  -D_POSIX_C_SOURCE=200809L -D_FILE_OFFSET_BITS=64 -DF_WRLCK=1 -DF_SETLK=6
  -DF_SETLKW=7
  -DF_DUPFD_CLOEXEC=1030 -D_Thread_local= -DQRES_COMPUTED_TABLES
  -DQRES_SMALL -DMODEL_WORDS=0
  -I${CMAKE_CURRENT_SOURCE_DIR}/port -I${CMAKE_CURRENT_SOURCE_DIR}/c
  -I${root}/include -I${root}/sim -I${root}/tests/sim/bare)
set(wasm_host ${host_closure_detection} ${host_closure_telemetry})
list(REMOVE_DUPLICATES wasm_host)
foreach(module crypto ${wasm_host})
  list(APPEND wasm_flags -I${host_directory_${module}})
endforeach()

# Compiles sources and puts their objects into the list `out`.
function(add_wasm_objects out folder)
  set(objects)
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/${folder})
  foreach(source ${ARGN})
    get_filename_component(source ${source} ABSOLUTE)
    get_filename_component(name ${source} NAME_WE)
    set(object ${CMAKE_CURRENT_BINARY_DIR}/${folder}/${name}.o)
    add_custom_command(OUTPUT ${object}
      COMMAND ${CMAKE_C_COMPILER_LAUNCHER} ${WASM_CLANG} ${wasm_flags}
              ${optimise} -MD -MF ${object}.d -c ${source}
              -o ${object}
      DEPENDS ${source} DEPFILE ${object}.d VERBATIM
      COMMENT "wasm32: ${name}.c")
    list(APPEND objects ${object})
  endforeach()
  set(${out} ${objects} PARENT_SCOPE)
endfunction()

# What no function calls is left out, so all of core may be given. Loop strength
# reduction and inlining functions with one caller add 2 % each to the gzipped
# size and gain no speed. The linker leaves the first 1,024 bytes unused.
function(add_wasm_module name)
  set(module ${CMAKE_CURRENT_BINARY_DIR}/${name}.wasm)
  add_custom_command(OUTPUT ${module}
    COMMAND ${WASM_LINKER} --no-entry --gc-sections --strip-all
            -mllvm -disable-lsr -mllvm -enable-pre=false
            -z stack-size=1048576
            -o ${module}.linked ${ARGN} ${WASM_LIBC} ${WASM_BUILTINS}
    COMMAND ${WASM_OPT} --enable-bulk-memory --enable-sign-ext --enable-simd
            --enable-nontrapping-float-to-int -Oz ${smaller}
            -o ${module} ${module}.linked
    DEPENDS ${ARGN} VERBATIM COMMENT "Linking ${name}.wasm")
  set_property(GLOBAL APPEND PROPERTY wasm_modules ${module})
endfunction()

# All code is compiled for size, except the mixing model, which would take a
# third longer, and the vector kernels, whose loops must be unrolled to keep
# their state in registers.
set(small -Oz ${bitcode} -fmerge-all-constants)
file(GLOB sources CONFIGURE_DEPENDS ${root}/core/*/*.c)
list(FILTER sources EXCLUDE REGEX "/logistic\\.c$")
set(mixing "/core/mix/[a-z_0-9]+\\.c$")
set(kernel "/(lanes_(predict|take|words)|quick_vector)\\.c$")
foreach(part kernel mixing)
  set(${part}_sources ${sources})
  list(FILTER ${part}_sources INCLUDE REGEX ${${part}})
  list(FILTER sources EXCLUDE REGEX ${${part}})
endforeach()
set(optimise -Os ${bitcode})
add_wasm_objects(mixing_objects core ${mixing_sources})
set(optimise -Os -flto)
add_wasm_objects(kernel_objects core ${kernel_sources})
set(optimise ${small})
add_wasm_objects(core_objects core ${sources})
list(PREPEND core_objects ${kernel_objects} ${mixing_objects})
set(optimise -Oz) # without LTO, which could fill the tables at link time
add_wasm_objects(table_objects port port/computed_tables.c port/bulk_memory.c)
set(optimise ${small})

# Code that writes files or uses sockets is left out; c/no_files.c returns errors
# in its place. So is code that only native programs call.
list(REMOVE_ITEM wasm_host wal os)
set(sources)
foreach(module ${wasm_host})
  file(GLOB found CONFIGURE_DEPENDS ${host_directory_${module}}/*.c)
  list(APPEND sources ${found})
endforeach()
list(FILTER sources EXCLUDE REGEX "/(append_job|append_lock|typed_append|typed_import|appender[a-z_]*|folder|dir_list|\
[a-z]*_windows|files_compress|telemetry_udp|udp_peer|assemble|disassemble|autoencoder|\
bottleneck_gene|fit|fleet|trainer|sensors_door|watch_fill|decode_ahead|threes|\
arrow_[a-z]*|files_arrow|prefetch|[a-z]*_scan|scan_[a-z]*|files_statistics|group_cache|\
lock_wait|batch_filter|page_directory|page_fetch|state_file|program_posix|anomaly_[a-z]*)\\.c$")
add_wasm_objects(host_objects host ${sources} c/no_files.c
  port/no_decode_ahead.c)

file(GLOB module_sources CONFIGURE_DEPENDS c/module_*.c)
add_wasm_objects(module_objects module ${module_sources})
add_wasm_objects(override module port/no_link_extras.c)
set(rebuild_loops --flatten --rereloop -Oz --dealign -Oz)
set(smaller --low-memory-unused -ocimfs=40 ${rebuild_loops} ${rebuild_loops}
  --merge-locals --coalesce-locals --reorder-locals --vacuum
  --generate-stack-ir --optimize-stack-ir)
add_wasm_program(program qres LAST -inline-threshold=-14700 OVERRIDE ${override}
  BITCODE ${module_objects} ${host_objects} ${core_objects})
add_wasm_module(qres ${program} ${table_objects})
set(smaller)

# The simulator is a module of its own: few pages need both.
if(TARGET qres_simulator)
  file(GLOB sources CONFIGURE_DEPENDS ${root}/sim/*.c sim/*.c)
  list(FILTER sources EXCLUDE REGEX "/sim/(ghost|proving)[^/]*$")
  set(optimise -O2) # pages wait for each second of a world
  add_wasm_objects(sim_objects sim ${sources}
    ${root}/host/swarm/crypto/modelled_signer.c
    ${PROJECT_BINARY_DIR}/generated/shelf.c)
  file(GLOB sources CONFIGURE_DEPENDS ${root}/core/fix/*.c ${root}/core/gene/*.c
       ${root}/core/mind/*.c ${root}/core/model/*.c ${root}/core/swarm/*.c
       ${root}/core/trust/*.c)
  list(FILTER sources EXCLUDE REGEX "/logistic\\.c$")
  add_wasm_objects(quick_objects quick ${sources})
  string(REPLACE /quick/ /core/ small_objects "${quick_objects}")
  list(REMOVE_ITEM core_objects ${small_objects})
  list(FILTER host_objects INCLUDE REGEX "/(no_files|input|fault|typed_array)\\.o$")
  add_wasm_module(qres-sim ${sim_objects} ${host_objects} ${quick_objects}
    ${core_objects} ${table_objects})
endif()

get_property(wasm_modules GLOBAL PROPERTY wasm_modules)
add_custom_target(wasm DEPENDS ${wasm_modules})

# The npm package, as a folder; and with it the example, ready to be served.
find_program(NPM npm)
set(package ${CMAKE_CURRENT_BINARY_DIR}/package)
set(page ${PROJECT_BINARY_DIR}/examples/page)
file(GLOB package_sources CONFIGURE_DEPENDS src/*.ts *.json eslint.config.mjs
     README.md)
file(GLOB page_sources CONFIGURE_DEPENDS ${root}/examples/web/*)
if(NPM)
  add_custom_command(OUTPUT ${package}/dist/qres.js
    COMMAND ${CMAKE_COMMAND} -E make_directory ${package}/src
    COMMAND ${CMAKE_COMMAND} -E copy ${package_sources} ${root}/LICENSE
            ${package}
    COMMAND ${CMAKE_COMMAND} -E chdir ${package}
            sh -c "mv -f *.ts src && npm ci --silent && npx tsc && npx eslint ."
    COMMAND ${CMAKE_COMMAND} -E copy ${wasm_modules} ${package}/dist
    COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/embed_modules.mjs ${package}/dist
    DEPENDS ${package_sources} ${wasm_modules} embed_modules.mjs VERBATIM
    COMMENT "Making the npm package")
  add_custom_command(OUTPUT ${page}/index.html
    COMMAND ${CMAKE_COMMAND} -E make_directory ${page}
    COMMAND ${CMAKE_COMMAND} -E copy ${page_sources} ${page}
    COMMAND ${CMAKE_COMMAND} -E copy_directory ${package}/dist ${page}/qres
    DEPENDS ${package}/dist/qres.js ${page_sources} VERBATIM
    COMMENT "Making the page of examples/web")
  add_custom_target(wasm_package DEPENDS ${page}/index.html)
endif()

# The same code as a native program, to compare digests with.
list(FILTER module_sources EXCLUDE REGEX "/module_watch\\.c$") # lends files
add_executable(wasm_digest c/digest_main.c ${module_sources})
target_compile_definitions(wasm_digest PRIVATE _POSIX_C_SOURCE=200809L)
target_link_libraries(wasm_digest PRIVATE ${host_libraries} libqres)

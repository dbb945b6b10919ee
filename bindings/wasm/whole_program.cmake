# whole_program.cmake: optimises the sources of a module together, for size.
#
# The linker's LTO has a fixed list of passes. The passes below are those of -Oz
# without the ones that enlarge the code, such as hoisting out of loops and
# rewriting induction variables.

# Compiler options for unoptimised bitcode; -Oz or -Os only marks the functions.
set(bitcode -flto -Xclang -disable-llvm-passes)

set(merge_branches "hoist-common-insts$<SEMICOLON>sink-common-insts")
string(JOIN , function_passes
  sroa early-cse<memssa> jump-threading correlated-propagation simplifycfg
  instcombine "loop(loop-idiom,loop-deletion)" gvn<no-pre> sccp instcombine
  jump-threading correlated-propagation adce memcpyopt dse
  simplifycfg<${merge_branches}> instcombine)
string(JOIN , module_passes ipsccp globalopt deadargelim
  "cgscc(inline,function-attrs,argpromotion,function(${function_passes}))")
string(JOIN $<SEMICOLON> last_options
  switch-range-to-icmp switch-to-lookup no-keep-loops ${merge_branches})
string(JOIN , first_passes globaldce inferattrs
  "function(lower-expect,simplifycfg,sroa,early-cse,instcombine,simplifycfg)"
  mergefunc ${module_passes})
string(JOIN , last_passes internalize ${module_passes} ${module_passes}
  globalopt globaldce constmerge mergefunc
  "function(simplifycfg<${last_options}>,reg2mem,mem2reg)")

# Functions that stay visible to the linker. computed_tables.c calls the first.
# wasi-libc calls the others, and its own versions would import system calls or
# add unused code; see c/no_files.c.
string(JOIN , called_from_outside qres_divide128
  writev __lseek close strerror __stdio_exit_needed)

# Compiles the BITCODE files into one object and puts its path into `out`.
# Functions in the OVERRIDE file replace those of the same name. FIRST and LAST
# are options for the two runs of opt. Speed depends on the first run inlining
# small functions. LLVM adds 15,000 to the threshold for a sole caller.
function(add_wasm_program out name)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "OVERRIDE;FIRST;LAST" BITCODE)
  list(TRANSFORM arg_OVERRIDE PREPEND --override= OUTPUT_VARIABLE overrides)
  set(path ${CMAKE_CURRENT_BINARY_DIR}/${name})
  set(opt ${WASM_LLVM_OPT} -instcombine-negator-enabled=0
      -jump-threading-threshold=1)
  add_custom_command(OUTPUT ${path}.o
    COMMAND ${WASM_LLVM_LINK} ${arg_BITCODE} ${overrides} -o ${path}.linked.bc
    COMMAND ${opt} -passes=${first_passes} ${arg_FIRST}
            ${path}.linked.bc -o ${path}.first.bc
    COMMAND ${opt} -passes=${last_passes} ${arg_LAST}
            -internalize-public-api-list=${called_from_outside}
            ${path}.first.bc -o ${path}.bc
    COMMAND ${WASM_LLC} -disable-lsr -disable-machine-licm -filetype=obj
            ${path}.bc -o ${path}.o
    DEPENDS ${arg_BITCODE} ${arg_OVERRIDE} VERBATIM COMMENT "Optimising ${name}")
  set(${out} ${path}.o PARENT_SCOPE)
endfunction()

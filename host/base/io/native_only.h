/*
 * native_only.h: marks code that the WebAssembly modules omit.
 *
 * Module: base/io. The JavaScript API has no files, threads, appends, text
 * options, row selections or notices. The linker cannot prove that, because
 * these depend on the fields of structs.
 */
#ifndef QRES_HOST_NATIVE_ONLY_H
#define QRES_HOST_NATIVE_ONLY_H

#include <stddef.h>

/*
 * NATIVE_ONLY marks a condition that is false, or without a visible effect, in
 * WebAssembly. NATIVE_FUNCTION marks a callback that is never called there.
 */
#ifdef __wasm__
#define NATIVE_ONLY(condition) (0 && (condition))
#define NATIVE_FUNCTION(name)  (0 ? (name) : NULL)
#else
#define NATIVE_ONLY(condition) (condition)
#define NATIVE_FUNCTION(name)  (name)
#endif

#endif

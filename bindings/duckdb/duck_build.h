/*
 * duck_build.h: the values of the trailer that DuckDB checks before loading.
 *
 * Module: duckdb.
 */
#ifndef QRES_DUCK_BUILD_H
#define QRES_DUCK_BUILD_H

#include "qres/base.h"

/* The result of DuckDB's `PRAGMA platform`. */
#if defined(__aarch64__)
#define DUCK_PROCESSOR "arm64"
#elif UINTPTR_MAX > UINT32_MAX
#define DUCK_PROCESSOR "amd64"
#else
#define DUCK_PROCESSOR "i686"
#endif
#if defined(DUCK_SYSTEM) /* from CMakeLists.txt */
#define DUCK_PLATFORM DUCK_SYSTEM "_" DUCK_PROCESSOR
#elif defined(__GLIBC__)
#define DUCK_PLATFORM "linux_" DUCK_PROCESSOR
#else
#define DUCK_PLATFORM "linux_" DUCK_PROCESSOR "_musl"
#endif

#ifndef DUCK_EXPORT
#define DUCK_EXPORT __attribute__((visibility("default")))
#endif

/* add_trailer.sh finds this in the library, which also suits cross builds. */
#define DUCK_BUILD_TAG(version, abi)                                           \
    "qres-duckdb-build " QRES_VERSION_TEXT " " version " " DUCK_PLATFORM " " abi

#endif

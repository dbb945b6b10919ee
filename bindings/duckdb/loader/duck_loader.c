/*
 * duck_loader.c: qres_stable.duckdb_extension, which any release can load.
 *
 * Module: duckdb. The trailer of a file names one interface. This small file
 * has the trailer of V1, and forwards to the library in the same directory.
 */
#ifdef _WIN32
#define WIN32_LEAN_AND_MEAN
#include <windows.h>
#else
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): declares dladdr */
#define _GNU_SOURCE
#include <dlfcn.h>
#endif
#include <stdio.h>
#include <string.h>

#include "duck_build.h"
#include "duck_stable_api.h"

#define LIBRARY_NAME     "qres.duckdb_extension"
#define ENTRY_NAME       "qres_duckdb_init_stable"
#define LOADER_TEXT_SIZE 4096

static const char build_tag[] = DUCK_BUILD_TAG(DUCK_STABLE_VERSION, "C_STRUCT");

/* The library is never closed, as DuckDB never unloads an extension. */
#ifdef _WIN32
static void *find_entry(void) {
    static const wchar_t name[] = L"" LIBRARY_NAME;
    wchar_t path[LOADER_TEXT_SIZE + sizeof LIBRARY_NAME];
    HMODULE library;
    DWORD size = 0;

    if (GetModuleHandleExA(GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS, build_tag,
                           &library)) {
        size = GetModuleFileNameW(library, path, LOADER_TEXT_SIZE);
    }
    if (size == 0 || size == LOADER_TEXT_SIZE) {
        return NULL;
    }
    while (size != 0 && path[size - 1] != L'\\') {
        size--;
    }
    memcpy(path + size, name, sizeof name);
    library = LoadLibraryW(path);
    return library != NULL
               ? (void *)(uintptr_t)GetProcAddress(library, ENTRY_NAME)
               : NULL;
}
#else
static void *find_entry(void) {
    char path[LOADER_TEXT_SIZE];
    const char *slash;
    void *library;
    Dl_info self;

    if (dladdr(build_tag, &self) == 0) {
        return NULL;
    }
    slash = strrchr(self.dli_fname, '/');
    if (slash == NULL || snprintf(path, sizeof path, "%.*s/" LIBRARY_NAME,
                                  (int)(slash - self.dli_fname),
                                  self.dli_fname) >= (int)sizeof path) {
        return NULL;
    }
    library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    return library != NULL ? dlsym(library, ENTRY_NAME) : NULL;
}
#endif

/* DuckDB derives this name from the stem of the file, qres_stable. */
DUCK_EXPORT duck_stable_entry qres_stable_init_c_api;

bool qres_stable_init_c_api(duck_info info, const struct duck_access *access) {
    void *address = find_entry();
    duck_stable_entry *entry;

    if (address == NULL) {
        access->set_error(info, "cannot load " LIBRARY_NAME
                                "; keep both extension files of one QRES "
                                "release in the same directory");
        return false;
    }
    memcpy(&entry, &address, sizeof entry);
    return entry(info, access);
}

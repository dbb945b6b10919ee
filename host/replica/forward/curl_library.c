/*
 * curl_library.c: libcurl, loaded on demand.
 *
 * Module: replica/forward.
 */
#include "curl_library.h"

#include "base_os.h"

#ifdef __APPLE__
#define LIBRARY_NAME "libcurl.4.dylib"
#else
#define LIBRARY_NAME "libcurl.so.4"
#endif

#define FIND(name)                                                             \
    has_all &= shared_library_find(handle, "curl_" #name, &library->name);

int curl_library_load(struct curl_library *library, struct fault *fault) {
    void *handle = dlopen(LIBRARY_NAME, RTLD_NOW | RTLD_NODELETE);
    bool has_all = true;

    if (handle == NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "%.140s; install the package libcurl4", dlerror());
    }
    CURL_LIBRARY_CALLS(FIND)
    (void)dlclose(handle);
    return has_all && library->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_FOUND,
                           LIBRARY_NAME
                           " is incompatible; install version 7.66 or later");
}

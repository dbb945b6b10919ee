/*
 * mqtt_library.c: libmosquitto, loaded on demand.
 *
 * Module: protocol/mqtt.
 */
#include "mqtt_library.h"

#include "base_os.h"
#include "fault.h"

#ifdef __APPLE__
#define LIBRARY_NAME "libmosquitto.1.dylib"
#define PACKAGE_NAME "mosquitto"
#else
#define LIBRARY_NAME "libmosquitto.so.1"
#define PACKAGE_NAME "libmosquitto1"
#endif
#define OPENSSL_INIT_NO_ATEXIT 0x00080000 /* as in openssl/crypto.h */

static struct mqtt_library functions;
static bool is_loaded;

const struct mqtt_library *mqtt_library(void) {
    return &functions;
}

/* An abandoned connection attempt may still be using OpenSSL at exit. */
static void disable_openssl_cleanup(void *handle) {
    int (*init_crypto)(uint64_t options, const void *settings);

    if (shared_library_find(handle, "OPENSSL_init_crypto",
                            (void *)&init_crypto)) {
        (void)init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    }
}

#define FIND(name)                                                             \
    has_all &= shared_library_find(handle, "mosquitto_" #name, &functions.name);

int mqtt_library_load(struct fault *fault) {
    bool has_all = true;
    void *handle;

    if (is_loaded) {
        return QRES_OK;
    }
    /* OpenSSL registers thread destructors, so it must never be unloaded. */
    handle = dlopen(LIBRARY_NAME, RTLD_NOW | RTLD_NODELETE);
    if (handle == NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "%.140s; install the package " PACKAGE_NAME,
                         dlerror());
    }
    disable_openssl_cleanup(handle);
    MQTT_LIBRARY_CALLS(FIND)
    if (!has_all || functions.lib_init() != MOSQ_ERR_SUCCESS) {
        return fault_set(fault, QRES_E_FOUND,
                         LIBRARY_NAME
                         " is incompatible; install version 2.0 or later");
    }
    is_loaded = true;
    return QRES_OK;
}

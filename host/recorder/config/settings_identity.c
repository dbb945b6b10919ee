/*
 * settings_identity.c: tells apart the recorders of one state directory.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.3.
 */
#include "settings.h"

#include <uv.h>

#include "recorder_alerts.h"
#include "source_type.h"

uint64_t settings_identify(const struct settings *settings) {
    uint64_t inputs = alert_hash(settings_accept_measurements(settings),
                                 settings->http != NULL ? settings->http : "");
    uint64_t file = 0;

    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        inputs += alert_hash(alert_hash(0, stream->name), stream->type->key);
    }
    for (size_t i = 0; i < SETTING_KEYS && file == 0; i++) {
        const char *name = settings->origins[i].file;
        uv_fs_t path = {0};

        if (name != NULL && uv_fs_realpath(NULL, &path, name, NULL) == 0) {
            file = alert_hash(0, path.ptr);
        }
        uv_fs_req_cleanup(&path);
    }
    return (file != 0 ? file : inputs) << 32 | (inputs & UINT32_MAX);
}

bool settings_is_same_recorder(uint64_t left, uint64_t right) {
    return left >> 32 == right >> 32 || (uint32_t)left == (uint32_t)right;
}

/*
 * predictive_status.c: the devices of a predictive stream in the status.
 *
 * Module: recorder/source.
 */
#include "predictive_status.h"

#include "wall_clock.h"

static const char *state_of(const struct predictive_device *device) {
    if (device->has_ended) {
        return "ended";
    }
    if (device->is_silent) {
        return "silent";
    }
    return device->session.link == NULL || device->session.receiver.is_lost
               ? "repairing"
               : "receiving";
}

static void write_device(const struct predictive_device *device,
                         struct json *json) {
    int64_t now_s = wall_clock_s();

    json_open(json, NULL, '{');
    json_text(json, "device", device->name);
    json_count(json, "rows_exact", device->counts.exact);
    json_count(json, "rows_confirmed", device->counts.confirmed);
    json_count(json, "rows_lost", device->counts.lost);
    json_count(json, "rows_waiting", predictive_device_held_count(device));
    json_count(json, "bytes", device->counts.bytes);
    json_count_or_null(json, "silent_s",
                       device->contact_s != 0 && now_s >= device->contact_s,
                       (uint64_t)(now_s - device->contact_s));
    json_text(json, "state", state_of(device));
    json_close(json, '}');
}

void predictive_status_write(const struct predictive_input *input,
                             struct json *json) {
    if (input == NULL) {
        return;
    }
    json_open(json, "predictive", '{');
    json_count(json, "datagrams_rejected", input->rejected);
    json_open(json, "devices", '[');
    for (size_t i = 0; i < input->router.slot_count; i++) {
        if (input->router.devices[i] != NULL) {
            write_device(input->router.devices[i], json);
        }
    }
    json_close(json, ']');
    json_close(json, '}');
}

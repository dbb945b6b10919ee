/*
 * dashboard_child.c: the child processes for pins and for storage figures.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <math.h>

#include "base_json.h"
#include "pin_list.h"
#include "protocol_http.h"
#include "replica_backup.h"
#include "wall_clock.h"

int pins_print(char **words) {
    struct pin_list list = {0};
    struct fault fault = {0};
    struct json json = {0};
    int result =
        words[1] == NULL
            ? pin_list_read(&list, words[0], &fault)
            : pin_list_change(&list, words[0], (struct pin){words[1], words[2]},
                              &fault);

    if (result == QRES_OK) {
        (void)putchar('y');
        json_open_compact(&json, NULL, '{');
        json_open(&json, "pins", '[');
        for (size_t i = 0; i < list.pins.count; i++) {
            json_open(&json, NULL, '{');
            json_text(&json, "view", list.pins.items[i].view);
            json_text(&json, "title", list.pins.items[i].title);
            json_close(&json, '}');
        }
        json_close(&json, ']');
        json_close(&json, '}');
    } else {
        (void)printf("n%s %s",
                     result == QRES_E_LIMIT  ? "409 limit"
                     : result == QRES_E_DATA ? "500 damaged"
                                             : "503 unwritten",
                     fault.reason);
    }
    pin_list_free(&list);
    return fflush(stdout) != 0 || result != QRES_OK;
}

static void print_storage_json(const struct storage_figures *figures,
                               int64_t backup_s) {
    struct json json = {0};

    json_open_compact(&json, NULL, '{');
    json_real(&json, "used_bytes", figures->used_size, 0);
    json_real(&json, "disk_bytes", figures->disk_size, 0);
    json_real(&json, "free_bytes", figures->free_size, 0);
    json_real(&json, "raw_bytes", figures->raw_size, 0);
    json_real(&json, "compressed_bytes", figures->compressed_size, 0);
    json_real(&json, "compression_ratio", figures->ratio, 3);
    json_real(&json, "daily_bytes", figures->daily_size, 0);
    json_text(&json, "outlook",
              isnan(figures->full_s)   ? "unknown"
              : isinf(figures->full_s) ? "limited"
                                       : "filling");
    json_real(&json, "full_in_s", figures->full_s, 0);
    json_text(&json, "backup",
              backup_s == BACKUP_UNKNOWN ? "unknown"
              : backup_s == BACKUP_NEVER ? "never"
                                         : "done");
    json_count_or_null(&json, "backup_ms", backup_s > 0,
                       (uint64_t)backup_s * 1000);
    json_integer(&json, "time_ms", wall_clock_s() * 1000);
    json_close(&json, '}');
}

static void print_if_finite(const char *name, const char *type,
                            const char *help, double value) {
    if (isfinite(value)) {
        metric_write_one(stdout, name, type, help, value);
    }
}

static void print_storage_metrics(const struct storage_figures *figures,
                                  int64_t backup_s) {
    print_if_finite("qres_storage_used_bytes", "gauge",
                    "Disk space that the state directory occupies.",
                    figures->used_size);
    print_if_finite("qres_storage_disk_bytes", "gauge",
                    "Size of the archive's file system.", figures->disk_size);
    print_if_finite("qres_storage_free_bytes", "gauge",
                    "Space available on the archive's file system.",
                    figures->free_size);
    print_if_finite(
        "qres_storage_compression_ratio", "gauge",
        "8 bytes per stored timestamp and value, divided by compressed bytes.",
        figures->ratio);
    print_if_finite("qres_storage_daily_bytes", "gauge",
                    "Bytes added on a typical recent day, before retention.",
                    figures->daily_size);
    print_if_finite("qres_storage_full_seconds", "gauge",
                    "Time until the disk is full; absent if unknown or never.",
                    figures->full_s);
    print_if_finite(
        "qres_backup_timestamp_seconds", "gauge",
        "Unix time at which the last completed backup began; 0 if never.",
        backup_s == BACKUP_UNKNOWN ? (double)NAN : (double)backup_s);
}

int storage_print(char **words) {
    const struct storage_request request = {
        .state = words[0],
        .now_s = wall_clock_s(),
        .keep_size = strtoull(words[1], NULL, 10),
        .keep_days = (unsigned)strtoul(words[2], NULL, 10),
        .keep_hours_days = (unsigned)strtoul(words[3], NULL, 10)};
    const struct storage_figures figures = storage_survey(&request);

    if (strcmp(words[4], "json") == 0) {
        (void)putchar('y');
        print_storage_json(&figures, backup_last_time(request.state));
    } else {
        print_storage_metrics(&figures, backup_last_time(request.state));
    }
    return fflush(stdout) != 0;
}

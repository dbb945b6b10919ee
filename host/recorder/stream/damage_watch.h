/*
 * damage_watch.h: follows the reports of damaged and missing data.
 *
 * Module: recorder/stream. Spec: spec/damage.md 4.
 */
#ifndef QRESD_DAMAGE_WATCH_H
#define QRESD_DAMAGE_WATCH_H

#include <sys/stat.h>

#include "damage_report.h"

/* Zeroed is empty. Free `reports` after use. */
struct damage_watch {
    struct damage_list reports;
    struct stat facts; /* of their file */
    int64_t summarised_s;
    unsigned logged_count; /* since then */
};

/* Reads the reports if they have changed, and logs the new ones. */
void damage_watch_update(struct damage_watch *watch, const char *state);
size_t damage_watch_count(const struct damage_watch *watch,
                          enum damage_kind kind);
/*
 * For maintenance. Without a recorder that `is_watching`, it logs the result.
 */
void damage_audit(const char *state, bool is_watching);

#endif

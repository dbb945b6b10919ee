/*
 * storage_survey.h: disk use, the compression ratio and the rate of growth.
 *
 * Module: recorder/serve. docs/guides/check-health.md defines the figures. All
 * follow from the stored files, so no counter has to survive a restart, a
 * delete or an upgrade. It opens every file: call it in a child process.
 */
#ifndef QRESD_STORAGE_SURVEY_H
#define QRESD_STORAGE_SURVEY_H

#include <stdint.h>

struct storage_request {
    const char *state;
    int64_t now_s;
    uint64_t keep_size; /* the settings of retention; 0: none */
    unsigned keep_days;
    unsigned keep_hours_days;
};

/* Sizes are in bytes. NAN: unknown. */
struct storage_figures {
    double used_size; /* of the state directory */
    double disk_size; /* of the archive's file system */
    double free_size;
    double raw_size; /* of the rows in `compressed_size` */
    double compressed_size;
    double ratio;
    double daily_size; /* that is added, before retention */
    double full_s;     /* INFINITY: retention stops the growth in time */
};

struct storage_figures storage_survey(const struct storage_request *request);

#endif

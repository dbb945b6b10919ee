/*
 * state_check.h: finds and repairs damaged and missing files of a recorder.
 *
 * Module: replica/backup. Spec: spec/damage.md. It works beside running
 * recorders.
 */
#ifndef QRES_STATE_CHECK_H
#define QRES_STATE_CHECK_H

#include "damage_report.h"

/* Zeroed except for `state`, it verifies everything and writes nothing. */
struct state_check {
    const char *state;
    /*
     * For maintenance: verifies a share of the files, and records the result.
     */
    bool is_audit;
    bool skips_tables; /* for a backup, which verifies those that it copies */
    bool repairs;
    bool accepts_loss;

    uint64_t stream_count;
    uint64_t file_count; /* that were verified, and their bytes */
    uint64_t size;
    struct damage_list problems; /* that remain */
    struct damage_list repaired; /* each reason describes the repair */
    struct damage_list accepted;
    struct fault fault; /* the first step that failed; the others still run */

    struct damage_list known; /* private: the reports at the start */
};

/* Returns the result of `fault`. Problems are not errors. */
int state_check_run(struct state_check *check);
void state_check_free(struct state_check *check);

#endif

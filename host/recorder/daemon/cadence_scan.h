/*
 * cadence_scan.h: the child process that derives cadences from stored rows.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 4. Saved cadences lack the rows
 * before a crash, and release 0.4 saved none.
 */
#ifndef QRESD_CADENCE_SCAN_H
#define QRESD_CADENCE_SCAN_H

/* STATE START_S DEVICE_MAX STREAM... */
#define CADENCE_SCAN_OPTION "--scan-cadences"
#define CADENCE_SCAN_STREAM "stream\t"

/*
 * For each stream with recent rows before START_S, prints CADENCE_SCAN_STREAM
 * with its name, its record, and those of its devices. Unreadable files are
 * skipped. Returns the exit status.
 */
int cadence_scan_print(char **words);

#endif

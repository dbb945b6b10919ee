/*
 * dashboard_child.h: the child processes for pins and for storage figures.
 *
 * Module: recorder/serve. They wait for the disk, which the recorder must not.
 * Both answer as stream_query_print() does.
 */
#ifndef QRESD_DASHBOARD_CHILD_H
#define QRESD_DASHBOARD_CHILD_H

/* STATE [VIEW [TITLE]]: lists the pins, after removing or setting one. */
#define PINS_OPTION "--pinned-views"
int pins_print(char **words);

/* STATE KEEP_SIZE KEEP_DAYS KEEP_HOURS_DAYS json|metrics */
#define STORAGE_OPTION         "--storage-figures"
#define STORAGE_ARGUMENT_COUNT 5
int storage_print(char **words);

#endif

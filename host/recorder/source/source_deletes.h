/*
 * source_deletes.h: lets the sources follow deletions by other processes.
 *
 * Module: recorder/source. Spec: spec/deletion.md 3.1 and 5.
 */
#ifndef QRESD_SOURCE_DELETES_H
#define QRESD_SOURCE_DELETES_H

#include "source_set.h"

/*
 * Once a second, and after a statement: pauses and resumes table streams, and
 * discards the state of dropped series.
 */
void source_deletes_refresh(struct source_set *set);

#endif

/*
 * module_samples.h: a column of a table as the samples of one series.
 *
 * Bindings: wasm.
 */
#ifndef QRES_WASM_MODULE_SAMPLES_H
#define QRES_WASM_MODULE_SAMPLES_H

#include "module.h"
#include "sample_set.h"

/* Into a zeroed set, which is to be closed after an error as well. */
int module_samples(struct module_table *table, uint32_t column,
                   struct sample_set *set, struct fault *fault);

#endif

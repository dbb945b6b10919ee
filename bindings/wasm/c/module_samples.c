/*
 * module_samples.c: a column of a table as the samples of one series.
 *
 * Bindings: wasm.
 */
#include "module_samples.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

int module_samples(struct module_table *table, uint32_t column,
                   struct sample_set *set, struct fault *fault) {
    double *values = module_numbers(table, column);

    if (values == NULL) {
        return fault_set(fault, module_error.code,
                         "cannot read the values of the column");
    }
    /* In place: a float64 of wasm32 has the bytes of a sample. */
    for (size_t i = 0; i < table->rows; i++) {
        if (isnan(values[i])) {
            qres_store64((uint8_t *)&values[i],
                         (uint64_t)qres_type_missing(QRES_TYPE_F64));
        }
    }
    set->samples = (uint8_t *)values;
    set->rows = table->rows;
    set->type = QRES_TYPE_F64;
    set->series = calloc(1, sizeof *set->series);
    if (set->series == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    set->series_count = 1;
    set->series[0].name = strdup(table->info->fields[column].name);
    return set->series[0].name != NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

/*
 * dataset_export.h: writes the rows of a dataset in a file format.
 *
 * Module: file/dataset.
 */
#ifndef QRES_DATASET_EXPORT_H
#define QRES_DATASET_EXPORT_H

#include "dataset.h"

/*
 * Like qres_file_export, but values are written in the dataset's types. Uses
 * the selection's `columns`, `rows`, `start` and `stop`, and requires `counts`,
 * which replaces the notices about omitted rows. Errors go to `failure`.
 */
int dataset_export(const struct qres_dataset *dataset,
                   const struct qres_selection *selection,
                   const struct format_entry *format, output_sink *write,
                   void *context);

#endif

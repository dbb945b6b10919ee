/*
 * lake_log.h: recognises the logs of Delta Lake and Iceberg tables.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.2. Each function returns the
 * reason for refusing the table, as a static string, or NULL if there is none.
 * Paths use '/', and those of directories end in it.
 */
#ifndef QRES_HOST_LAKE_LOG_H
#define QRES_HOST_LAKE_LOG_H

/* For a name that is part of a log. It need not be local. */
const char *lake_check_name(const char *path);
/* For a local directory that has a log. */
const char *lake_check_directory(const char *directory);
/* For a local Parquet file below such a directory. */
const char *lake_check_file(const char *path);

#endif

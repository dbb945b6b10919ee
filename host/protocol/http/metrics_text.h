/*
 * metrics_text.h: numbers as Prometheus reads them.
 *
 * Module: protocol/http. Its text format, version 0.0.4: what a name means and
 * its type stand once above all values of that name.
 */
#ifndef METRICS_TEXT_H
#define METRICS_TEXT_H

#include <stddef.h>
#include <stdio.h>

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

struct described_metric {
    const char *name;
    const char *type;
    const char *help;
};

struct metric_label {
    const char *name;
    const char *text; /* UTF-8 (see unique_names.h); it gets its escapes */
    size_t size;
};

/*
 *   type  in  "counter", whose name ends with _total, or "gauge";
 *             or "histogram", whose values end with _bucket, _sum and _count
 *   help  in  a sentence, without escapes and ends of line
 */
void metric_begin(FILE *out, const char *name, const char *type,
                  const char *help);
void metric_put(FILE *out, const char *name, const struct metric_label *labels,
                unsigned count, double value);
/* Both, for a metric without labels. */
void metric_write_one(FILE *out, const char *name, const char *type,
                      const char *help, double value);

#endif

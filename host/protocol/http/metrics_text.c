/*
 * metrics_text.c: numbers as Prometheus reads them.
 *
 * Module: protocol/http.
 */
#include "protocol_http.h"

void metric_begin(FILE *out, const char *name, const char *type,
                  const char *help) {
    (void)fprintf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void put_text(FILE *out, const char *text, size_t size) {
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\n') {
            (void)fputs("\\n", out);
            continue;
        }
        if (text[i] == '\\' || text[i] == '"') {
            (void)fputc('\\', out);
        }
        (void)fputc(text[i], out);
    }
}

void metric_put(FILE *out, const char *name, const struct metric_label *labels,
                unsigned count, double value) {
    (void)fputs(name, out);
    for (unsigned i = 0; i < count; i++) {
        (void)fprintf(out, "%s%s=\"", i == 0 ? "{" : ",", labels[i].name);
        put_text(out, labels[i].text, labels[i].size);
        (void)fputc('"', out);
    }
    (void)fprintf(out, "%s %.15g\n", count == 0 ? "" : "}", value);
}

void metric_write_one(FILE *out, const char *name, const char *type,
                      const char *help, double value) {
    metric_begin(out, name, type, help);
    metric_put(out, name, NULL, 0, value);
}

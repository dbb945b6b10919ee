/*
 * files_dates.c: one date order for all the files of a table.
 *
 * Module: file/library. Rules: spec/inference.md.
 */
#include "file_library_private.h"

#include <stdio.h>
#include <string.h>

#include "files_dates.h"
#include "native_only.h"
#include "open_file.h"

static void describe_file(const struct qres_file *file,
                          const struct time_key *key,
                          const struct qres_schema *schema,
                          struct dated_file *out) {
    size_t size = strlen(file->name);
    size_t from = size >= sizeof out->name ? size + 1 - sizeof out->name : 0;

    memcpy(out->name, file->name + from, size - from + 1);
    time_key_name(key, schema, out->column, sizeof out->column);
    memcpy(out->format, key->format, sizeof out->format);
}

static void warn_ambiguous(const struct dated_file *file, const char *format,
                           const char *other, const char *option,
                           struct qres_error *warning) {
    char text[TIME_WARNING_SIZE];

    time_warning_ambiguous(file->column, format, other, option, text);
    (void)snprintf(warning->text, sizeof warning->text, "%s: %s", file->name,
                   text);
}

/* 06.11.2025 is read day first by convention, so it is not evidence. */
static bool is_evidence(const char *format) {
    return qres_date_order(format) != QRES_ORDER_NONE &&
           strncmp(format, "%d.%m.%Y", strlen("%d.%m.%Y")) != 0;
}

static bool add_times(struct files_dates *dates, const struct dated_file *own,
                      const struct date_evidence *evidence) {
    if (!date_evidence_judge(evidence).is_certain) {
        if (dates->ambiguous.format[0] == '\0') {
            dates->ambiguous = *own;
        }
        date_evidence_merge(&dates->evidence, evidence);
        return true;
    }
    if (dates->certain.format[0] == '\0') {
        dates->certain = *own;
    } else if (dates->contrary.format[0] == '\0' &&
               qres_date_order(own->format) !=
                   qres_date_order(dates->certain.format)) {
        dates->contrary = *own;
    }
    return false;
}

/* Whether the schema record already shows that there is no evidence. */
static bool has_fixed_order(const struct qres_file *file,
                            const struct table_groups *groups) {
    struct schema_record record = {0};
    bool is_fixed = file->time.columns == NULL &&
                    schema_record_read(&record, &groups->in,
                                       groups->column_count) == QRES_OK &&
                    !is_evidence(record.times.key.format);

    schema_record_close(&record);
    return is_fixed;
}

bool files_dates_add(struct files_dates *dates, const struct qres_file *file) {
    const struct printer *known = &file->printer;
    struct table_groups groups = {0};
    struct fault ignored = {0};
    struct files_locale locale;
    struct time_columns times;
    struct dated_file own;
    struct input in;
    bool is_ambiguous = false;

    /* Without a schema record, describing the file has found the evidence. */
    if (NATIVE_ONLY(file->info.field_count != 0 &&
                    known->source.kind == SOURCE_CSV &&
                    date_evidence_find(&known->times.evidence,
                                       &known->times.key) != NULL)) {
        describe_file(file, &known->times.key, &known->reader.schema, &own);
        return file->time.format == NULL && is_evidence(own.format) &&
               add_times(dates, &own, &known->times.evidence);
    }
    files_enter(&locale);
    if (file->time.format == NULL &&
        files_input(file, true, &in, &ignored) == QRES_OK &&
        table_groups_open(&groups, &in, &file->prior.prior, &ignored) ==
            QRES_OK &&
        !NATIVE_ONLY(has_fixed_order(file, &groups)) &&
        time_columns_find(&times, &groups, &file->time, &ignored) == QRES_OK &&
        is_evidence(times.key.format)) {
        describe_file(file, &times.key, &groups.reader.schema, &own);
        is_ambiguous = add_times(dates, &own, &times.evidence);
    }
    table_groups_close(&groups);
    files_leave(&locale);
    return is_ambiguous;
}

uint8_t files_dates_decide(const struct files_dates *dates, const char *option,
                           struct qres_error *warning) {
    const struct time_trial *readings = dates->evidence.readings;
    struct date_verdict verdict = date_evidence_judge(&dates->evidence);

    memset(warning, 0, sizeof *warning);
    if (dates->contrary.format[0] != '\0') {
        (void)snprintf(warning->text, sizeof warning->text,
                       "%s: its dates are read as %s, but those of %s as %s; "
                       "open such files separately, or set %s",
                       dates->contrary.name, dates->contrary.format,
                       dates->certain.name, dates->certain.format, option);
        return QRES_ORDER_NONE;
    }
    if (dates->certain.format[0] != '\0' ||
        dates->ambiguous.format[0] == '\0') {
        return qres_date_order(dates->certain.format);
    }
    if (verdict.rival != QRES_ORDER_NONE) {
        const struct time_key *key = &readings[verdict.order].key;
        struct time_key other = *key;

        (void)qres_date_reorder(other.format, verdict.rival);
        warn_ambiguous(&dates->ambiguous, key->format, other.format, option,
                       warning);
    }
    return verdict.order;
}

void files_dates_apply(struct qres_file *file, uint8_t order) {
    QRES_ASSERT(!file->is_known);
    file->time.date_order = order;
}

bool files_dates_warning(const struct qres_file *file, const char *option,
                         struct qres_error *warning) {
    const struct printer *printer = &file->printer;
    const struct time_columns *times =
        file->has_inferred_times ? &file->inferred_times : &printer->times;
    struct dated_file own;

    memset(warning, 0, sizeof *warning);
    if (times->other.count == 0) {
        return false;
    }
    describe_file(file, &times->key, &printer->reader.schema, &own);
    warn_ambiguous(&own, own.format, times->other.format, option, warning);
    return true;
}

static void notify_column(const struct qres_file *file,
                          const struct printer *printer,
                          const struct time_key *key,
                          const struct time_key *other) {
    char name[COLUMN_NAME_SIZE];
    char text[TIME_WARNING_SIZE];

    if (other->count == 0 ||
        (printer->positions[key->columns[0]] == UINT32_MAX &&
         !NATIVE_ONLY(key->count > 1 && printer->combined.decoder != NULL))) {
        return;
    }
    time_key_name(key, &printer->reader.schema, name, sizeof name);
    time_warning_ambiguous(name, key->format, other->format, "time_format",
                           text);
    files_notice(file, text);
}

void files_dates_notify(const struct qres_file *file,
                        const struct printer *printer) {
    const struct printer *known = &file->printer;

    /* A time range reports the rows that it would select differently. */
    if (printer->counts->doubtful_rows == 0) {
        notify_column(file, printer, &known->times.key, &known->times.other);
    }
    notify_column(file, printer, &known->ambiguous[0], &known->ambiguous[1]);
}

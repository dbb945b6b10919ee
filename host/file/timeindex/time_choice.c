/*
 * time_choice.c: what is said of a table's times while it is compressed.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#include <stdio.h>
#include <string.h>

#include "time_trial.h"
#include "time_choice.h"

/* Whether some cell of the columns reads by the format; 0 or an error. */
static int try_columns(struct time_key *key, const char *format,
                       const struct qres_dialect *dialect,
                       const struct qres_table_group *group, bool *reads) {
    struct time_trial trial = {.is_strict = true};
    int result;

    trial.key = *key;
    (void)snprintf(trial.key.format, sizeof trial.key.format, "%s", format);
    result = time_trial_run(&trial, dialect, group);
    *reads = result == QRES_OK && trial.known != 0;
    if (*reads) {
        memcpy(key->format, trial.key.format, sizeof key->format);
    }
    return result;
}

/* Seconds since 1970 may be thousandths of them: the texts tell. */
static int try_units(struct time_key *key, const struct qres_dialect *dialect,
                     const struct qres_table_group *group, bool *reads) {
    static const char *const units[] = {"%s", "%3s", "%6s", "%9s"};
    bool is_count = strcmp(key->format, units[0]) == 0;
    char format[QRES_MOMENT_FORMAT_SIZE];
    int result;

    memcpy(format, key->format, sizeof format);
    result = try_columns(key, format, dialect, group, reads);
    for (unsigned i = 1; i < 4 && is_count && result == QRES_OK && !*reads;
         i++) {
        result = try_columns(key, units[i], dialect, group, reads);
    }
    return result;
}

static int check_format(struct time_key *key, const struct qres_schema *schema,
                        const struct qres_dialect *dialect,
                        const struct qres_table_group *group,
                        struct fault *fault) {
    char name[COLUMN_NAME_SIZE] = "any column";
    struct time_key any = *key;
    bool reads = false;
    int result = QRES_OK;

    if (key->count != 0) {
        result = try_units(key, dialect, group, &reads);
        (void)snprintf(name, sizeof name, "column ");
        time_key_name(key, schema, name + strlen(name),
                      sizeof name - strlen(name));
    }
    for (uint32_t i = 0;
         key->count == 0 && i < dialect->columns && !reads && result == QRES_OK;
         i++) {
        any.count = 1;
        any.columns[0] = i;
        result = try_units(&any, dialect, group, &reads);
    }
    return result != QRES_OK || reads
               ? result
               : fault_set(
                     fault, QRES_E_ARG,
                     "--time-format: no cell in %.60s matches %s; correct the "
                     "format, or choose another column with --time",
                     name, key->format);
}

int time_choice_check(const struct time_choice *choice, struct time_key *key,
                      const struct qres_schema *schema,
                      const struct qres_dialect *dialect,
                      const struct qres_table_group *group,
                      struct fault *fault) {
    int result = QRES_OK;

    memset(key, 0, sizeof *key);
    if (choice->columns != NULL) {
        result = time_key_columns(key, schema, dialect->columns,
                                  choice->columns, fault);
    }
    if (result != QRES_OK || choice->format == NULL) {
        return result;
    }
    return qres_moment_format(choice->format, key->format)
               ? check_format(key, schema, dialect, group, fault)
               : fault_set(fault, QRES_E_ARG,
                           "invalid --time-format value '%.60s': expected a "
                           "format such as %%d.%%m.%%Y %%H:%%M",
                           choice->format);
}

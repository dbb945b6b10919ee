/*
 * dashboard_file.h: the rules and device names that were set in the dashboard.
 *
 * Module: store/archive. Spec: spec/dashboard_settings.md 1.
 */
#ifndef QRES_HOST_DASHBOARD_FILE_H
#define QRES_HOST_DASHBOARD_FILE_H

#include "base_collections.h"
#include "base_platform.h"

struct fault;

#define DASHBOARD_TEXT_MAX 1000 /* bytes of the longest value */

enum dashboard_kind {
    DASHBOARD_RULE,
    DASHBOARD_DEVICE,
    DASHBOARD_OWNER, /* of release 0.7; it is read and ignored */
    DASHBOARD_KIND_COUNT
};

/* The positions of the values of each kind. */
enum { DASHBOARD_RULE_NAME, DASHBOARD_EXPRESSION };
enum {
    DASHBOARD_STREAM,
    DASHBOARD_KEY,
    DASHBOARD_NAME,
    DASHBOARD_GROUP,
    DASHBOARD_VALUE_COUNT
};

struct dashboard_record {
    enum dashboard_kind kind;
    const char *values[DASHBOARD_VALUE_COUNT];
};

/* Zeroed is empty. Free it after any call that fills it. */
struct dashboard_file {
    ARRAY(struct dashboard_record) records;
    struct name_table ids;        /* numbered like the records */
    struct qres_buffer text;      /* that they point into */
    struct string_array appended; /* the same for later lines */
    size_t counts[DASHBOARD_KIND_COUNT];
    size_t outdated_count;         /* of lines that a later one replaces */
    struct platform_status status; /* of the stored file */
    uint64_t size;                 /* of its valid part */
    uint32_t sum;                  /* CRC-32C of that part */
};

/* Returns 0 or QRES_E_ARG. */
int dashboard_record_validate(const struct dashboard_record *record,
                              struct fault *fault);
/* Splits `text`, which a NUL byte follows. Returns QRES_E_DATA if invalid. */
int dashboard_file_parse(struct dashboard_file *file);
int dashboard_file_read(struct dashboard_file *file, const char *state,
                        struct fault *fault);
/* The record with the identifying values of `wanted`, or NULL. */
const struct dashboard_record *
dashboard_file_find(const struct dashboard_file *file,
                    const struct dashboard_record *wanted);

struct dashboard_edit {
    const struct dashboard_record *removed; /* or NULL; it may be missing */
    /* It replaces the record with its identity. NULL is none. */
    const struct dashboard_record *added;
};

/*
 * Durably changes the stored file, and reads the result into the empty `file`.
 * Returns QRES_E_LIMIT if there is no room, QRES_E_DATA if it is damaged, and
 * QRES_E_STATE if another process has the lock.
 */
int dashboard_file_change(struct dashboard_file *file, const char *state,
                          const struct dashboard_edit *edit,
                          struct fault *fault);
/*
 * Durably adds or replaces a device in constant time, and updates `file`, which
 * was read before. Returns QRES_E_FOUND, without a reason, if that takes
 * dashboard_file_change(), or else the errors of that function.
 */
int dashboard_file_append(struct dashboard_file *file, const char *state,
                          const struct dashboard_record *device,
                          struct fault *fault);
void dashboard_file_free(struct dashboard_file *file);

#endif

/*
 * file_kinds.h: verifies and repairs each kind of file in a state directory.
 *
 * Module: replica/backup. Internal to the module. Spec: spec/damage.md 6.
 */
#ifndef QRES_FILE_KINDS_H
#define QRES_FILE_KINDS_H

#include "damage_report.h"

struct examined_file {
    const char *state;
    const char *stream; /* or NULL */
    const char *path;   /* begins with `state` and a slash */
    char outcome[200];  /* of its repair */
};

struct file_kind {
    /* Returns 0, QRES_E_FOUND if the file is gone, or its damage. */
    int (*verify)(const struct examined_file *file, struct fault *damage);
    int (*repair)(struct examined_file *file, struct fault *fault);
    bool is_table; /* a .qres file */
};

extern const struct file_kind segment_file_kind;
extern const struct file_kind day_file_kind;
extern const struct file_kind tail_file_kind;
extern const struct file_kind rollup_file_kind;
extern const struct file_kind retained_file_kind; /* a rollup of expired rows */
extern const struct file_kind log_file_kind;
extern const struct file_kind catalog_file_kind;
extern const struct file_kind owner_file_kind;
extern const struct file_kind continuous_file_kind;
extern const struct file_kind pins_file_kind;
extern const struct file_kind tombstone_file_kind;

static inline const char *examined_name(const struct examined_file *file) {
    return file->path + strlen(file->state) + 1;
}

enum failure_cause {
    CAUSE_DAMAGE,    /* of its content, or of the disk below it */
    CAUSE_NO_ACCESS, /* it may be intact, but is protected or too new */
    CAUSE_TRANSIENT  /* such as a lack of memory or descriptors */
};

/* Why reading the file failed with `result`. Only damage justifies a repair. */
enum failure_cause examined_cause(const struct examined_file *file, int result);

/* Durably links or copies the file to STATE/damage/files. */
int examined_keep(const struct examined_file *file, struct fault *fault);
/*
 * Precedes every change to the file: keeps it, sets the outcome, and records
 * that as a loss if it `is_loss`.
 */
int examined_set_aside(struct examined_file *file, bool is_loss,
                       const char *outcome, struct fault *fault);
int examined_remove(const struct examined_file *file, struct fault *fault);

#endif

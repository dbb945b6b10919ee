/*
 * backup_list.h: the list of a backup's files.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 2. Internal to the
 * module.
 */
#ifndef QRES_BACKUP_LIST_H
#define QRES_BACKUP_LIST_H

#include "name_table.h"
#include "state_file.h"

/* Part of the format. */
#define BACKUP_META           "qres-backup"
#define BACKUP_MODE_DIRECTORY 0x4000u

struct backup_file {
    uint64_t mode;
    uint64_t size;
    uint64_t modified_s;
    uint64_t stamp;
    uint64_t digest;
    uint64_t staged;
    bool is_damaged; /* in the source; not stored */
    bool is_lost;    /* in the backup; not stored */
};

/* Zeroed is empty. */
struct backup_list {
    uint64_t time_s;
    uint64_t user;
    uint64_t group;
    struct name_table paths;
    ARRAY(struct backup_file) files; /* numbered like the paths */
    struct name_table problems;
};

static inline bool backup_is_directory(const struct backup_file *file) {
    return (file->mode & BACKUP_MODE_DIRECTORY) != 0;
}

static inline const char *backup_list_path(const struct backup_list *list,
                                           size_t index) {
    return (const char *)name_table_at(&list->paths, (uint32_t)index).text;
}

/* NULL if the path is not listed. */
struct backup_file *backup_list_find(const struct backup_list *list,
                                     const char *path);
/* Adds or replaces an entry. Returns 0 or QRES_E_MEMORY. */
int backup_list_put(struct backup_list *list, const char *path,
                    const struct backup_file *file);
/* Returns 0, QRES_E_DATA, QRES_E_VERSION or QRES_E_MEMORY. */
int backup_list_parse(struct backup_list *list, struct qres_cell bytes);
/* Fills an empty buffer. Returns 0 or QRES_E_MEMORY. */
int backup_list_format(const struct backup_list *list, struct qres_buffer *out);
/* Reads "list" or "pending" of a backup. Free the list in any case. */
int backup_list_read(struct backup_list *list, const char *root,
                     const char *name, struct fault *fault);
void backup_list_free(struct backup_list *list);

#endif

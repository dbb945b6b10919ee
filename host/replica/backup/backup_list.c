/*
 * backup_list.c: the list of a backup's files.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 2.
 */
#include "replica_backup_private.h"

#include <inttypes.h>

#define LIST_HEADER "qres backup 1 "
#define LIST_NUMBER "%" PRIx64 " "

struct backup_file *backup_list_find(const struct backup_list *list,
                                     const char *path) {
    uint32_t number = name_table_find(&list->paths, qres_cell_of(path));

    return number != NAME_NONE ? &list->files.items[number] : NULL;
}

int backup_list_put(struct backup_list *list, const char *path,
                    const struct backup_file *file) {
    uint32_t number;

    RETURN_IF_ERROR(ARRAY_RESERVE(&list->files, 1));
    number = name_table_add(&list->paths, qres_cell_of(path));
    if (number == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    list->files.items[number] = *file;
    list->files.count = list->paths.count;
    return QRES_OK;
}

static bool take_list_number(const char **at, uint64_t *number) {
    size_t size = strspn(*at, "0123456789abcdef");

    if (size == 0 || size > 16 || (*at)[size] != ' ') {
        return false;
    }
    *number = strtoull(*at, NULL, 16);
    *at += size + 1;
    return true;
}

static bool stays_inside(const char *path) {
    const char *wrapped = STATE_PATH("/%s/", path);

    return strlen(path) + 2 < STATE_PATH_SIZE &&
           strstr(wrapped, "//") == NULL && strstr(wrapped, "/./") == NULL &&
           strstr(wrapped, "/../") == NULL &&
           strstr(wrapped, "/" BACKUP_META "/") != wrapped;
}

static int parse_list_record(struct backup_list *list, const char *at) {
    struct backup_file file = {0};

    if (strncmp(at, "p ", 2) == 0) {
        return name_table_add(&list->problems, qres_cell_of(at + 2)) !=
                       NAME_NONE
                   ? QRES_OK
                   : QRES_E_MEMORY;
    }
    if (strncmp(at, "f ", 2) != 0) {
        return QRES_E_DATA;
    }
    at += 2;
    if (!take_list_number(&at, &file.mode) ||
        !take_list_number(&at, &file.size) ||
        !take_list_number(&at, &file.modified_s) ||
        !take_list_number(&at, &file.stamp) ||
        !take_list_number(&at, &file.digest) ||
        !take_list_number(&at, &file.staged) || !stays_inside(at)) {
        return QRES_E_DATA;
    }
    return backup_list_put(list, at, &file);
}

int backup_list_parse(struct backup_list *list, struct qres_cell bytes) {
    const char *at = (const char *)bytes.text;

    if (!checked_file_unseal(&bytes) || at[bytes.size - 1] != '\0') {
        return QRES_E_DATA;
    }
    if (strncmp(at, LIST_HEADER, strlen(LIST_HEADER)) != 0) {
        return QRES_E_VERSION;
    }
    at += strlen(LIST_HEADER);
    if (!take_list_number(&at, &list->time_s) ||
        !take_list_number(&at, &list->user) ||
        !take_list_number(&at, &list->group)) {
        return QRES_E_DATA;
    }
    while ((at += strlen(at) + 1) != (const char *)bytes.text + bytes.size) {
        RETURN_IF_ERROR(parse_list_record(list, at));
    }
    return QRES_OK;
}

int backup_list_format(const struct backup_list *list,
                       struct qres_buffer *out) {
    RETURN_IF_ERROR(state_file_print(
        out, LIST_HEADER LIST_NUMBER LIST_NUMBER LIST_NUMBER "%c", list->time_s,
        list->user, list->group, 0));
    for (size_t i = 0; i < list->files.count; i++) {
        const struct backup_file *file = &list->files.items[i];

        RETURN_IF_ERROR(state_file_print(
            out,
            "f " LIST_NUMBER LIST_NUMBER LIST_NUMBER LIST_NUMBER LIST_NUMBER
                LIST_NUMBER "%s%c",
            file->mode, file->size, file->modified_s, file->stamp, file->digest,
            file->staged, backup_list_path(list, i), 0));
    }
    for (uint32_t i = 0; i < list->problems.count; i++) {
        RETURN_IF_ERROR(state_file_print(
            out, "p %s%c", (const char *)name_table_at(&list->problems, i).text,
            0));
    }
    return checked_file_seal(out);
}

int backup_list_load(struct backup_list *list, const char *path,
                     struct fault *fault) {
    struct qres_buffer bytes = {0};
    int result;

    RETURN_IF_ERROR(state_file_read(path, &bytes, fault));
    result = backup_list_parse(list, qres_buffer_view(&bytes));
    qres_buffer_free(&bytes);
    if (result != QRES_OK) {
        return fault_set(
            fault, result, "%.100s: %s", path,
            result == QRES_E_VERSION
                ? "written by a newer version of QRES; use that version"
                : "the list of files is damaged; see \"Back up and restore\" "
                  "in the manual");
    }
    return QRES_OK;
}

int backup_list_read(struct backup_list *list, const char *root,
                     const char *name, struct fault *fault) {
    RETURN_IF_ERROR(
        backup_list_load(list, BACKUP_META_PATH(root, name), fault));
    for (size_t i = 0; i < list->files.count && strcmp(name, "list") == 0;
         i++) {
        list->files.items[i].staged = 0;
    }
    return QRES_OK;
}

void backup_list_free(struct backup_list *list) {
    name_table_free(&list->paths);
    name_table_free(&list->problems);
    ARRAY_FREE(&list->files);
}

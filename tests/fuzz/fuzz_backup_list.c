/*
 * fuzz_backup_list.c: the list of a backup's files.
 *
 * Tests: fuzz of module backup. The input lacks the checksum. An accepted list
 * names nothing outside the backup, and is accepted when written again.
 */
#include "fuzz.h"
#include "replica_backup_private.h"

static void check_list(const struct backup_list *list) {
    struct qres_buffer bytes = {0};
    struct backup_list copy = {0};

    for (size_t i = 0; i < list->files.count; i++) {
        const char *path = backup_list_path(list, i);

        FUZZ_REQUIRE(path[0] != '/' && strncmp(path, "../", 3) != 0 &&
                     strstr(path, "/../") == NULL);
    }
    FUZZ_REQUIRE(backup_list_format(list, &bytes) == QRES_OK);
    FUZZ_REQUIRE(backup_list_parse(&copy, qres_buffer_view(&bytes)) == QRES_OK);
    FUZZ_REQUIRE(copy.files.count == list->files.count);
    backup_list_free(&copy);
    qres_buffer_free(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct backup_list list = {0};
    struct qres_buffer bytes = {0};

    if (size != 0 && qres_buffer_put(&bytes, data, size) == QRES_OK &&
        checked_file_seal(&bytes) == QRES_OK &&
        backup_list_parse(&list, qres_buffer_view(&bytes)) == QRES_OK) {
        check_list(&list);
    }
    backup_list_free(&list);
    qres_buffer_free(&bytes);
    return 0;
}

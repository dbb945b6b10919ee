/*
 * store_client.c: saves words in a model store or a journal on disk.
 *
 * Tests: support of failing_writes.py.
 *
 *   store_client store|journal DIRECTORY WORD...
 *
 * Prints the newest word that it finds, or "-", then each word that was saved
 * successfully. It continues after a failed save.
 */
#include <stdio.h>
#include <string.h>

#include "qres/journal.h"
#include "store_folder.h"

#define WORD_SIZE 64

static void print_newest(int result, const char *word, uint32_t size) {
    (void)printf("%.*s\n", result == QRES_OK ? (int)size : 1,
                 result == QRES_OK ? word : "-");
}

static int use_store(const struct qres_storage *storage, char **words) {
    const struct qres_store_config config = {QRES_STORE_UNLIMITED, 1};
    struct qres_store store;
    char newest[WORD_SIZE];
    uint32_t size = 0;
    uint64_t now_us = 0;
    int result;

    if (qres_store_open(&store, storage, &config, now_us) != QRES_OK) {
        return 3;
    }
    result = qres_store_load(&store, newest, sizeof newest, &size);
    print_newest(result, newest, size);
    for (; *words != NULL; words++) {
        enum qres_save outcome;

        if (qres_store_save(&store, ++now_us, *words, (uint32_t)strlen(*words),
                            &outcome) == QRES_OK) {
            (void)puts(*words);
        }
    }
    return 0;
}

static int use_journal(struct qres_storage *storage, char **words) {
    struct qres_journal journal;
    char newest[WORD_SIZE];
    uint32_t size = 0;
    int result;

    storage->slot_size = 2 * QRES_JOURNAL_UNIT; /* two short records an area */
    if (qres_journal_open(&journal, storage) != QRES_OK) {
        return 3;
    }
    result = qres_journal_last(&journal, newest, sizeof newest, &size);
    print_newest(result, newest, size);
    for (; *words != NULL; words++) {
        if (qres_journal_append(&journal, *words, (uint32_t)strlen(*words)) ==
            QRES_OK) {
            (void)puts(*words);
        }
    }
    return 0;
}

int main(int count, char **words) {
    struct store_folder folder;
    struct qres_storage storage;
    int code;

    if (count < 3) {
        (void)fputs("usage: see store_client.c\n", stderr);
        return 2;
    }
    if (store_folder_open(&folder, words[2], "model", &storage) != QRES_OK) {
        return 3;
    }
    code = strcmp(words[1], "store") == 0 ? use_store(&storage, words + 3)
                                          : use_journal(&storage, words + 3);
    store_folder_close(&folder);
    return code;
}

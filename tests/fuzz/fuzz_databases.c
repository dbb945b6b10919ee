/*
 * fuzz_databases.c: any bytes as a catalog, an owner file and a stream name.
 *
 * Tests: fuzz of host/store/archive. Whatever is accepted survives a round
 * trip.
 */
#include "fuzz.h"
#include "state_file.h"
#include "store_archive_private.h"

static void try_catalog(struct qres_cell text) {
    struct database_catalog first = {0};
    struct database_catalog second = {0};
    struct qres_buffer printed = {0};
    struct stream_owner owner;

    (void)stream_owner_parse(text, &owner);
    if (database_catalog_parse(&first, text) == QRES_OK &&
        database_catalog_print(&first, &printed) == QRES_OK) {
        FUZZ_REQUIRE(database_catalog_parse(
                         &second, qres_buffer_view(&printed)) == QRES_OK);
        FUZZ_REQUIRE(first.databases.count == second.databases.count);
        FUZZ_REQUIRE(database_policy_days(&first).shortest ==
                     database_policy_days(&second).shortest);
    }
    database_catalog_free(&first);
    database_catalog_free(&second);
    qres_buffer_free(&printed);
}

static void try_typed_name(const char *typed) {
    char stored[STREAM_NAME_SIZE];
    char shown[STREAM_NAME_SIZE];
    char resolved[STREAM_NAME_SIZE];

    if (typed != NULL && stream_name_resolve(typed, stored)) {
        FUZZ_REQUIRE(stream_name_is_stored(stored) &&
                     strchr(stored, '/') == NULL);
        stream_name_show(stored, shown);
        FUZZ_REQUIRE(stream_name_resolve(shown, resolved));
        FUZZ_REQUIRE(strcmp(resolved, stored) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *typed = size == 0 ? NULL : strndup((const char *)data, size);
    struct qres_buffer sealed = {0};

    try_typed_name(typed);
    try_catalog((struct qres_cell){data, size});
    if (size != 0 && qres_buffer_put(&sealed, data, size) == QRES_OK &&
        checked_file_seal(&sealed) == QRES_OK) {
        try_catalog(qres_buffer_view(&sealed));
    }
    qres_buffer_free(&sealed);
    free(typed);
    return 0;
}

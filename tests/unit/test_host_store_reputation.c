/*
 * test_host_store_reputation.c: whom a member trusts, as people read it.
 *
 * Tests: host room store.
 */
#include "rows.h"

#include "fault.h"
#include "store_folder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void read_back(const char *path, char *text, size_t size) {
    FILE *file = fopen(path, "r");
    size_t got;

    assert_non_null(file);
    got = fread(text, 1, size - 1, file);
    text[got] = '\0';
    assert_int_equal(fclose(file), 0);
}

static void says_who_is_trusted(void **state) {
    const char *top = getenv("TMPDIR");
    struct qres_reputation reputation = {0};
    struct fault fault = {0};
    char path[512];
    char text[512];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/reputation_%ld.json",
                   top != NULL ? top : "/tmp", (long)getpid());
    assert_int_equal(reputation_write(&reputation, path, &fault), QRES_OK);
    read_back(path, text, sizeof text);
    assert_string_equal(text, "{\n  \"authors\": [\n  ]\n}\n");
    qres_reputation_note(&reputation, 7, QRES_VERDICT_GOOD);
    for (int i = 0; i < 4; i++) {
        qres_reputation_note(&reputation, 12, QRES_VERDICT_HARM);
    }
    assert_int_equal(reputation_write(&reputation, path, &fault), QRES_OK);
    read_back(path, text, sizeof text);
    assert_string_equal(
        text, "{\n  \"authors\": [\n"
              "    {\"author\": 7, \"points\": 0.52, \"words\": 1, "
              "\"trusted\": true, \"trusted_in_windows\": 0},\n"
              "    {\"author\": 12, \"points\": 0.18, \"words\": 4, "
              "\"trusted\": false, \"trusted_in_windows\": 9}\n  ]\n}\n");
    assert_int_equal(unlink(path), 0);
}

static void names_what_is_wrong(void **state) {
    const struct qres_reputation reputation = {0};
    struct fault fault = {0};

    (void)state;
    assert_int_not_equal(
        reputation_write(&reputation, "/dev/null/reputation.json", &fault),
        QRES_OK);
    assert_true(fault.reason[0] != '\0');
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, says_who_is_trusted);
    ROWS_TEST(&rows, names_what_is_wrong);
    return rows_run("host_store_reputation", &rows);
}

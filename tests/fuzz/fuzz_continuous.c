/*
 * fuzz_continuous.c: any bytes as a file of continuous queries or their runs.
 *
 * Tests: fuzz of archive and influxql. The checksum is added here. The text of
 * a definition does not change when it is parsed and printed a second time.
 */
#include "continuous_list.h"
#include "fuzz.h"
#include "query_influxql_private.h"
#include "state_file.h"
#include "store_archive_private.h"

/* NOLINTNEXTLINE(misc-no-recursion): bounded by IQL_SUBQUERY_MAX */
static void name_places(struct iql_source *source) {
    for (; source != NULL; source = source->next) {
        source->database = source->policy = "p";
        if (source->subquery != NULL) {
            name_places(source->subquery->sources);
        }
    }
}

/* Allocated; NULL if the text is refused. */
static char *print_again(const char *text) {
    const struct influxql_request request = {.point_max = 5000};
    struct iql_query query;
    struct iql_printer printer = {.query = &query};
    const struct iql_continuous *continuous;

    iql_query_open(&query, &request);
    continuous = iql_read_continuous(&query, text);
    if (continuous != NULL) {
        name_places(continuous->select->target);
        name_places(continuous->select->sources);
        iql_print(&printer, "CREATE CONTINUOUS QUERY q ON p BEGIN ");
        iql_print_select(&printer, continuous->select);
        iql_print(&printer, " END");
    }
    iql_query_close(&query);
    return (char *)printer.text.data;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    for (unsigned is_runs = 0; is_runs < 2; is_runs++) {
        struct continuous_list list = {0};
        int result;

        FUZZ_REQUIRE(qres_buffer_put(&list.text, data, size) == QRES_OK);
        FUZZ_REQUIRE(checked_file_seal(&list.text) == QRES_OK);
        result = continuous_list_parse(&list, &list.text, is_runs != 0);
        FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_DATA);
        for (size_t i = 0; i < list.queries.count; i++) {
            char *first = print_again(list.queries.items[i].text);
            char *second = first == NULL ? NULL : print_again(first);

            FUZZ_REQUIRE(second == NULL || strcmp(first, second) == 0);
            free(first);
            free(second);
        }
        continuous_list_free(&list);
    }
    return 0;
}

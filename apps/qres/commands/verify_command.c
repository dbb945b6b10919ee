/*
 * verify_command.c: qres verify: says whether files are whole.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base_json.h"
#include "choices.h"
#include "options.h"
#include "reading.h"
#include "visible.h"
#include "work_list.h"

#define VERDICT_FAULTS_MAX 20 /* see struct qres_checked */

struct verdict {
    struct reading from; /* the first: the context of the library's calls */
    struct qres_checked checked;
    struct fault faults[VERDICT_FAULTS_MAX];
    size_t fault_count;
};

static void take_fault(void *context, const struct qres_failure *what) {
    struct verdict *verdict = context;

    if (verdict->fault_count < VERDICT_FAULTS_MAX) {
        reading_fault(&verdict->faults[verdict->fault_count++], what);
    }
}

static void print_json(struct json *json, const struct verdict *verdict) {
    json_open(json, NULL, '{');
    json_text(json, "file", verdict->from.in.name);
    json_bool(json, "good", verdict->fault_count == 0);
    json_count(json, "rows", verdict->checked.row_count);
    json_count(json, "groups", verdict->checked.group_count);
    json_count(json, "pages", verdict->checked.page_count);
    json_open(json, "faults", '[');
    for (size_t i = 0; i < verdict->fault_count; i++) {
        const struct fault *fault = &verdict->faults[i];

        json_open(json, NULL, '{');
        json_text(json, "code", qres_result_name(fault->result));
        json_text(json, "reason", fault->reason);
        if (fault->has_offset) {
            json_count(json, "offset", fault->offset);
        }
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

static void print_good(const struct verdict *verdict) {
    const struct qres_checked *checked = &verdict->checked;

    visible_print(stderr,
                  "%s: OK, %" PRIu64 " row%s, %" PRIu64 " row group%s, %" PRIu64
                  " page%s\n",
                  verdict->from.in.name, checked->row_count,
                  checked->row_count == 1 ? "" : "s", checked->group_count,
                  checked->group_count == 1 ? "" : "s", checked->page_count,
                  checked->page_count == 1 ? "" : "s");
}

/* Damage is the answer no; a file that cannot be read is no answer. */
static enum exit_code say_faults(const struct verdict *verdict) {
    enum exit_code worst = EXIT_CODE_DONE;

    for (size_t i = 0; i < verdict->fault_count; i++) {
        enum exit_code code = fault_say_advice(
            &verdict->faults[i], verdict->from.in.name,
            "; restore a backup, or recover any readable rows with "
            "`qres cat --partial`",
            ADVICE_CAT);

        code = code == EXIT_CODE_DATA ? EXIT_CODE_NO : code;
        worst = code > worst ? code : worst;
    }
    return worst;
}

static void find_verdict(const struct options *options,
                         const struct work_item *item,
                         struct verdict *verdict) {
    const char *path = item->path;
    const struct qres_options how = {
        .prior = options->prior,
        .threads = item->threads != 0 ? item->threads - 1 : 0};
    struct qres_options wish = reading_begin(&verdict->from, &path, &how);

    wish.failure = take_fault;
    progress_bar_begin(&verdict->from.progress, path, verdict->from.in.size,
                       item->shows_progress);
    (void)qres_verify(path, &wish, &verdict->checked, NULL);
    progress_bar_end(&verdict->from.progress);
}

/* A failure is left to verify_one: other files may have used up a resource. */
static void prepare_verdict(const struct options *options,
                            struct work_item *item, void *context) {
    struct verdict *verdict = calloc(1, sizeof *verdict);

    (void)context;
    if (verdict == NULL) {
        return;
    }
    find_verdict(options, item, verdict);
    if (verdict->fault_count == 0) {
        item->prepared = verdict;
    } else {
        reading_close(&verdict->from);
        free(verdict);
    }
}

static enum exit_code verify_one(const struct options *options,
                                 struct work_item *item, struct json *json,
                                 void *context) {
    struct verdict own = {.fault_count = 0};
    struct verdict *verdict = item->prepared != NULL ? item->prepared : &own;
    enum exit_code code;

    (void)context;
    if (item->prepared == NULL) {
        find_verdict(options, item, verdict);
    }
    if (options->json) {
        print_json(json, verdict);
    } else if (verdict->fault_count == 0 && !options->quiet) {
        (void)fputs(item->counter, stderr);
        print_good(verdict);
    }
    item->rows = verdict->checked.row_count;
    item->input_size = verdict->from.in.size;
    code = say_faults(verdict);
    reading_close(&verdict->from);
    free(item->prepared);
    return code;
}

enum exit_code run_verify(const struct options *options) {
    enum exit_code code = choice_of_prior(NULL, options->prior);

    return code != EXIT_CODE_DONE
               ? code
               : work_list_run(options, COMMAND_VERIFY, prepare_verdict,
                               verify_one, NULL);
}

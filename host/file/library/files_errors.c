/*
 * files_errors.c: errors, notices and the locale at the library's boundary.
 *
 * Module: file/library.
 */
#include <stdio.h>
#include <string.h>

#include "open_file.h"

void files_enter(struct files_locale *locale) {
    c_locale_enter(&locale->scope);
}

void files_leave(struct files_locale *locale) {
    c_locale_leave(&locale->scope);
}

/* Inner sentences name the options of the command. */
static void put_reason(char *out, size_t size, const char *reason) {
    static const char *const words[][2] = {
        {"; use -f to overwrite it", ""},
        {", or use --type for raw samples", ""},
        {"; for raw samples, specify --type and --channels", ""},
        {"; specify the prior file with --prior", "; pass its path as prior"},
        {"--time-format", "time_format"},
        {"--from", "start"},
        {"--to", "stop"},
        {"--columns", "names"},
        {"--column-types", "column_types"},
        {"--max-error-rel", "max_error_rel"},
        {"--max-error", "max_error"},
        {"--channels", "channels"},
        {"--encoding", "encoding"},
        {"--header", "header"},
        {"--partial", "partial"},
        {"--skip", "skip"},
        {"--type", "type"},
        {"--time", "time"}};
    size_t used = 0;

    while (*reason != '\0' && used + 1 < size) {
        size_t i = 0;

        while (i < sizeof words / sizeof words[0] &&
               strncmp(reason, words[i][0], strlen(words[i][0])) != 0) {
            i++;
        }
        if (i < sizeof words / sizeof words[0]) {
            used +=
                (size_t)snprintf(out + used, size - used, "%s", words[i][1]);
            reason += strlen(words[i][0]);
        } else {
            out[used++] = *reason++;
        }
    }
    out[used < size ? used : size - 1] = '\0';
}

int files_fail(const char *name, const struct fault *fault,
               struct qres_error *error) {
    char place[40] = "";
    char reason[2 * sizeof fault->reason - sizeof place]; /* both fit below */
    char named[sizeof reason];

    if (fault->result == QRES_OK || error == NULL) {
        return fault->result;
    }
    put_reason(reason, sizeof reason,
               fault->reason[0] != '\0' ? fault->reason
                                        : qres_result_text(fault->result));
    if (fault->has_offset) {
        (void)snprintf(place, sizeof place, " (at byte %llu)",
                       (unsigned long long)fault->offset);
    }
    error->code = fault->result;
    (void)snprintf(error->text, sizeof error->text, "%.80s%s: %s%s%s",
                   strlen(name) > 80 ? "..." : "",
                   strlen(name) > 80 ? name + strlen(name) - 77 : name,
                   foreign_name_files(reason, name, NULL, named, sizeof named),
                   fault_remedy(fault, FAULT_SEE_MANUAL, FAULT_SEE_MANUAL),
                   place);
    return fault->result;
}

int files_fail_at(const struct qres_file *file, const struct fault *fault,
                  struct qres_error *error) {
    const struct qres_options *options = &file->options;
    const char *name = file->blamed != NULL ? file->blamed : file->name;
    struct qres_failure parts = {
        fault->result, name,
        fault->reason[0] != '\0' ? fault->reason
                                 : qres_result_text(fault->result),
        fault->has_offset ? fault->offset : UINT64_MAX};

    if (fault->result != QRES_OK && options->failure != NULL) {
        struct c_locale *locale = c_locale_suspend();

        options->failure(options->context, &parts);
        c_locale_resume(locale);
    }
    return files_fail(name, fault, error);
}

int files_fail_early(const struct qres_options *options,
                     struct qres_error *error) {
    struct fault fault = {0};
    struct qres_file nowhere = {.name = "memory"};

    if (options != NULL) {
        nowhere.options = *options;
    }
    (void)fault_set(&fault, QRES_E_MEMORY, "out of memory");
    return files_fail_at(&nowhere, &fault, error);
}

void files_notice(const struct qres_file *file, const char *text) {
    struct qres_error notice = {0};
    const char *name = file->blamed != NULL ? file->blamed : file->name;
    size_t size = strlen(name);

    if (file->options.notice != NULL) {
        struct c_locale *locale = c_locale_suspend();

        (void)snprintf(notice.text, sizeof notice.text, "%s: %s",
                       name + (size > 100 ? size - 100 : 0), text);
        file->options.notice(file->options.context, &notice);
        c_locale_resume(locale);
    }
}

void files_notice_options(const struct qres_file *file, const char *text) {
    char worded[400];

    put_reason(worded, sizeof worded, text);
    files_notice(file, worded);
}

int files_incomplete(const struct qres_file *file, struct fault *fault,
                     int result, const char *cause) {
    char text[400];

    if (file->options.partial == 0) {
        return fault_set(fault, result, "%.170s; --partial reads the rest",
                         cause);
    }
    (void)snprintf(text, sizeof text, "%s; " FILES_PARTIAL, cause);
    files_notice_options(file, text);
    return QRES_OK;
}

void files_say_omitted(const struct qres_file *file,
                       const struct qres_counts *counts) {
    unsigned long long count = counts->odd_rows + counts->unread_rows;
    char text[120];

    if (count != 0 && file->options.partial != 0) {
        (void)snprintf(
            text, sizeof text, "skipped %llu %srow%s%s; " FILES_PARTIAL, count,
            counts->unread_rows == 0 ? "malformed " : "", count == 1 ? "" : "s",
            counts->unread_rows == 0 ? "" : " without a valid timestamp");
        files_notice(file, text);
    }
}

int files_skip_damage(const struct qres_file *file, struct fault *fault) {
    const struct fault damage = *fault;
    char cause[sizeof damage.reason + 40];

    if (!damage.has_offset || file->omits_rows ||
        (damage.result != QRES_E_DATA && damage.result != QRES_E_CHECKSUM &&
         damage.result != QRES_E_END)) {
        return damage.result;
    }
    (void)snprintf(cause, sizeof cause, "%s (at byte %llu)", damage.reason,
                   (unsigned long long)damage.offset);
    *fault = file->options.partial != 0
                 ? (struct fault){0}
                 : (struct fault){.has_offset = true, .offset = damage.offset};
    return files_incomplete(file, fault, damage.result,
                            fault->has_offset ? damage.reason : cause);
}

int files_check_end(const struct qres_file *file, struct fault *fault) {
    const char *loss = qres_json_loss(&file->printer.spelled.how);

    if (loss != NULL) {
        RETURN_IF_ERROR(files_incomplete(file, fault, QRES_E_DATA, loss));
    }
    if (!file->printer.index.is_complete) {
        (void)fault_at(fault, QRES_E_END, file->printer.index.end,
                       "truncated file: no further complete chunk");
    }
    return files_skip_damage(file, fault);
}

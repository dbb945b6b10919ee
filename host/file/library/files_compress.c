/*
 * files_compress.c: a whole file of any kind as a .qres file.
 *
 * Module: file/library; door: qres-files.h.
 */
#include <string.h>

#include "file_library_private.h"
#include "file_wal.h"
#include "files_rows.h"
#include "open_file.h"
#include "thread_pool.h"
#include "output_name.h"
#include "native_only.h"

struct making {
    struct qres_file *from;
    struct compress_job job;
    struct dialect_scope scope;
    struct output out;
    struct row_tail tail; /* that an old file of that name may have */
    struct pack_counts counts;
};

/* ---- how ---------------------------------------------------------------- */

static int choose_type(const char *name, uint32_t *type, struct fault *fault) {
    for (unsigned i = 0; i < QRES_TYPE_BYTES && name != NULL; i++) {
        if (strcmp(name, type_name((enum qres_type)i)) == 0) {
            *type = i + 1;
            return QRES_OK;
        }
    }
    return name == NULL ? QRES_OK
                        : fault_set(fault, QRES_E_ARG,
                                    "invalid type '%.40s': expected i8 to i64, "
                                    "u8 to u64, f32 or f64",
                                    name);
}

static int choose_level(struct pack_job *job, const char *name,
                        struct fault *fault) {
    if (name == NULL && job->prior.bytes == NULL) {
        job->level = QRES_LEVEL_STANDARD;
        return QRES_OK;
    }
    if (level_choose(name, &job->level, fault) != QRES_OK) {
        return fault->result;
    }
    if (job->prior.bytes != NULL && job->level != QRES_LEVEL_EDGE &&
        job->level != QRES_LEVEL_BEST) {
        return fault_set(
            fault, QRES_E_ARG,
            "a prior (a model from `qres train`) requires level edge or best");
    }
    return QRES_OK;
}

static int check_how(const struct qres_compression *how, struct fault *fault) {
    uint64_t later = 0;

    if (how->format != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "how: format must be NULL; a file gets the oldest "
                         "format that can store it");
    }
    for (size_t i = 0; i < sizeof how->later / sizeof how->later[0]; i++) {
        later |= how->later[i];
    }
    return later == 0 && how->replaces <= 1 && how->names_prior <= 1 &&
                   how->channels <= UINT32_MAX && how->skip <= UINT32_MAX
               ? QRES_OK
               : fault_set(
                     fault, QRES_E_ARG,
                     "how: later must be 0, replaces and names_prior must be 0 "
                     "or 1, and channels and skip must fit in 32 bits");
}

/* Finds out what the input is, and how it is to be coded. */
static int look(struct making *making, const struct qres_compression *how,
                struct fault *fault) {
    struct input_choice input =
        files_hints_choice(&making->from->hints, &making->from->in);
    struct pack_job *job = &making->job.pack;
    int result = check_how(how, fault);

    input.channels = (uint32_t)how->channels;
    input.header = how->header != NULL ? how->header : input.header;
    input.skip = how->skip != 0 ? (uint32_t)how->skip : input.skip;
    job->in = &making->from->in;
    job->out = &making->out;
    job->format = QRES_FORMAT_NEWEST;
    job->progress.call = making->from->options.progress;
    job->progress.context = making->from->options.context;
    job->choice = (struct bound_choice){.absolute = how->max_error,
                                        .relative = how->max_error_rel};
    job->time = making->from->time;
    job->column_types = making->from->hints.column_types;
    job->prior.bytes = making->from->prior.prior.bytes;
    job->prior.digest =
        how->names_prior != 0 ? making->from->prior.prior.digest : NULL;
    if (result == QRES_OK) {
        result = choose_level(job, how->level, fault);
    }
    if (result == QRES_OK) {
        result = choose_type(how->type, &input.type, fault);
    }
    return result == QRES_OK ? compress_job_open(&making->job, &input, fault)
                             : result;
}

/* ---- the file ----------------------------------------------------------- */

static bool is_own_input(const struct input *in, const char *path) {
    struct platform_status source;
    struct platform_status target;

    return in->name != NULL && platform_stat(in->name, &source) == 0 &&
           platform_stat(path, &target) == 0 &&
           platform_is_same_file(&source, &target);
}

static int open_output(struct making *making, const char *to,
                       const struct qres_compression *how,
                       struct fault *fault) {
    bool replaces = how->replaces != 0;
    int result;

    if (how->write != NULL) {
        return to == NULL ? output_call(&making->out, how->write,
                                        making->from->options.context, fault)
                          : fault_set(fault, QRES_E_ARG,
                                      "how: write and an output path are "
                                      "mutually exclusive");
    }
    QRES_ASSERT(to != NULL);
    RETURN_IF_ERROR(output_name_permit(to, ".qres", replaces, fault));
    if (NATIVE_ONLY(replaces && files_is_local(making->from) &&
                    is_own_input(&making->from->in, to))) {
        return fault_set(
            fault, QRES_E_ARG,
            "cannot overwrite an input file; choose another output");
    }
    result =
        strcmp(to, "-") != 0
            ? output_open(&making->out, to, replaces, fault)
            : fault_set(
                  fault, QRES_E_ARG,
                  "standard output is not supported here; specify a file name");
    if (result == QRES_OK && making->out.temporary == NULL) {
        result = fault_set(
            fault, QRES_E_ARG,
            "not a regular file; pipes and devices are not supported here");
    }
    if (result == QRES_OK) {
        output_like(&making->out, &making->from->in, true);
        result = row_tail_claim(&making->tail, to, replaces, fault);
    }
    fault->is_output = result != QRES_OK;
    return result;
}

static void find_scope(struct making *making,
                       const struct qres_compression *how) {
    const struct qres_file *from = making->from;
    struct dialect_scope *scope = &making->scope;
    bool is_local = files_is_local(from);

    scope->input = is_local ? from->name : "";
    scope->hints = (struct qres_text_hints){
        .header = how->header != NULL ? how->header : from->hints.header,
        .skip = how->skip != 0 ? how->skip : from->hints.skip,
        .encoding = from->hints.encoding};
    scope->has_all_inputs &= is_local;
    making->job.pack.dialect = (struct dialect_source){dialect_survey, scope};
}

static int write_all(struct making *making, struct fault *fault) {
    struct qres_threads *threads = files_threads(making->from);
    int result;

    making->job.pack.crew = qres_threads_crew(threads);
    result = pack(&making->job.pack, &making->counts, fault);
    qres_threads_close(threads);
    return result == QRES_OK ? fold_replace(&making->out, &making->tail, fault)
                             : result;
}

static void tell(const struct making *making, struct qres_compressed *made) {
    const char *uncut =
        table_limits_exceeded(&making->job.head, &making->job.pack);
    char doubt[PREAMBLE_DOUBT_SIZE];

    if (preamble_describe_doubt(&making->job.head.dialect,
                                &making->job.head.choice, doubt)) {
        files_notice(making->from, doubt);
    }
    if (making->from->in.is_unpacked) {
        files_notice(making->from, "gzip input was unpacked; decompression "
                                   "restores the contents, not the gzip file");
    }
    if (making->counts.time_warning[0] != '\0') {
        files_notice_options(making->from, making->counts.time_warning);
    }
    if (uncut != NULL) {
        files_notice(making->from, uncut);
    }
    if (made != NULL) {
        *made = (struct qres_compressed){
            making->counts.rows,   making->counts.columns,
            making->counts.bytes,  making->out.size,
            making->counts.mended, pack_suffix(&making->job.pack) + 1};
    }
}

static int compress_file(const char *from, struct dialect_scope scope,
                         const struct qres_compression *how,
                         const struct qres_options *options,
                         struct qres_compressed *made,
                         struct qres_error *error) {
    static const struct qres_compression usual;
    struct making making = {
        .scope = scope, .out = {.fd = -1}, .tail = {.fd = -1}};
    const char *to = scope.path;
    struct fault fault = {0};
    struct files_locale locale;

    how = how != NULL ? how : &usual;
    files_enter(&locale);
    making.from = files_begin(from, options, &fault);
    if (fault.result == QRES_OK) {
        find_scope(&making, how);
    }
    if (fault.result == QRES_OK && look(&making, how, &fault) == QRES_OK &&
        open_output(&making, to, how, &fault) == QRES_OK &&
        write_all(&making, &fault) == QRES_OK) {
        tell(&making, made);
        if (to != NULL && output_name_misleads(to, ".qres")) {
            files_notice(making.from, OUTPUT_NAME_WARNING);
        }
        if (to != NULL && making.job.pack.column_types != NULL) {
            files_types_check(to, &making.from->options);
        }
    }
    row_tail_close(&making.tail);
    output_close(&making.out);
    compress_job_close(&making.job);
    files_leave(&locale);
    if (making.from == NULL) {
        return files_fail_early(options, error);
    }
    if (fault.is_output) {
        making.from->blamed = to;
    }
    (void)files_fail_at(making.from, &fault, error);
    qres_file_close(making.from);
    return fault.result;
}

int qres_compress_file(const char *from, const char *to,
                       const struct qres_compression *how,
                       const struct qres_options *options,
                       struct qres_compressed *made, struct qres_error *error) {
    return compress_file(from, (struct dialect_scope){.path = to}, how, options,
                         made, error);
}

int files_compress_in_tree(const char *from, const char *to,
                           const struct qres_compression *how,
                           const struct qres_options *options,
                           struct qres_compressed *made,
                           struct qres_error *error) {
    const struct dialect_scope scope = {.path = to, .has_all_inputs = true};

    return compress_file(from, scope, how, options, made, error);
}

/*
 * dataset_streams.c: refuses the daily files of a stream if they lack rows.
 *
 * Module: file/dataset. Spec: spec/damage.md 5. A dataset is opened before its
 * time range is known, so a loss on any listed day counts.
 */
#include <stdlib.h>
#include <string.h>

#include "damage_report.h"
#include "file_dataset_private.h"
#include "state_file.h"

/* Only the start of a pattern is compared, so it may select too many days. */
static int find_first_loss(const char *state, const char *stream,
                           const char *pattern, struct fault *loss) {
    const struct loss_search search = {
        state, stream, .last_day = DAMAGE_LAST_DAY, .has_tails = true};
    struct damage_list found = {0};
    int result = stream_losses_list(&search, &found);

    for (size_t i = 0; i < found.count; i++) {
        if (found.items[i].first_day == 0 ||
            strncmp(platform_base_name(found.items[i].file), pattern,
                    strcspn(pattern, "*?[")) == 0) {
            (void)damage_report_fail(&found.items[i], loss);
        }
    }
    ARRAY_FREE(&found);
    return result;
}

/* Shortens STATE/archive/STREAM to STATE, and returns STREAM or NULL. */
static const char *split_stream_path(char *path) {
    char *slash = strrchr(path, '/');
    char *archive;

    if (slash == NULL) {
        return NULL;
    }
    *slash = '\0';
    archive = strrchr(path, '/');
    if (archive == NULL || strcmp(archive, "/archive") != 0) {
        return NULL;
    }
    *archive = '\0';
    return slash + 1;
}

int dataset_check_stream(struct qres_dataset *dataset, const char *directory,
                         const char *pattern, struct fault *fault) {
    /* The path as it is given comes first: archive/ may be a symbolic link. */
    char *state =
        STATE_PATH("%s%.*s", platform_root_size(directory) != 0 ? "" : "./",
                   (int)strlen(directory) - 1, directory);
    const char *stream = split_stream_path(state);
    char *real = NULL;
    struct fault loss = {0};
    int result = QRES_OK;

    if (stream == NULL) {
        state = real = platform_real_path(STATE_PATH("%s.", directory));
        stream = real != NULL ? split_stream_path(real) : NULL;
    }
    if (stream != NULL) {
        result = find_first_loss(state, stream, pattern, &loss);
    }
    if (stream != NULL && pattern[0] == '\0' &&
        platform_exists(STATE_PATH("%smeasurements", directory))) {
        (void)fault_set(&loss, QRES_E_DATA,
                        "the rows of its measurements would be missing; read "
                        "the stream with `qres query`");
    }
    free(real);
    return result == QRES_OK && loss.result != QRES_OK
               ? dataset_incomplete(dataset, directory, fault, "%s",
                                    loss.reason)
               : result;
}

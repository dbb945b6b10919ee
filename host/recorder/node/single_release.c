/*
 * single_release.c: the one noised change of a swarm with block privacy.
 *
 * Module: recorder/node. Spec: spec/join_file.md, "Block privacy".
 *
 * The change costs the whole budget, and may wait for days. Sending the same
 * noised values again after a restart costs nothing. They are saved before the
 * charge and sent only after it, so no crash can spend the budget without them.
 * A copy beside the join file outlasts a lost or restored state directory.
 */
#include "hook.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_platform.h"
#include "directories.h"
#include "fault.h"
#include "recorder_node_private.h"
#include "state_file.h"
#include "wall_clock.h"

#define RELEASE_MAGIC "QRSR"

enum {
    RELEASE_PATIENCE_S = 3 * 86400,
    RELEASE_PATIENCE_STEPS = 3,
    RELEASE_RESTART_S = 3600, /* for members that restart together */
    RELEASE_SHOWN_MAX = 72,   /* bytes of a path that fit into a refusal */
    RELEASE_MTIME_S = 2,      /* by which file systems round a time down */
    RELEASE_TIME_AT = 16,
    RELEASE_LOSS_AT = 24,
    RELEASE_VALUES_AT = 32
};

uint32_t single_release_patience_s(const struct node_host *host) {
    int64_t steps_s =
        (int64_t)(RELEASE_PATIENCE_STEPS * host->policy.period_us / 1000000);
    int64_t left_s =
        steps_s > RELEASE_PATIENCE_S ? steps_s : RELEASE_PATIENCE_S;
    int64_t waited_s = wall_clock_s() - host->release.made_s;

    left_s -= waited_s > 0 ? waited_s : 0;
    return left_s > RELEASE_RESTART_S ? (uint32_t)left_s : RELEASE_RESTART_S;
}

/* ---- the file ----------------------------------------------------------- */

/* Beside the join file's given name and, if that is a link, its target. */
struct release_copies {
    char paths[2][STATE_PATH_SIZE];
    size_t count;
};

static void list_release_copies(const struct node_host *host,
                                struct release_copies *copies) {
    char *target = platform_follow_links(host->join_path);

    (void)state_path(copies->paths[0], "%s.release", host->join_path);
    copies->count = 1;
    if (target != NULL && strcmp(target, host->join_path) != 0) {
        (void)state_path(copies->paths[copies->count++], "%s.release", target);
    }
    free(target);
}

static bool contains_release(const char *path, struct qres_cell payload) {
    struct qres_buffer bytes = {0};
    struct fault fault = {0};
    bool is_equal =
        checked_file_read(path, RELEASE_MAGIC, &bytes, &fault) == QRES_OK &&
        bytes.size == payload.size &&
        memcmp(bytes.data, payload.text, payload.size) == 0;

    qres_buffer_free(&bytes);
    return is_equal;
}

/* The owner may have put the copy into a read-only directory. */
static bool write_release(const struct node_host *host, const char *path,
                          bool is_copy) {
    size_t count = qres_training_coefficients(&host->file.training);
    uint8_t bytes[RELEASE_VALUES_AT + 4 * CHANGE_LANES_MAX];
    const struct qres_cell payload = {.text = bytes,
                                      .size = RELEASE_VALUES_AT + 4 * count};
    struct fault fault = {0};

    memcpy(bytes, host->blurring.name, sizeof host->blurring.name);
    qres_store64(bytes + RELEASE_TIME_AT, (uint64_t)host->release.made_s);
    qres_store64(bytes + RELEASE_LOSS_AT, host->release.loss);
    for (size_t i = 0; i < count; i++) {
        qres_store32(bytes + RELEASE_VALUES_AT + 4 * i,
                     (uint32_t)host->blurring.noised[i]);
    }
    if (checked_file_write(path, RELEASE_MAGIC, payload, &fault) != QRES_OK &&
        !(is_copy && contains_release(path, payload))) {
        news("%s", fault.reason);
        return false;
    }
    return true;
}

static bool read_release(struct node_host *host, const char *path) {
    size_t count = qres_training_coefficients(&host->file.training);
    struct blurring *blurring = &host->blurring;
    struct qres_buffer bytes = {0};
    struct fault fault = {0};
    bool is_own =
        checked_file_read(path, RELEASE_MAGIC, &bytes, &fault) == QRES_OK &&
        bytes.size == RELEASE_VALUES_AT + 4 * count &&
        memcmp(bytes.data, blurring->name, sizeof blurring->name) == 0;

    if (is_own) {
        host->release.made_s =
            (int64_t)(qres_load64(bytes.data + RELEASE_TIME_AT) & INT64_MAX);
        host->release.loss = qres_load64(bytes.data + RELEASE_LOSS_AT);
        for (size_t i = 0; i < count; i++) {
            blurring->noised[i] =
                qres_int32(qres_load32(bytes.data + RELEASE_VALUES_AT + 4 * i));
        }
    }
    qres_buffer_free(&bytes);
    return is_own;
}

bool single_release_save(struct node_host *host) {
    host->release.made_s = wall_clock_s();
    host->release.loss = host->blurring.budget.price.loss;
    return write_release(host, STATE_PATH("%s/release", host->folder), false);
}

/* Nobody can add a file to that directory, and it ends with the service. */
static bool is_systemd_credential(const char *path) {
    const char *directory = getenv("CREDENTIALS_DIRECTORY");

    return directory != NULL &&
           strcmp(path, STATE_PATH("%s/%s", directory,
                                   platform_base_name(path))) == 0;
}

void single_release_copy(const struct node_host *host) {
    const char *path = STATE_PATH("%s.release", host->join_path);
    const char *name = platform_base_name(path);
    struct release_copies copies = {0};
    bool is_copied = false;

    list_release_copies(host, &copies);
    for (size_t i = 0; i < copies.count; i++) {
        /* Version 0.6 left an empty directory if the join path had no slash. */
        (void)rmdir(copies.paths[i]);
        is_copied |= write_release(host, copies.paths[i], true);
    }
    if (!is_copied) {
        news("warning: only %s records that this member has released its "
             "sums; copy its file `release` to %s. If you lose both, "
             "do not submit them again, because the epsilons would add up",
             host->folder,
             is_systemd_credential(path)
                 ? STATE_PATH("/etc/qres/%s, and add "
                              "LoadCredential=%s:/etc/qres/%s to the service",
                              name, name, name)
                 : path);
    }
}

/* ---- startup ------------------------------------------------------------ */

/*
 * The latest time at which the swarm can have been created. Its first round may
 * start half a period earlier, and its join file may have been copied since.
 */
static int64_t bound_creation_s(const struct node_host *host) {
    int64_t start_s = (int64_t)(host->policy.start_us / 1000000);
    int64_t latest_s = start_s + (int64_t)(host->policy.period_us / 2000000);
    struct platform_status join;

    (void)platform_stat(host->join_path, &join);
    return join.modified.seconds >= start_s - RELEASE_MTIME_S &&
                   join.modified.seconds < latest_s
               ? join.modified.seconds
               : latest_s;
}

static bool is_empty_release_directory(const char *path) {
    struct dir_list files;
    bool is_empty = true;

    if (dir_list_open(&files, path)) {
        is_empty = dir_list_next(&files) == NULL;
        dir_list_close(&files);
    }
    return is_empty;
}

/* Whether a copy that read_release() has rejected may be this member's. */
static bool shows_lost_release(const struct node_host *host, const char *path) {
    const size_t name_at = sizeof RELEASE_MAGIC - 1;
    struct platform_status status;
    struct qres_buffer bytes = {0};
    struct fault fault = {0};
    struct qres_cell content;
    bool is_recent;
    bool is_lost;

    if (platform_stat(path, &status) != 0) {
        return false;
    }
    is_recent = status.modified.seconds >= bound_creation_s(host);
    if (status.kind == PLATFORM_DIRECTORY) {
        return is_recent && is_empty_release_directory(path);
    }
    (void)state_file_read(path, &bytes, &fault);
    content = qres_buffer_view(&bytes);
    is_lost = (bytes.size >= name_at + sizeof host->blurring.name &&
               memcmp(bytes.data + name_at, host->blurring.name,
                      sizeof host->blurring.name) == 0) ||
              (is_recent && !checked_file_unseal(&content));
    qres_buffer_free(&bytes);
    return is_lost;
}

static bool refuse_second_release(struct node_host *host,
                                  const struct release_copies *copies) {
    for (size_t i = 0; i < copies->count; i++) {
        const char *path = copies->paths[i];

        if (shows_lost_release(host, path)) {
            (void)snprintf(
                host->release.refusal, sizeof host->release.refusal,
                "%.*s shows an earlier release, but is unreadable; restore it "
                "or the state, "
                "or remove it to spend epsilon twice; then restart qresd",
                RELEASE_SHOWN_MAX,
                strlen(path) > RELEASE_SHOWN_MAX ? platform_base_name(path)
                                                 : path);
            news("warning: %s shows an earlier release, but is unreadable; "
                 "this member refuses to submit",
                 path);
            return true;
        }
    }
    return false;
}

static const char *read_release_copy(struct node_host *host,
                                     const struct release_copies *copies) {
    for (size_t i = 0; i < copies->count; i++) {
        if (read_release(host, copies->paths[i])) {
            return copies->paths[i];
        }
    }
    return NULL;
}

static bool warn_of_release(const char *path) {
    if (!platform_exists(path)) {
        return false;
    }
    news("warning: %s shows that this machine has released class sums before; "
         "if you submit the same blocks again, the epsilons add up",
         path);
    return true;
}

/* Those of another swarm, or of a member that this one replaces. */
static void warn_of_other_releases(const struct node_host *host,
                                   const struct release_copies *copies) {
    bool is_found = warn_of_release(copies->paths[0]) ||
                    (copies->count > 1 && warn_of_release(copies->paths[1]));
    struct dir_list nodes;
    const char *name;

    if (!dir_list_open(&nodes, STATE_PATH("%s/swarm", host->state))) {
        return;
    }
    while (!is_found && (name = dir_list_next(&nodes)) != NULL) {
        const char *node = STATE_PATH("%s/swarm/%s", host->state, name);

        is_found = strcmp(name, strrchr(host->folder, '/') + 1) != 0 &&
                   warn_of_release(STATE_PATH("%s/release", node));
    }
    dir_list_close(&nodes);
}

static void store_release_budget(const struct privacy_budget *budget) {
    struct fault fault = {0};

    if (privacy_budget_keep(budget, &fault) != QRES_OK) {
        news("%s: %s", budget->path, fault.reason);
    }
}

bool single_release_recover(struct node_host *host) {
    struct privacy_budget *budget = &host->blurring.budget;
    const char *path = STATE_PATH("%s/release", host->folder);
    bool is_charged = budget->made > budget->missing;
    bool is_stored = is_charged && read_release(host, path);
    struct release_copies copies = {0};
    const char *copy;
    bool is_found;

    list_release_copies(host, &copies);
    copy = is_stored ? NULL : read_release_copy(host, &copies);
    is_found = is_stored || copy != NULL;
    if (!is_found && budget->made == 0) {
        if (!refuse_second_release(host, &copies)) {
            warn_of_other_releases(host, &copies);
        }
        return false;
    }
    /* However old a restored budget is, it lacks at most one release. */
    budget->made = 1;
    budget->spent = is_found ? host->release.loss : budget->price.loss;
    host->release.is_doubtful = !is_found && !is_charged;
    if (copy != NULL) {
        news("%s: recovered the sums that this member has released", copy);
        /* Otherwise the charge could validate older values at `path`. */
        if (write_release(host, path, false)) {
            store_release_budget(budget);
        }
    } else if (is_charged && !is_stored) {
        news("%s is missing or damaged, and the privacy budget is spent; the "
             "model may lack this member's sums",
             path);
    }
    return is_found;
}

/*
 * forward_files.c: the files in STATE/forward, and the default site.
 *
 * Module: forward/progress. Spec: spec/forwarding.md 4 and 5.
 */
#include "forward_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

#include "archive_paths.h"
#include "output.h"
#include "qres/hash.h"

void forward_path(const char *state, const char *url, const char *name,
                  char out[FORWARD_PATH_SIZE]) {
    uint8_t digest[8];
    char target[2 * sizeof digest + 2] = "";

    if (url != NULL) {
        struct qres_blake3 hash;

        qres_blake3_init(&hash);
        qres_blake3_push(&hash, url, strlen(url));
        qres_blake3_pull(&hash, 0, digest, sizeof digest);
        for (size_t i = 0; i < sizeof digest; i++) {
            (void)snprintf(target + 2 * i, 4, "%02x/", digest[i]);
        }
    }
    (void)snprintf(out, FORWARD_PATH_SIZE, "%.4200s/forward/%s%s", state,
                   target, name);
}

static int name_file(const char *path, const struct fault *cause,
                     struct fault *fault) {
    return cause->result == QRES_OK
               ? QRES_OK
               : fault_set(fault, cause->result, "%.120s: %s", path,
                           cause->reason);
}

int forward_file_lock(const char *path, bool waits, struct fault *fault) {
    char directory[FORWARD_PATH_SIZE];
    struct fault cause = {0};
    int lock;

    (void)snprintf(directory, sizeof directory, "%.*s",
                   (int)(strrchr(path, '/') - path), path);
    if (access(path, F_OK) != 0 &&
        archive_make_folder(directory, &cause) != QRES_OK) {
        return name_file(directory, &cause, fault);
    }
    lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (lock >= 0 && flock(lock, LOCK_EX | (waits ? 0 : LOCK_NB)) == 0) {
        return lock;
    }
    (void)(errno == EWOULDBLOCK
               ? fault_set(&cause, QRES_E_STATE, "locked by another recorder")
               : fault_system(&cause, "cannot lock"));
    if (lock >= 0) {
        (void)close(lock);
    }
    return name_file(path, &cause, fault);
}

int forward_file_read(const char *path, struct qres_buffer *out,
                      struct fault *fault) {
    struct fault cause = {0};
    int result = input_read_all(path, &out->data, &out->size, &cause);

    out->capacity = out->size;
    return result == QRES_E_FOUND ? QRES_OK : name_file(path, &cause, fault);
}

int forward_file_write(const char *path, uint64_t kept_size,
                       struct qres_cell bytes, struct fault *fault) {
    struct fault cause = {0};
    struct output output;
    int result = kept_size != 0
                     ? output_append(&output, path, kept_size, &cause)
                     : output_open(&output, path, true, &cause);

    if (result == QRES_OK) {
        result = output_write(&output, bytes.text, bytes.size, &cause);
    }
    (void)fault_code(&cause, output_finish(&output, result, &cause));
    return name_file(path, &cause, fault);
}

int forward_random(uint64_t *number, struct fault *fault) {
    uint64_t random;

    if (getentropy(&random, sizeof random) != 0) {
        return fault_system(fault, "cannot get random bytes");
    }
    *number = random + (random == 0);
    return QRES_OK;
}

static int create_site(const char *path, struct fault *fault) {
    char host[256] = "";
    char line[FORWARD_SITE_SIZE];
    uint64_t random = 0;

    if (forward_random(&random, fault) != QRES_OK) {
        return fault->result;
    }
    (void)gethostname(host, sizeof host - 1);
    host[strcspn(host, ".")] = '\0';
    (void)snprintf(line, sizeof line, "%.48s-%08x\n",
                   forward_site_is_valid(qres_cell_of(host)) ? host : "site",
                   (unsigned)(random & UINT32_MAX));
    return forward_file_write(path, 0, qres_cell_of(line), fault);
}

int forward_default_site(const char *state, char site[FORWARD_SITE_SIZE],
                         struct fault *fault) {
    char path[FORWARD_PATH_SIZE];
    struct qres_buffer text = {0};
    int lock;

    forward_path(state, NULL, "site.lock", path);
    lock = forward_file_lock(path, true, fault);
    if (lock < 0) {
        return lock;
    }
    forward_path(state, NULL, "site", path);
    if (access(path, F_OK) == 0 || create_site(path, fault) == QRES_OK) {
        (void)forward_file_read(path, &text, fault);
    }
    (void)close(lock);
    text.size -= text.size != 0 && text.data[text.size - 1] == '\n';
    if (forward_site_is_valid(qres_buffer_view(&text))) {
        (void)snprintf(site, FORWARD_SITE_SIZE, "%.*s", (int)text.size,
                       (const char *)text.data);
    } else {
        (void)fault_set(
            fault, QRES_E_DATA,
            "%.120s: invalid site name; correct the file, or set site", path);
    }
    qres_buffer_free(&text);
    return fault->result;
}

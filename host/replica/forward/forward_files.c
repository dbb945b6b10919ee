/*
 * forward_files.c: the files in STATE/forward, and the default site.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 4 and 5.
 */
#include "forward_files.h"

#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

#include "qres/hash.h"

unsigned long long forward_url_hash(const char *url) {
    unsigned long long number = 0;
    struct qres_blake3 hash;
    uint8_t digest[8];

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, url, strlen(url));
    qres_blake3_pull(&hash, 0, digest, sizeof digest);
    for (size_t i = 0; i < sizeof digest; i++) {
        number = number << 8 | digest[i];
    }
    return number;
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
    return state_file_write(path, 0, qres_cell_of(line), fault);
}

int forward_default_site(const char *state, char site[FORWARD_SITE_SIZE],
                         struct fault *fault) {
    const char *path = STATE_PATH("%s/forward/site", state);
    struct qres_buffer text = {0};
    int lock = state_file_lock(STATE_PATH("%s.lock", path), NULL, fault);

    if (lock < 0) {
        return lock;
    }
    if (access(path, F_OK) == 0 || create_site(path, fault) == QRES_OK) {
        (void)state_file_read(path, &text, fault);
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

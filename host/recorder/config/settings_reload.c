/*
 * settings_reload.c: the keys that can change while the recorder runs.
 *
 * Module: recorder/config. Spec: spec/recorder.md 9.1.
 */
#include "recorder_config_private.h"

#include <string.h>

#include "own_program.h"
#include "qres/hash.h"
#include "source_type.h"
#include "state_file.h"

/* Besides those of notifications. */
static const char live_keys[] =
    " eviction-order exec exec-retry http-read-only keep-days "
    "keep-hours-days keep-size max-query-points max-query-seconds max-series "
    "notify notify-repeat rule watch-days ";
/* The recorder itself writes these files, or notices their changes. */
static const char unwatched_keys[] = " state tls-cert-file tls-key-file ";

static bool is_listed_key(const char *list, const struct setting_key *key) {
    return strstr(list, STATE_PATH(" %s ", key->name)) != NULL;
}

/* The HTTP server has the host of `dashboard-url` among its names. */
static bool is_live_key(const struct setting_key *key) {
    return is_listed_key(live_keys, key) ||
           (key->topic == TOPIC_NOTIFICATION &&
            strcmp(key->name, "dashboard-url") != 0);
}

static void digest_text(struct settings *settings, const char *text) {
    settings->fixed_digest =
        qres_crc32c(settings->fixed_digest, text, strlen(text) + 1);
}

static void digest_file(struct settings *settings, const char *path) {
    struct platform_status file;

    (void)platform_stat(path, &file);
    digest_text(settings,
                STATE_PATH("%llu %llu %lld %lu", (unsigned long long)file.inode,
                           (unsigned long long)file.size,
                           (long long)file.changed.seconds,
                           (unsigned long)file.changed.nanoseconds));
}

void settings_digest_key(struct settings *settings, const char *stream,
                         const char *key, const char *value) {
    const struct setting_key *found = setting_key_find(key);

    if (found != NULL && is_live_key(found)) {
        return;
    }
    digest_text(settings, STATE_PATH("[%s] %s=", stream ? stream : "", key));
    digest_text(settings, value != NULL ? value : "");
    if (found != NULL && !found->is_of_stream &&
        strcmp(found->type, "path") == 0 &&
        !is_listed_key(unwatched_keys, found)) {
        digest_file(settings, value);
    }
}

static void digest_endpoint(struct settings *settings,
                            const struct net_endpoint *endpoint) {
    struct net_address address;
    char text[NET_TEXT_SIZE];

    net_endpoint_address(endpoint, &address);
    net_address_format(&address, text);
    digest_text(settings, text);
}

void settings_digest_system(struct settings *settings) {
    struct net_endpoint endpoint;
    char reason[REASON_SIZE];
    char program[OWN_PROGRAM_SIZE];

    if (own_program(program) == 0) { /* the path changes if it is replaced */
        digest_text(settings, program);
    }
    if (settings->http != NULL &&
        settings_resolve_http(settings, &endpoint, reason)) {
        digest_endpoint(settings, &endpoint);
    }
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        if (stream->type->resolve != NULL &&
            settings_resolve(SOCKET_OF_UDP, stream->place, &endpoint, reason)) {
            digest_endpoint(settings, &endpoint);
        }
    }
}

/* These read files at the start that the digest does not cover. */
static bool has_undigested_files(const struct settings *settings) {
    bool has_link = false;

    for (size_t i = 0; i < settings->count; i++) {
        has_link |= settings->streams[i].link != NULL;
    }
    return has_link || settings->join_count != 0 ||
           settings->predictor_count != 0 ||
           settings->forward.receive_secret_file != NULL;
}

bool settings_differ_only_live(const struct settings *settings,
                               const struct settings *next) {
    return settings->fixed_digest == next->fixed_digest &&
           settings_identify(settings) == settings_identify(next) &&
           !has_undigested_files(next);
}

static void swap_members(struct settings *settings, struct settings *next,
                         size_t offset, size_t size) {
    for (size_t i = offset; i < offset + size; i++) {
        const char byte = ((char *)settings)[i];

        ((char *)settings)[i] = ((char *)next)[i];
        ((char *)next)[i] = byte;
    }
}

#define SWAP_MEMBER(member)                                                    \
    swap_members(settings, next, offsetof(struct settings, member),            \
                 sizeof(settings->member))

void settings_swap_live(struct settings *settings, struct settings *next) {
    /* The other kinds have 0, because their values are in the lists below. */
    static const size_t sizes[SETTING_TARGET + 1] = {
        [SETTING_TEXT] = sizeof(char *),
        [SETTING_BOOLEAN] = sizeof(bool),
        [SETTING_NUMBER] = sizeof(unsigned),
        [SETTING_SIZE] = sizeof(uint64_t)};

    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (is_live_key(key)) {
            swap_members(settings, next, key->offset, sizes[key->kind]);
        }
    }
    /* NOLINTBEGIN(bugprone-sizeof-expression): two members are pointers */
    SWAP_MEMBER(rules);
    SWAP_MEMBER(remotes);
    /* NOLINTEND(bugprone-sizeof-expression) */
    SWAP_MEMBER(recipients);
    SWAP_MEMBER(is_seen);
    SWAP_MEMBER(origins);
    SWAP_MEMBER(warnings);
    SWAP_MEMBER(warning_count);
}

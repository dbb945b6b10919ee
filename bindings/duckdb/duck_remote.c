/*
 * duck_remote.c: lists and reads URLs through DuckDB's file system.
 *
 * Module: duckdb. DuckDB applies its access settings to each of these calls.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "duck_extension.h"

#define EDGE_SIZE 8192 /* holds the metadata at either end of most files */

/* The context of a qres_input. */
struct duck_remote {
    char *url;
    char *listed_in; /* or NULL */
    uint64_t size;
    uint8_t head[EDGE_SIZE]; /* these two save many small requests */
    uint8_t tail[EDGE_SIZE]; /* unused if the head is the whole file */
    struct duck_remote *next;
};

/* DuckDB's context and error slot are valid only during one callback. */
static _Thread_local struct duck_reader *thread_reader;

void duck_reader_enter(struct duck_reader *reader, struct duck_call call) {
    reader->call = call;
    thread_reader = reader;
}

void duck_reader_close(struct duck_reader *reader) {
    if (reader->open != NULL) {
        duck.file_destroy(&reader->open);
    }
    reader->file = NULL;
}

static duck_file_system file_system_of(struct duck_call call) {
    duck_file_system system = NULL;

    duck.context_get_file_system(call.context, &system, call.error);
    return system;
}

/* ---- reading ------------------------------------------------------------- */

/* Returns the size; 0 on failure, which is reported unless `error` is NULL. */
static uint64_t open_url(struct duck_reader *reader, const char *url,
                         duck_error *error) {
    duck_file_system system = file_system_of(reader->call);
    struct duck_str name = duck_str_of(url);
    duck_file_open_options options = NULL;
    uint64_t size = 0;

    duck_reader_close(reader);
    duck.file_open_options_create(system, &options, error);
    duck.file_open_options_set_flag(options, DUCK_FLAG_READ, error);
    if (duck.file_system_open(system, &name, options, &reader->open, error) ==
        0) {
        duck.file_size(reader->open, &size, error);
    }
    duck.file_open_options_destroy(&options);
    return size;
}

/* A failure also fails the query, so `partial` never mistakes it for damage. */
static int64_t on_remote_read(void *context, uint64_t offset, void *out,
                              size_t size) {
    const struct duck_remote *file = context;
    struct duck_reader *reader = thread_reader;
    const struct duck_call call = reader->call;
    uint64_t left = offset < file->size ? file->size - offset : 0;
    uint64_t count = size < left ? size : left;

    if (offset + count <= EDGE_SIZE || left <= EDGE_SIZE) {
        memcpy(out,
               offset + count <= EDGE_SIZE ? file->head + offset
                                           : file->tail + EDGE_SIZE - left,
               (size_t)count);
        return (int64_t)count;
    }
    if (reader->file != file &&
        open_url(reader, file->url, call.error) != file->size) {
        duck_fail(call, DUCK_ERROR_IO_GENERAL,
                  "%s: the file has changed during the query; run it again",
                  file->url);
    }
    reader->file = file;
    if (!duck_has_failed(call)) {
        duck.file_read_at(reader->open, out, count, offset, call.error);
    }
    thread_reader = reader; /* the file system may have run another query */
    return duck_has_failed(call) ? -1 : (int64_t)count;
}

/* ---- listing ------------------------------------------------------------- */

static void on_match(const struct duck_str *url, void *matches,
                     duck_error *error) {
    const struct duck_call call = duck_call_of(NULL, error);
    char *copy = duck_strdup(call, *url);

    if (copy != NULL) {
        duck_check_memory(call, string_array_add(matches, copy));
    }
    free(copy);
}

/* The caller frees the result, also after an error. */
static struct string_array match_urls(struct duck_call call, const char *head,
                                      const char *tail) {
    struct string_array matches = {0};
    char *joined = duck_concat(call, head, tail);

    if (joined != NULL) {
        struct duck_str pattern = duck_str_of(joined);

        duck.file_system_path_glob(file_system_of(call), &pattern, on_match,
                                   &matches, call.error);
    }
    free(joined);
    return matches;
}

static bool is_file(struct duck_call call, const char *url) {
    struct duck_str name = duck_str_of(url);
    bool exists = false;

    duck.file_system_path_exists(file_system_of(call), &name, &exists,
                                 call.error);
    return exists;
}

/*
 * Some listings include directories, for which the interface has no test. An
 * unreadable file also seems not to exist, and must not be left out.
 */
static bool is_directory(struct duck_call call, const char *url) {
    const char *name = strrchr(url, '/');
    struct string_array below;
    bool has_entries;

    if (name == NULL || is_file(call, url)) {
        return false;
    }
    below = match_urls(call, url, "/*");
    has_entries = below.count != 0;
    string_array_free(&below);
    return has_entries || strrchr(name, '.') == NULL || name[1] == '.';
}

static size_t scheme_size(const char *url) {
    size_t size = strcspn(url, "/");

    return size + strspn(url + size, "/");
}

/* A listing may respell the scheme, as s3:// for s3a://; `place` follows it. */
static char *respell(struct duck_call call, const char *place,
                     const char *match) {
    char *scheme =
        duck_strdup(call, (struct duck_str){match, scheme_size(match)});
    char *spelled = scheme != NULL
                        ? duck_concat(call, scheme, place + scheme_size(place))
                        : NULL;

    free(scheme);
    return spelled;
}

/* `place` is the directory or pattern that has listed the URL, or NULL. */
static void add_file(struct duck_source *source, struct duck_call call,
                     const char *url, const char *place) {
    struct duck_reader *reader = &source->reader;
    uint64_t size = open_url(reader, url, NULL);
    struct duck_remote *file;

    if (size == 0 && place != NULL && is_directory(call, url)) {
        return;
    }
    file = duck_calloc(call, 1, sizeof *file);
    if (file == NULL) {
        return;
    }
    file->next = source->remotes;
    source->remotes = file;
    file->url = duck_strdup(call, duck_str_of(url));
    file->listed_in = place != NULL ? respell(call, place, url) : NULL;
    file->size = size != 0 ? size : open_url(reader, url, call.error);
    reader->file = file;
    if (file->size != 0) {
        duck.file_read_at(reader->open, file->head,
                          file->size < EDGE_SIZE ? file->size : EDGE_SIZE, 0,
                          call.error);
    }
    if (file->size > EDGE_SIZE) {
        duck.file_read_at(reader->open, file->tail, EDGE_SIZE,
                          file->size - EDGE_SIZE, call.error);
    }
    duck_source_add(source, call,
                    (struct qres_input){.path = file->url,
                                        .size = file->size,
                                        .read = on_remote_read,
                                        .context = file,
                                        .listed_in = file->listed_in});
}

/* Lists all below a directory, in whose name a bracket is no pattern. */
static struct string_array match_below(struct duck_call call, const char *url) {
    const char *below = url[strlen(url) - 1] == '/' ? "**" : "/**";
    char *escaped = duck_calloc(call, 3 * strlen(url) + 1, 1);
    struct string_array matches = {0};

    if (escaped != NULL) {
        for (char *at = escaped; *url != '\0'; url++) {
            at += *url == '[' ? snprintf(at, 4, "[[]")
                              : snprintf(at, 2, "%c", *url);
        }
        matches = match_urls(call, escaped, below);
    }
    free(escaped);
    return matches;
}

/* Whether a later entry of a sorted listing is below entry `i`. */
static bool has_entries_below(const struct string_array *sorted, size_t i) {
    const char *url = sorted->items[i];
    size_t size = strlen(url);

    while (++i < sorted->count && strncmp(sorted->items[i], url, size) == 0) {
        if (sorted->items[i][size] == '/') {
            return true;
        }
    }
    return false;
}

/* As on a disk, a file or directory of that very name precedes a pattern. */
void duck_remote_add(struct duck_source *source, struct duck_call call,
                     const char *url) {
    size_t first = source->inputs.count;
    struct string_array matches = {0};

    if (strchr(url, '*') == NULL && is_file(call, url)) {
        add_file(source, call, url, NULL);
        return;
    }
    if (strpbrk(url, "*?") == NULL) {
        matches = match_below(call, url);
    }
    if (matches.count == 0 && strpbrk(url, "*?[") != NULL) {
        matches = match_urls(call, url, "");
    }
    string_array_sort(&matches);
    for (size_t i = 0; i < matches.count && !duck_has_failed(call); i++) {
        /* A URL with a query, such as a signature, matches itself. */
        bool is_itself = strcmp(matches.items[i], url) == 0;

        if (!has_entries_below(&matches, i)) {
            add_file(source, call, matches.items[i],
                     is_itself && strchr(url, '?') != NULL ? NULL : url);
        }
    }
    string_array_free(&matches);
    if (source->inputs.count == first) {
        duck_fail(call, DUCK_ERROR_IO_GENERAL,
                  "%s: no matching files found; check the URL and the "
                  "credentials, and load or register its file system",
                  url);
    }
}

void duck_remote_free(struct duck_remote *file) {
    while (file != NULL) {
        struct duck_remote *next = file->next;

        free(file->url);
        free(file->listed_in);
        free(file);
        file = next;
    }
}

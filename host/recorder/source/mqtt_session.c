/*
 * mqtt_session.c: what the recorder remembers of its session at the broker.
 *
 * Module: recorder/source.
 */
#include "mqtt_session.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "archive_paths.h"
#include "hook.h"
#include "output.h"
#include "stream_name.h"

/* ---- the client ID ------------------------------------------------------ */

/* Every broker must accept up to 23 letters and digits. */
int mqtt_session_open_temporary(struct mqtt_session *session,
                                struct fault *fault) {
    uint64_t number;
    int error = uv_random(NULL, NULL, &number, sizeof number, 0, NULL);

    if (error != 0) {
        return fault_set(fault, QRES_E_IO, "cannot generate a client ID: %s",
                         uv_strerror(error));
    }
    (void)snprintf(session->client_id, sizeof session->client_id,
                   "qresd%016" PRIx64, number);
    return QRES_OK;
}

static int create_id(struct mqtt_session *session, const char *path,
                     struct fault *fault) {
    struct output output;

    RETURN_IF_ERROR(mqtt_session_open_temporary(session, fault));
    RETURN_IF_ERROR(output_open(&output, path, false, fault));
    return output_finish(
        &output, output_print(&output, fault, "%s\n", session->client_id),
        fault);
}

static int load_id(struct mqtt_session *session, const char *path,
                   struct fault *fault) {
    FILE *file = fopen(path, "re");
    char *id = session->client_id;

    if (file == NULL) {
        return errno == ENOENT ? create_id(session, path, fault)
                               : fault_system(fault, "cannot read client-id");
    }
    if (fgets(id, sizeof session->client_id, file) == NULL) {
        id[0] = '\0';
    }
    (void)fclose(file);
    id[strcspn(id, "\r\n")] = '\0';
    return mqtt_text_is_valid(id)
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "the file client-id is damaged; delete it to start "
                           "a new session, or set mqtt-client-id");
}

/* ---- the list of filters ------------------------------------------------ */

static bool is_listed(char *const *list, size_t count, const char *filter) {
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i], filter) == 0) {
            return true;
        }
    }
    return false;
}

/* A broker disconnects a client that names an invalid filter. */
static bool is_filter(const char *line) {
    struct string_array plain = {0};
    struct fault ignored = {0};
    bool is_valid = mqtt_pattern_check(line, &ignored) == QRES_OK &&
                    mqtt_filters_add(&plain, line) == QRES_OK &&
                    strcmp(plain.items[0], line) == 0;

    string_array_free(&plain);
    return is_valid;
}

static int read_topics(struct mqtt_session *session, size_t *current_count,
                       struct fault *fault) {
    const struct string_array *filters = session->filters;
    FILE *file = fopen(session->topics_path, "re");
    char line[MQTT_PATTERN_SIZE_MAX + 2];

    if (file == NULL) {
        return errno == ENOENT
                   ? QRES_OK
                   : fault_system(fault, "cannot read the list of topics");
    }
    while (fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (is_listed(filters->items, filters->count, line)) {
            ++*current_count;
        } else if (is_filter(line)) {
            (void)fault_code(fault, string_array_add(&session->obsolete, line));
        }
    }
    (void)fclose(file);
    return fault->result;
}

/* Recording continues without the list, as on a full disk. */
static void write_topics(const struct mqtt_session *session,
                         size_t obsolete_count) {
    const struct string_array *filters = session->filters;
    struct fault fault = {0};
    struct output output;

    if (output_open(&output, session->topics_path, true, &fault) == QRES_OK) {
        for (size_t i = 0; i < filters->count + obsolete_count; i++) {
            (void)output_print(
                &output, &fault, "%s\n",
                i < filters->count
                    ? filters->items[i]
                    : session->obsolete.items[i - filters->count]);
        }
        (void)output_finish(&output, fault.result, &fault);
    }
    if (fault.result != QRES_OK) {
        news("mqtt: %s: %s; the next start will try again",
             session->topics_path, fault.reason);
    }
}

void mqtt_session_forget_obsolete(const struct mqtt_session *session) {
    for (size_t i = 0; i < session->obsolete.count; i++) {
        news("mqtt: unsubscribed from %s, which is no longer configured",
             session->obsolete.items[i]);
    }
    write_topics(session, 0);
}

/* ---- life cycle --------------------------------------------------------- */

static char *session_path(const struct mqtt_session *session,
                          const char *directory, const char *extension) {
    const char *id = session->client_id;
    char escaped[STREAM_NAME_SIZE] = "";
    char name[STREAM_NAME_SIZE + 8];

    (void)stream_name_escape(qres_cell_of(id), escaped);
    (void)snprintf(name, sizeof name, "%s.%s", escaped, extension);
    return path_join(directory, name);
}

/* Two recorders with one client ID would consume each other's messages. */
static int lock_session(struct mqtt_session *session, const char *directory,
                        struct fault *fault) {
    char *path = session_path(session, directory, "lock");

    if (path == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    session->lock = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0666);
    session->has_lock = session->lock >= 0;
    if (!session->has_lock) {
        (void)fault_system(fault, "cannot create the lock file");
    } else if (flock(session->lock, LOCK_EX | LOCK_NB) != 0 &&
               errno == EWOULDBLOCK) {
        (void)fault_set(fault, QRES_E_STATE,
                        "another recorder uses the client ID %s; give each "
                        "its own mqtt-client-id",
                        session->client_id);
    }
    free(path);
    return fault->result;
}

/* Without the marker, the next start would only warn for no reason. */
static void recall_existence(struct mqtt_session *session) {
    int marker;

    if (access(session->topics_path, F_OK) == 0) {
        session->has_existed = access(session->marker_path, F_OK) != 0;
    } else if (session->filters->count != 0) {
        marker =
            open(session->marker_path, O_RDONLY | O_CREAT | O_CLOEXEC, 0666);
        if (marker >= 0) {
            (void)close(marker);
        }
    }
}

bool mqtt_session_connect(struct mqtt_session *session, bool is_resumed) {
    bool has_existed = session->has_existed;

    if (session->marker_path == NULL || session->filters->count == 0) {
        return false;
    }
    session->has_existed = true;
    (void)unlink(session->marker_path);
    return has_existed && !is_resumed;
}

static int open_in(struct mqtt_session *session, char *directory,
                   const char *client_id, struct fault *fault) {
    size_t current_count = 0;

    RETURN_IF_ERROR(archive_make_folder(directory, fault));
    if (client_id != NULL) {
        (void)snprintf(session->client_id, sizeof session->client_id, "%s",
                       client_id);
    } else {
        char *path = path_join(directory, "client-id");

        (void)(path == NULL ? fault_code(fault, QRES_E_MEMORY)
                            : load_id(session, path, fault));
        free(path);
    }
    if (fault->result != QRES_OK ||
        lock_session(session, directory, fault) != QRES_OK) {
        return fault->result;
    }
    session->topics_path = session_path(session, directory, "topics");
    session->marker_path = session_path(session, directory, "new");
    if (session->topics_path == NULL || session->marker_path == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    recall_existence(session);
    if (read_topics(session, &current_count, fault) == QRES_OK &&
        current_count != session->filters->count) {
        write_topics(session, session->obsolete.count);
    }
    return fault->result;
}

int mqtt_session_open(struct mqtt_session *session, const char *state,
                      const char *client_id, const struct string_array *filters,
                      struct fault *fault) {
    char *directory = path_join(state, "mqtt");
    int result;

    session->filters = filters;
    result = directory == NULL ? fault_code(fault, QRES_E_MEMORY)
                               : open_in(session, directory, client_id, fault);
    free(directory);
    return result;
}

void mqtt_session_free(struct mqtt_session *session) {
    string_array_free(&session->obsolete);
    free(session->topics_path);
    free(session->marker_path);
    if (session->has_lock) {
        (void)close(session->lock);
    }
}

/*
 * mqtt_session.c: what the recorder remembers of its session at the broker.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "output.h"

#define SESSION_PATH(session, extension)                                       \
    STATE_PATH("%s." extension, (session)->prefix)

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
    struct qres_buffer text = {0};
    char *id = session->client_id;

    RETURN_IF_ERROR(state_file_read(path, &text, fault));
    if (text.data == NULL) {
        return create_id(session, path, fault);
    }
    (void)snprintf(id, sizeof session->client_id, "%s", (char *)text.data);
    qres_buffer_free(&text);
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
    struct qres_buffer text = {0};
    const char *line;

    (void)state_file_read(SESSION_PATH(session, "topics"), &text, fault);
    for (size_t at = 0; (line = state_file_line(&text, &at)) != NULL;) {
        if (is_listed(filters->items, filters->count, line)) {
            ++*current_count;
        } else if (is_filter(line)) {
            (void)fault_code(fault, string_array_add(&session->obsolete, line));
        }
    }
    qres_buffer_free(&text);
    return fault->result;
}

/* Recording continues without the list, as on a full disk. */
static void write_topics(const struct mqtt_session *session,
                         size_t obsolete_count) {
    const struct string_array *filters = session->filters;
    struct fault fault = {0};
    struct qres_buffer text = {0};

    for (size_t i = 0; i < filters->count + obsolete_count; i++) {
        const char *filter = i < filters->count
                                 ? filters->items[i]
                                 : session->obsolete.items[i - filters->count];

        (void)fault_code(&fault, state_file_print(&text, "%s\n", filter));
    }
    if (fault.result != QRES_OK ||
        state_file_write(SESSION_PATH(session, "topics"), 0,
                         qres_buffer_view(&text), &fault) != QRES_OK) {
        news("mqtt: %s; the next start will try again", fault.reason);
    }
    qres_buffer_free(&text);
}

void mqtt_session_forget_obsolete(const struct mqtt_session *session) {
    for (size_t i = 0; i < session->obsolete.count; i++) {
        news("mqtt: unsubscribed from %s, which is no longer configured",
             session->obsolete.items[i]);
    }
    write_topics(session, 0);
}

/* ---- life cycle --------------------------------------------------------- */

/* Two recorders with one client ID would consume each other's messages. */
static int lock_session(struct mqtt_session *session, struct fault *fault) {
    session->lock = open(SESSION_PATH(session, "lock"),
                         O_RDONLY | O_CREAT | O_CLOEXEC, 0666);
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
    return fault->result;
}

/* Without the marker, the next start would only warn for no reason. */
static void recall_existence(struct mqtt_session *session) {
    if (access(SESSION_PATH(session, "topics"), F_OK) == 0) {
        session->has_existed = access(SESSION_PATH(session, "new"), F_OK) != 0;
    } else if (session->filters->count != 0) {
        (void)state_file_mark(SESSION_PATH(session, "new"), &(struct fault){0});
    }
}

bool mqtt_session_connect(struct mqtt_session *session, bool is_resumed) {
    bool has_existed = session->has_existed;

    if (session->prefix == NULL || session->filters->count == 0) {
        return false;
    }
    session->has_existed = true;
    session->has_new_filters = false;
    (void)unlink(SESSION_PATH(session, "new"));
    return has_existed && !is_resumed;
}

int mqtt_session_open(struct mqtt_session *session, const char *state,
                      const char *client_id, const struct string_array *filters,
                      struct fault *fault) {
    char escaped[STREAM_NAME_SIZE] = "";
    size_t current_count = 0;

    session->filters = filters;
    RETURN_IF_ERROR(archive_make_folder(STATE_PATH("%s/mqtt", state), fault));
    if (client_id != NULL) {
        (void)snprintf(session->client_id, sizeof session->client_id, "%s",
                       client_id);
    } else {
        RETURN_IF_ERROR(
            load_id(session, STATE_PATH("%s/mqtt/client-id", state), fault));
    }
    (void)stream_name_escape(qres_cell_of(session->client_id), escaped);
    session->prefix = strdup(STATE_PATH("%s/mqtt/%s", state, escaped));
    if (session->prefix == NULL) {
        return fault_memory(fault);
    }
    RETURN_IF_ERROR(lock_session(session, fault));
    recall_existence(session);
    if (read_topics(session, &current_count, fault) == QRES_OK &&
        current_count != session->filters->count) {
        session->has_new_filters = true;
        write_topics(session, session->obsolete.count);
    }
    return fault->result;
}

void mqtt_session_free(struct mqtt_session *session) {
    string_array_free(&session->obsolete);
    free(session->prefix);
    if (session->has_lock) {
        (void)close(session->lock);
    }
}

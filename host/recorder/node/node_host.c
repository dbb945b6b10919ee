/*
 * node_host.c: a node of host/swarm/member on the loop of the recorder.
 *
 * Module: recorder/node.
 */
#include "directories.h"
#include "hook.h"
#include "recorder_node.h"
#include "settings.h"
#include "wall_clock.h"

#include "recorder_node_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "census.h"
#include "certificate_file.h"
#include "estimate_host.h"
#include "event_log.h"
#include "link_udp.h"
#include "member_disk.h"
#include "neighbouring.h"

#define SAVE_MS  900000 /* between two saves of what it holds */
#define ALONE_MS 60000  /* before the log says why */
#define LOOK_MS  10000  /* between two looks at that */

/* ---- time --------------------------------------------------------------- */

static void is_due(uv_timer_t *timer);

void node_host_schedule(struct node_host *host) {
    uint64_t due_us = member_due(host->member);
    uint64_t census_us = census_due(&host->fleet.census);

    due_us = census_us < due_us ? census_us : due_us;
    due_us = host->validity.due_us < due_us ? host->validity.due_us : due_us;
    if (host->is_open) {
        uv_update_time(host->timer.loop);
        (void)uv_timer_start(&host->timer, is_due, wall_clock_wait_ms(due_us),
                             0);
    }
}

/* ---- the disk ----------------------------------------------------------- */

/* The worker has copies, as the node goes on meanwhile. */
static void take_all(struct node_host *host) {
    member_disk_take(&host->disk, host->member);
    member_disk_take_model(&host->disk, host->member);
    if (host->neighbours == NULL) {
        host->thoughts = *member_reputation(host->member);
        fleet_take(host);
    }
}

static int save_all(struct node_host *host) {
    struct fault fault = {0};
    int result = member_disk_save_model(&host->disk);

    if (result == QRES_OK) {
        result = member_disk_save(&host->disk);
    }
    if (result == QRES_OK && host->neighbours == NULL) {
        result = reputation_write(&host->thoughts, host->reputation, &fault);
    }
    return result == QRES_OK && host->neighbours == NULL
               ? fleet_save(host, &fault)
               : result;
}

static void write_all(uv_work_t *work) {
    struct node_host *host = work->data;

    /* A discarded model is saved before its successor overwrites it. */
    history_batch_save(&host->history.batch);
    host->save_result =
        host->is_saving ? save_all(host) : member_disk_save_model(&host->disk);
    /*
     * A vote follows the state that holds its candidate. With early steps, it
     * requires that state, from which a restart derives the step.
     */
    if (host->slot != NULL) {
        host->slot_result =
            qres_policy_has_early_steps(&host->policy) &&
                    host->disk.model_size != 0
                ? host->save_result
                : member_disk_speak(&host->disk, host->slot, host->slot_size);
    }
    if (host->syncs_submission &&
        folder_sync_file(host->committee.store.file) != 0) {
        host->save_result = QRES_E_IO;
    }
    if (host->has_hours) {
        neighbour_news_keep(&host->news);
    }
}

static void is_written(uv_work_t *work, int result);

static void use_worker(struct node_host *host) {
    if (host->is_busy || !host->is_open) {
        return;
    }
    host->slot = host->next;
    host->slot_size = host->next_size;
    host->next = NULL;
    host->slot_result = QRES_OK;
    host->save_result = QRES_OK;
    member_disk_take_model(&host->disk, host->member);
    model_history_take(&host->history.models, &host->history.batch);
    host->syncs_submission = host->committee.store.is_unsynced;
    host->committee.store.is_unsynced = false;
    host->has_hours = neighbour_news_take(&host->news);
    host->is_busy = uv_queue_work(host->timer.loop, &host->work, write_all,
                                  is_written) == 0;
}

static void tell_disk_state(const struct node_host *host) {
    const char *task = host->committee.node != NULL ? "voting" : "publishing";

    if (host->is_failing) {
        news("%s: cannot write the node's state; %s is suspended until it is "
             "writable; check the free space and permissions",
             host->folder, task);
    } else {
        news("%s: the node's state is writable again; %s resumes", host->folder,
             task);
    }
}

static void is_written(uv_work_t *work, int result) {
    struct node_host *host = work->data;
    bool has_failed = host->slot_result != QRES_OK ||
                      host->save_result != QRES_OK || result != 0;

    host->is_busy = false;
    host->is_saving = false;
    history_host_finish(&host->history);
    if (has_failed != host->is_failing) {
        host->is_failing = has_failed;
        tell_disk_state(host);
    }
    if (host->slot != NULL && host->is_open) {
        member_stored(host->member, link_udp_now(),
                      result != 0 ? QRES_E_IO : host->slot_result);
        node_host_schedule(host);
    }
    if (host->must_save) {
        node_host_save(host);
    }
    /* The next tick retries, because a penalty may be unsaved. */
    host->must_save |= has_failed && host->masked.is_on;
    if (host->next != NULL || host->committee.store.is_unsynced ||
        member_has_unsaved_model(host->member)) {
        use_worker(host);
    }
}

/* Hours of neighbours and global models are saved as they arrive. */
static void save_now_and_then(struct node_host *host, uint64_t now_ms) {
    bool is_time = host->must_save || now_ms - host->saved_ms >= SAVE_MS;

    if (!host->is_busy && (is_time || host->news.waiting.size != 0 ||
                           host->committee.store.is_unsynced ||
                           member_has_unsaved_model(host->member))) {
        if (is_time) {
            host->saved_ms = now_ms;
            host->must_save = false;
            host->is_saving = true;
            take_all(host);
        }
        use_worker(host);
    }
}

void node_host_save(struct node_host *host) {
    host->must_save = true;
    save_now_and_then(host, uv_now(host->timer.loop));
}

/* ---- what the node wants ------------------------------------------------ */

static void say(void *context, const struct qres_address *to,
                const uint8_t *bytes, size_t size) {
    struct node_host *host = context;

    if (host->validity.is_expired) {
        return; /* every peer would refuse it */
    }
    host->sent += size;
    link_udp_send(&host->link, to, bytes, size);
}

static void reconnect(void *context, const struct qres_address *to) {
    struct node_host *host = context;

    if (!host->validity.is_expired) {
        link_udp_reconnect(&host->link, to);
    }
}

static int is_revoked(void *context, uint32_t number) {
    const struct node_host *host = context;

    return qres_link_is_revoked(&host->link.session, number);
}

static void drop(void *context, const struct qres_drop *peer) {
    struct node_host *host = context;

    if (peer->reason == QRES_DROP_DISTRUSTED) {
        news("node %" PRIu64
             " is distrusted for now: its model updates make predictions on "
             "this node worse; check its sensor if this persists",
             node_number(peer->serial));
    }
    link_udp_drop(&host->link, peer->serial);
}

static void store(void *context, const uint8_t *bytes, uint32_t size) {
    struct node_host *host = context;

    host->next = bytes;
    host->next_size = size;
    use_worker(host);
}

static void tell_revoked(struct node_host *host, uint64_t serial) {
    if (node_number(serial) == host->number) {
        node_validity_tell_revoked(host);
        return;
    }
    news("node %" PRIu64 " of swarm %s is revoked; its messages are ignored",
         node_number(serial), host->file.name);
}

/* A file of the folder; those that are known, or of other swarms, are none. */
static void take_revocation(void *context, const uint8_t *revocation) {
    struct node_host *host = context;
    uint32_t count = host->link.session.revoked_count;

    if (link_udp_revoke(&host->link, revocation) == QRES_OK &&
        host->link.session.revoked_count != count) {
        tell_revoked(host, qres_load64(revocation));
    }
}

static void is_told(void *context, const struct qres_link_effect *effect) {
    struct node_host *host = context;
    struct fault fault = {0};

    if (effect->kind == QRES_LINK_DATAGRAM) {
        struct qres_link_effect by_number = *effect; /* as rosters list nodes */

        by_number.serial = node_number(effect->serial);
        host->heard += effect->size;
        if (estimate_host_receive(host, effect) ||
            masked_hear(&host->masked, &by_number)) {
            return;
        }
        if (member_receive_payload(host->member, link_udp_now(), effect) ||
            census_hear(&host->fleet.census, link_udp_now(), &effect->address,
                        effect->bytes, effect->size)) {
            node_host_schedule(host);
            return;
        }
    }
    if (effect->kind == QRES_LINK_OPENED) {
        node_contacts_check_peer(host, &effect->address);
    }
    if (effect->kind == QRES_LINK_REVOKED) {
        tell_revoked(host, effect->serial);
        if (revocation_keep(host->state, effect->bytes, &fault) != QRES_OK) {
            news("cannot store the revocation: %s; fix this and run `qres cert "
                 "install`, or a restart may forget it",
                 fault.reason);
        }
    }
    committee_host_expire(&host->committee);
    member_link(host->member, link_udp_now(), effect);
    if (effect->kind == QRES_LINK_DATAGRAM && host->committee.node != NULL) {
        stall_report_receive(host, effect);
        committee_host_update(&host->committee);
    }
    if (member_has_unsaved_model(host->member)) {
        use_worker(host);
    }
    node_host_schedule(host);
}

static int is_refused(void *context, uint64_t serial) {
    const struct node_host *host = context;

    return member_refuses(host->member, serial) ||
           member_is_banned_before(host->folder, serial);
}

/* ---- how it is doing ---------------------------------------------------- */

/* The member finds these only when a call to itself has timed out. */
static void mark_own_contacts(const struct node_host *host,
                              struct member_status *status) {
    unsigned count = host->file.contact_count;
    struct qres_address own;

    if (status->trouble != MEMBER_NO_ANSWER || !node_host_address(host, &own)) {
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        if (memcmp(&host->file.contacts[i], &own, sizeof own) == 0) {
            status->own_contacts |= (uint8_t)(1u << i);
        }
    }
    if (status->own_contacts + 1u == 1u << (count + host->file.named.count)) {
        status->trouble = MEMBER_NO_CONTACT;
    }
}

void node_host_look(struct node_host *host, struct member_status *status) {
    member_look(host->member, &host->link.session.counts, status);
    mark_own_contacts(host, status);
    status->report.regime = host->regime;
    if (host->committee.node != NULL) {
        status->report.spoken = host->committee.included;
        stall_report_amend(host, status);
    }
    if (qres_link_is_self_revoked(&host->link.session)) {
        status->trouble = MEMBER_REVOKED;
    } else if (host->validity.is_banned) {
        status->trouble = MEMBER_BANNED;
    }
    if (status->trouble == MEMBER_REVOKED) { /* its links only time out */
        status->report.link_count = 0;
        status->report.open_count = 0;
    }
}

/* The log has it once, when it lasts. */
static void tell_trouble(struct node_host *host, uint64_t now_ms) {
    struct member_status status;
    char words[MEMBER_WORDS_SIZE];

    node_host_look(host, &status);
    fleet_look(host, &status);
    if (status.trouble == MEMBER_WELL || host->stall.raised != 0) {
        host->joined_ms = now_ms;
        host->is_alone = false;
    } else if (!host->is_alone && now_ms - host->joined_ms >= ALONE_MS) {
        host->is_alone = true;
        member_words(&status, &host->file, words);
        news("node %" PRIu64 " of swarm %s %s: %s", host->number,
             host->file.name,
             host->neighbours != NULL || model_host_length(host) != 0
                 ? "is isolated"
             : status.report.authors == 0 ? "has no global model"
                                          : "is not healthy",
             words);
    }
}

static void tell_log(struct node_host *host) {
    bool is_failing = event_log_is_failing(host->log) != 0;

    if (is_failing != host->is_unlogged) {
        host->is_unlogged = is_failing;
        news(is_failing
                 ? "cannot write the event log; node events are not recorded; "
                   "check the free space and permissions"
                 : "the event log is writable again; node events are recorded");
    }
}

static void is_due(uv_timer_t *timer) {
    struct node_host *host = timer->data;
    uint64_t now_us = link_udp_now();
    uint64_t now_ms = uv_now(timer->loop);

    node_validity_tend(host, now_us);
    node_contacts_tick(host, now_ms);
    /* An early tick lets a committee member notice a clock that went back. */
    if (member_due(host->member) <= now_us || host->committee.node != NULL) {
        committee_host_expire(&host->committee);
        member_tick(host->member, now_us);
        committee_host_update(&host->committee);
    }
    census_tick(&host->fleet.census, now_us);
    save_now_and_then(host, now_ms);
    if (host->committee.node == NULL &&
        node_validity_can_publish(host)) { /* else keep the budget */
        blurring_tend(&host->blurring, now_us);
    }
    if (now_ms - host->looked_ms >= LOOK_MS) {
        host->looked_ms = now_ms;
        tell_trouble(host, now_ms);
        revocation_each(host->state, take_revocation, host);
        tell_log(host);
    }
    node_host_schedule(host);
}

/* ---- samples ------------------------------------------------------------ */

void node_host_learn(struct node_host *host, int64_t sample, bool is_apart) {
    if (is_apart) {
        member_pause(host->member);
    }
    member_sample(host->member, link_udp_now(), sample);
    masked_read(&host->masked);
    node_host_schedule(host);
}

/* ---- open and close ----------------------------------------------------- */

/* A copy of the join file elsewhere is the same node, too: nobody sees that. */
static bool lock_file(struct node_host *host, const char *path) {
    host->lock = open(path, O_RDONLY | O_CLOEXEC);
    if (host->lock >= 0 && flock(host->lock, LOCK_EX | LOCK_NB) != 0 &&
        errno == EWOULDBLOCK) {
        news("%s: another qresd is already using this join file; stop it, or "
             "give each recorder its own join file",
             path);
        return false;
    }
    return true;
}

static bool open_disk(struct node_host *host, const char *state) {
    struct fault fault = {0};
    char name[MEMBER_DIRECTORY_SIZE];
    char *top = path_join(state, "swarm");
    char *folder;

    /* Several recorders may share the state folder. */
    member_directory_name(&host->policy, host->number, name);
    folder = top == NULL ? NULL : path_join(top, name);
    if (folder == NULL) {
        news("out of memory");
        free(top);
        return false;
    }
    if (folder_make(state, 0777) != 0 || folder_make(top, 0777) != 0) {
        (void)fault_system(&fault, "cannot create the directory");
    }
    if (fault.result != QRES_OK ||
        member_disk_open(&host->disk, folder, &fault) != QRES_OK ||
        (model_host_length(host) != 0 &&
         member_disk_open_model(&host->disk, folder, &host->file.training,
                                &fault) != QRES_OK)) {
        news("%s: %s", folder, fault.reason);
    }
    host->reputation = path_join(folder, "reputation.json");
    host->blurring.path = path_join(folder, "budget");
    free(top);
    host->folder = folder;
    return fault.result == QRES_OK && host->reputation != NULL &&
           host->blurring.path != NULL;
}

/* Without a host, the node listens on all addresses. */
static bool open_link(struct node_host *host, const struct net_address *place,
                      uv_loop_t *loop) {
    struct qres_link_config *config = member_link_config(host->member);
    struct net_endpoint endpoint;
    const char *error = net_address_resolve_one(place, &endpoint);
    struct net_address numeric;
    char text[NET_TEXT_SIZE];
    int result;

    net_address_format(place, text);
    if (error != NULL) {
        news("cannot listen on %s: %s", text, error);
        return false;
    }
    net_endpoint_address(&endpoint, &numeric);
    config->effect = is_told;
    config->is_refused = is_refused;
    config->context = host;
    (void)uv_timer_init(loop, &host->timer);
    host->timer.data = host;
    host->is_open = true;
    result = link_udp_open(&host->link, loop, config,
                           place->kind == NET_HOST_NONE ? NULL : numeric.host,
                           place->port);
    if (result != 0) {
        news("cannot listen on %s: %s", text, uv_strerror(result));
    }
    return result == 0;
}

static bool read_file(struct node_host *host, const char *path,
                      const struct settings *settings) {
    struct contact_list contacts;
    int result = join_file_read_watched(&host->file, &host->policy, path);

    if (result == QRES_OK) {
        host->number = node_number(host->file.certificate.serial);
        if (settings->contacts != NULL &&
            strcmp(path, settings->joins[0]) == 0 &&
            contact_list_parse(&contacts, settings->contacts) == NULL) {
            join_file_set_contacts(&host->file, &contacts);
        }
        return lock_file(host, path);
    }
    news("%s: %s", path, JOIN_FILE_PROBLEM(result, path));
    return false;
}

/* A machine may have two nodes, each with a log. */
static bool open_log(struct node_host *host, const struct settings *settings) {
    const char *column;
    bool has_sensor = settings_has_speaker(settings, &column);
    bool is_second = host->neighbours != NULL && settings->join_count > 1;
    uint64_t size = settings->events_size;
    struct fault fault = {0};
    char path[4096];

    if (settings->record_events == NULL) {
        return true;
    }
    (void)snprintf(path, sizeof path, "%s%s", settings->record_events,
                   is_second ? ".neighbours" : "");
    host->log = event_log_open(path, size, &host->file, has_sensor, &fault);
    if (host->log == NULL) {
        news("%s: %s", path, fault.reason);
        return false;
    }
    member_record(host->member, host->log);
    return true;
}

/* Neighbours tell readings, not models. */
static bool open_masks(struct node_host *host, const struct settings *settings,
                       const char *path) {
    const struct masked_terms terms = {
        host->member, &host->link,  &host->blurring, &host->policy, &host->file,
        path,         host->folder, settings,        host};
    bool is_right =
        host->committee.node != NULL && !host->file.training.is_masked
            ? blurring_apply(&host->blurring, NULL)
            : masked_open(&host->masked, &terms);

    memset(host->file.secret, 0, sizeof host->file.secret);
    return is_right;
}

static bool open_member(struct node_host *host, const struct settings *settings,
                        const char *state, struct hook *hook) {
    const struct member_port port = {
        say, drop, store, node_host_note, reconnect, is_revoked, host};
    const char *column;
    bool has_sensor = settings_has_speaker(settings, &column);

    host->column = column;
    host->member = member_open(&host->file, &host->policy, has_sensor, &port);
    if (host->member != NULL && host->file.column_count != 0) {
        const struct neighbours_port news_port =
            neighbour_news_port(&host->news);

        host->neighbours =
            neighbours_open(&host->file, &host->policy, &news_port);
        if (host->neighbours == NULL ||
            !neighbour_news_open(&host->news, &host->file, host->policy.fleet,
                                 state, hook)) {
            news("out of memory");
            return false;
        }
        member_listen(host->member, host->neighbours);
    }
    if (host->member == NULL) {
        news("out of memory");
    }
    if (host->member == NULL || !model_host_open(host, settings)) {
        return false;
    }
    if (qres_policy_is_committee(&host->policy)) {
        history_host_open(host, settings);
        return committee_host_open(host, settings);
    }
    blurring_open(&host->blurring, settings, host->member, &host->file,
                  hook->loop);
    return true;
}

bool node_host_open(struct node_host *host, const char *file,
                    const struct net_address *place,
                    const struct settings *settings, const char *state,
                    struct hook *hook) {
    struct member_past past;
    char text[NET_TEXT_SIZE];

    net_address_format(place, text);
    host->work.data = host;
    host->state = state;
    host->hook = hook;
    host->join_path = strdup(file);
    if (host->join_path == NULL) {
        news("out of memory");
        return false;
    }
    if (!read_file(host, file, settings) || !open_disk(host, state) ||
        !open_member(host, settings, state, hook) ||
        !open_masks(host, settings, file) || !open_log(host, settings) ||
        !open_link(host, place, hook->loop) ||
        !estimate_host_open(host, settings, hook->loop)) {
        return false;
    }
    host->saved_ms = uv_now(hook->loop);
    host->looked_ms = host->saved_ms;
    host->joined_ms = host->saved_ms;
    revocation_each(state, take_revocation, host);
    node_validity_start(host);
    member_disk_past(&host->disk, &past);
    host->is_started = true;
    fleet_begin(host);
    news("node %" PRIu64 " of swarm %s: listening on UDP %s", host->number,
         host->file.name, text);
    member_start(host->member, link_udp_now(), &past);
    committee_host_start(&host->committee);
    node_validity_note_stored_bans(host);
    masked_start(&host->masked, hook->loop);
    node_host_schedule(host);
    return true;
}

void node_host_end(struct node_host *host) {
    if (host->is_open) {
        if (host->is_started) {
            member_stop(host->member, link_udp_now());
        }
        host->is_open = false;
        model_host_end(host);
        blurring_end(&host->blurring);
        masked_end(&host->masked);
        estimate_host_end(host);
        link_udp_close(&host->link);
        uv_close((uv_handle_t *)&host->timer, NULL);
    }
}

void node_host_free(struct node_host *host) {
    history_host_close(&host->history);
    if (host->is_started) {
        take_all(host);
        if (save_all(host) != QRES_OK) {
            news("%s: cannot save the node's state; check the free space and "
                 "permissions",
                 host->folder);
        }
    }
    if (host->disk.bytes != NULL) {
        member_disk_close(&host->disk);
    }
    if (host->lock >= 0) {
        (void)close(host->lock);
    }
    member_close(host->member);
    event_log_close(host->log);
    neighbours_close(host->neighbours);
    neighbour_news_free(&host->news);
    blurring_free(&host->blurring);
    masked_free(&host->masked);
    estimate_host_free(host);
    node_contacts_free(&host->contacts);
    fleet_end(host);
    model_host_free(host);
    committee_host_free(&host->committee);
    free(host->folder);
    free(host->join_path);
    free(host->reputation);
}

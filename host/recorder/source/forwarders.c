/*
 * forwarders.c: runs a sending process for each target, and reports its state.
 *
 * Module: recorder/source.
 */
#include "recorder_source.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include "own_program.h"
#include "replica_forward.h"
#include "setting_keys.h"
#include "wall_clock.h"

#define SEAL_TIMEOUT_MS 30000
#define STOP_TIMEOUT_MS 3000 /* it may be waiting for a name server */
#define RESTART_MIN_MS  500
#define RESTART_MAX_MS  60000
#define LOG_INTERVAL_MS 60000
#define ESCALATION_MS                                                          \
    300000 /* rows wait on disk, so a short outage is harmless */
/* Text for VictoriaMetrics is omitted all the time, and is no incident. */
#define OMISSION_INTERVAL_MS 3600000

static uint64_t now_ms(const struct forwarder *forwarder) {
    return uv_now(forwarder->set->hook->loop);
}

/* ---- reports ------------------------------------------------------------ */

static struct alert_key forward_alert_key(const struct forwarder *forwarder) {
    return (struct alert_key){ALERT_FORWARD_FAILED, forwarder->set->site,
                              forwarder->url, 0};
}

static void begin_failure(struct forwarder *forwarder, const char *problem) {
    const struct alert_key key = forward_alert_key(forwarder);
    struct hook *hook = forwarder->set->hook;

    forwarder->is_brief = alert_list_find(&hook->alerts.list, &key) == NULL;
    forwarder->escalation_ms =
        now_ms(forwarder) + ESCALATION_MS / wall_clock_speed();
    alert_store_raise(&hook->alerts, key, wall_clock_s(), problem);
    hook_failure(hook, "forward-failed", key, EVENT_DETAIL,
                 "cannot forward to %.100s, will retry: %s", forwarder->url,
                 problem);
}

static void escalate_failure(struct forwarder *forwarder) {
    if (forwarder->escalation_ms != 0 &&
        now_ms(forwarder) >= forwarder->escalation_ms) {
        forwarder->escalation_ms = 0;
        forwarder->is_brief = false;
        hook_failure(forwarder->set->hook, "forward-failed",
                     forward_alert_key(forwarder), EVENT_ESCALATION,
                     "rows for %.100s are waiting: %s", forwarder->url,
                     forwarder->total.problem);
    }
}

/* Also that of an earlier run. */
static void end_failure(struct forwarder *forwarder) {
    const struct alert_key key = forward_alert_key(forwarder);
    struct hook *hook = forwarder->set->hook;

    if (forwarder->total.problem[0] != '\0' ||
        alert_list_find(&hook->alerts.list, &key) != NULL) {
        forwarder->escalation_ms = 0;
        hook_failure(hook, "forward-resumed", key,
                     forwarder->is_brief ? EVENT_DETAIL : EVENT_FOR_ALL,
                     "forwarding to %s resumed", forwarder->url);
        alert_store_end(&hook->alerts, key, wall_clock_s());
    }
}

static void set_problem(struct forwarder *forwarder, const char *problem) {
    const struct forwarders *set = forwarder->set;
    char *known = forwarder->total.problem;

    if (problem[0] == '\0') {
        end_failure(forwarder);
    } else if (known[0] == '\0') {
        begin_failure(forwarder, problem);
    } else if (strcmp(known, problem) == 0) {
        return;
    } else if (forwarder->logged_ms == 0 ||
               now_ms(forwarder) - forwarder->logged_ms >= LOG_INTERVAL_MS) {
        forwarder->logged_ms = now_ms(forwarder);
        news("%s: still cannot forward to %s: %s", set->site, forwarder->url,
             problem);
    }
    (void)snprintf(known, FORWARD_PROBLEM_SIZE, "%s", problem);
}

static void tell_rejected(struct forwarder *forwarder) {
    const struct forwarders *set = forwarder->set;
    uint64_t count = forwarder->total.rejected - forwarder->told_rejected;

    if (count == 0 ||
        (forwarder->told_rejected != 0 && forwarder->child != NULL &&
         now_ms(forwarder) - forwarder->told_rejected_ms < LOG_INTERVAL_MS)) {
        return;
    }
    forwarder->told_rejected += count;
    forwarder->told_rejected_ms = now_ms(forwarder);
    hook_tell(set->hook, "forward-rejected", set->site,
              "set aside %" PRIu64 " rejected row%s for %.100s in %s: %s",
              count, count == 1 ? "" : "s", forwarder->url,
              FORWARD_PATH(set->state, forwarder->url, FORWARD_REJECTED_FILE),
              forwarder->last.rejection);
}

static void tell_omitted(struct forwarder *forwarder) {
    const struct forward_report *total = &forwarder->total;
    uint64_t count = total->omitted - forwarder->told_omitted;

    if (count == 0 ||
        (forwarder->told_omitted != 0 && forwarder->child != NULL &&
         now_ms(forwarder) - forwarder->told_omitted_ms <
             OMISSION_INTERVAL_MS)) {
        return;
    }
    forwarder->told_omitted += count;
    forwarder->told_omitted_ms = now_ms(forwarder);
    news("%s: warning: omitted %" PRIu64 " value%s for %s, most recently in %s",
         forwarder->set->site, count, count == 1 ? "" : "s", forwarder->url,
         forwarder->last.omission);
}

static void set_kind(struct forwarder *forwarder, enum forward_kind kind) {
    if (kind == FORWARD_TO_UNKNOWN || kind == forwarder->total.kind) {
        return;
    }
    forwarder->total.kind = kind;
    if (kind == FORWARD_TO_GENERIC &&
        forward_target_kind(forwarder->target) != kind) {
        news("%s: warning: cannot detect which database %s is; set "
             "forward-kind, because VictoriaMetrics would store each text as 0",
             forwarder->set->site, forwarder->url);
    }
}

static void take_report(struct forwarder *forwarder,
                        const struct forward_report *report) {
    const struct forwarders *set = forwarder->set;
    const struct forward_report *last = &forwarder->last;
    struct forward_report *total = &forwarder->total;

    set_kind(forwarder, report->kind);
    total->backlog = report->backlog;
    total->held = report->held;
    total->sent += report->sent - last->sent;
    total->rejected += report->rejected - last->rejected;
    total->dropped += report->dropped - last->dropped;
    total->omitted += report->omitted - last->omitted;
    total->sent_size += report->sent_size - last->sent_size;
    total->failures += report->failures - last->failures;
    if (report->sent != 0) {
        forwarder->restart_delay_ms = RESTART_MIN_MS;
    }
    if (report->contact_s != 0) {
        total->contact_s = report->contact_s;
    }
    if (report->contact_s != 0 || report->problem[0] != '\0') {
        set_problem(forwarder, report->problem);
    }
    if (report->dropped != last->dropped) {
        hook_tell(set->hook, "forward-dropped", set->site,
                  "skipped up to %" PRIu64 " unreadable rows for %.100s: %s",
                  report->dropped - last->dropped, forwarder->url,
                  report->damage);
    }
    forwarder->last = *report;
}

/* ---- one process -------------------------------------------------------- */

static void schedule_restart(struct forwarder *forwarder) {
    forwarder->restart_ms = now_ms(forwarder) + forwarder->restart_delay_ms;
    if (forwarder->restart_delay_ms < RESTART_MAX_MS) {
        forwarder->restart_delay_ms *= 2;
    }
}

static void on_end(void *context, const struct child_result *result) {
    struct forwarder *forwarder = context;

    if (result->has_failed && forwarder->set->command != FORWARD_STOP) {
        set_problem(
            forwarder,
            "the forwarding process exited unexpectedly; check the system "
            "log for an out-of-memory kill, or else report this bug");
    }
    schedule_restart(forwarder);
}

static size_t on_output(void *context, void *output, size_t size) {
    if (size < sizeof(struct forward_report)) {
        return 0;
    }
    take_report(context, output);
    return size;
}

/*
 * If the recorder is killed, the process sees the end of its input and stops.
 * Killing it too could lose the record of a batch that has been delivered.
 */
static void start(struct forwarder *forwarder) {
    const char *arguments[FORWARD_CHILD_ARGUMENT_COUNT + 2] = {
        FORWARD_CHILD_OPTION, forwarder->set->state, forwarder->set->site};
    const struct child_config config = {.loop = forwarder->set->hook->loop,
                                        .arguments = arguments,
                                        .channel = CHILD_SOCKET,
                                        .output_max = sizeof forwarder->last,
                                        .on_output = on_output,
                                        .on_end = on_end,
                                        .context = forwarder};
    int result;

    for (unsigned i = 0; i < FORWARD_OPTION_COUNT; i++) {
        const char *value = forwarder->target->options[i];

        arguments[3 + i] = value != NULL ? value : "";
    }
    forwarder->last = (struct forward_report){0};
    result = own_program_start(&forwarder->child, config);
    if (result != 0) {
        char problem[FORWARD_PROBLEM_SIZE];

        (void)snprintf(problem, sizeof problem,
                       "cannot start the forwarding process: %s",
                       uv_strerror(result));
        set_problem(forwarder, problem);
        schedule_restart(forwarder);
    }
}

static void pass_command(const struct forwarder *forwarder,
                         enum forward_command command) {
    int socket = child_descriptor(forwarder->child);

    if (socket >= 0 && (command == FORWARD_STOP || write(socket, "", 1) != 1)) {
        (void)shutdown(socket, SHUT_WR);
    }
    if (command == FORWARD_STOP && forwarder->child != NULL) {
        child_set_timeout(forwarder->child, STOP_TIMEOUT_MS);
    }
}

/* ---- all of them -------------------------------------------------------- */

bool forwarders_check(const struct settings *settings,
                      char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->forward.count; i++) {
        const struct forward_target *target = &settings->forward.targets[i];
        struct fault fault = {0};

        if (forward_sender_check(target, &fault) != QRES_OK) {
            return setting_refuse(reason, "cannot forward to",
                                  target->options[FORWARD_URL], fault.reason);
        }
    }
    return true;
}

bool forwarders_open(struct forwarders *set, const struct settings *settings) {
    const struct forward_settings *forward = &settings->forward;
    struct fault fault = {0};

    if (forward->count == 0) {
        set->is_open = true;
        return true;
    }
    if (forward->site != NULL) {
        (void)snprintf(set->site, sizeof set->site, "%s", forward->site);
    } else if (forward_default_site(set->state, set->site, &fault) != QRES_OK) {
        news("cannot choose a site name: %s", fault.reason);
        return false;
    }
    set->list = calloc(forward->count, sizeof *set->list);
    if (set->list == NULL) {
        news("out of memory");
        return false;
    }
    set->count = forward->count;
    set->is_open = true;
    for (size_t i = 0; i < set->count; i++) {
        set->list[i] =
            (struct forwarder){.set = set,
                               .target = &forward->targets[i],
                               .url = forward->targets[i].options[FORWARD_URL],
                               .restart_delay_ms = RESTART_MIN_MS};
        news("forwarding to %s as site %s", set->list[i].url, set->site);
        start(&set->list[i]);
    }
    for (size_t i = 0; i < set->count; i++) {
        struct pollfd report = {.fd = child_descriptor(set->list[i].child),
                                .events = POLLIN};

        while (report.fd >= 0 && poll(&report, 1, SEAL_TIMEOUT_MS) < 0 &&
               errno == EINTR) {
        }
    }
    return true;
}

bool forwarders_tick(struct forwarders *set, enum forward_command command) {
    bool is_new = command > set->command;
    bool is_idle = true;

    if (is_new) {
        set->command = command;
    }
    for (size_t i = 0; i < set->count; i++) {
        struct forwarder *forwarder = &set->list[i];

        escalate_failure(forwarder);
        tell_rejected(forwarder);
        tell_omitted(forwarder);
        if (is_new) {
            pass_command(forwarder, command);
        } else if (set->command == FORWARD_CONTINUE &&
                   forwarder->child == NULL &&
                   now_ms(forwarder) >= forwarder->restart_ms) {
            start(forwarder);
        }
        is_idle &= forwarder->child == NULL;
    }
    return is_idle;
}

bool forwarders_own_alert(const struct forwarders *set,
                          const struct alert_key *key) {
    for (size_t i = 0; i < set->count; i++) {
        const struct alert_key own = forward_alert_key(&set->list[i]);

        if (alert_key_id(&own) == alert_key_id(key)) {
            return true;
        }
    }
    return !set->is_open;
}

void forwarders_close(struct forwarders *set) {
    for (size_t i = 0; i < set->count; i++) {
        const struct forward_report *total = &set->list[i].total;

        news("%s: forwarded %" PRIu64 " row%s to %s%s", set->site, total->sent,
             total->sent == 1 ? "" : "s", set->list[i].url,
             total->backlog != 0
                 ? "; the rest will be sent after the next start"
                 : "");
        if (total->held != 0) {
            news("%s: text values not yet sent to %s, because the type of "
                 "their field is unknown: %" PRIu64 "; a later run sends them",
                 set->site, set->list[i].url, total->held);
        }
    }
    free(set->list);
}

/* ---- forward child ------------------------------------------------------- */

/* The process that sends to one target. */

static enum forward_command wait_for_command(void *context, int timeout_ms) {
    enum forward_command *command = context;
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char byte;

    if (*command != FORWARD_STOP && poll(&input, 1, timeout_ms) > 0) {
        *command =
            read(STDIN_FILENO, &byte, 1) == 1 ? FORWARD_FINISH : FORWARD_STOP;
    }
    return *command;
}

static void on_report(void *context, const struct forward_report *report) {
    for (size_t at = 0; at < sizeof *report;) {
        ssize_t size =
            write(STDIN_FILENO, (const char *)report + at, sizeof *report - at);

        if (size >= 0) {
            at += (size_t)size;
        } else if (!platform_await_retry(STDIN_FILENO, PLATFORM_WRITE)) {
            *(enum forward_command *)context = FORWARD_STOP;
            return;
        }
    }
    /* Not earlier, because the recorder waits for the first report. */
    (void)uv_os_setpriority(0, UV_PRIORITY_BELOW_NORMAL);
}

int forward_child_run(char **arguments) {
    enum forward_command command = FORWARD_CONTINUE;
    struct forward_target target;
    struct forward_config config = {.state = arguments[0],
                                    .site = arguments[1],
                                    .target = &target,
                                    .wait = wait_for_command,
                                    .on_report = on_report,
                                    .context = &command};
    struct fault fault = {0};
    struct forward_url url;

    if (!forward_site_is_valid(qres_cell_of(config.site)) ||
        forward_url_parse(&url, arguments[2 + FORWARD_URL], &fault) !=
            QRES_OK) {
        return 1;
    }
    for (unsigned i = 0; i < FORWARD_OPTION_COUNT; i++) {
        target.options[i] =
            arguments[2 + i][0] != '\0' ? arguments[2 + i] : NULL;
    }
    config.interval_ms =
        setting_interval_ms(settings_forward_value(&target, FORWARD_INTERVAL));
    forward_sender_run(&config);
    return 0;
}

/*
 * remote_target.c: the back end for webhooks, ntfy and e-mail.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md.
 */
#include "remote_target.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "body_template.h"
#include "notifier.h"
#include "own_program.h"
#include "protocol_mqtt.h"
#include "setting_keys.h"

#define REMOTE_RUNNING_MAX 2 /* each process maps libcurl and a TLS library */
#define KILL_DELAY_MS      3000 /* libcurl cannot interrupt a name lookup */

struct remote_target {
    struct target_type type;
    uv_loop_t *loop;
    const struct remote_setting *setting;
    struct remote_request request;
    char *template;          /* or NULL */
    struct remote_run *runs; /* a list */
};

/* Freed when its process has ended, which can be after the target is closed. */
struct remote_run {
    struct remote_run *next;
    struct remote_target *target; /* NULL: the result is no longer wanted */
    struct notify_delivery *delivery;
    struct child *child;
};

/* ---- attempts ----------------------------------------------------------- */

static void finish_remote_run(struct remote_run *run,
                              enum delivery_outcome outcome,
                              const char *reason) {
    struct remote_run **link;

    if (run->target == NULL) {
        return;
    }
    link = &run->target->runs;
    while (*link != run) {
        link = &(*link)->next;
    }
    *link = run->next;
    run->target = NULL;
    run->delivery->on_done(run->delivery, outcome, reason);
}

static size_t on_remote_reply(void *context, void *output, size_t size) {
    const struct remote_reply *reply = output;
    struct remote_run *run = context;

    if (size < sizeof *reply) {
        return 0;
    }
    child_set_timeout(run->child, KILL_DELAY_MS);
    if (run->target != NULL) {
        run->delivery->pause_s = reply->pause_s;
        run->delivery->scope = reply->scope;
    }
    finish_remote_run(run, reply->outcome, reply->reason);
    return size;
}

static void on_remote_end(void *context, const struct child_result *result) {
    char reason[sizeof result->failure + 32];

    (void)snprintf(reason, sizeof reason, "the sending process %s",
                   result->failure);
    finish_remote_run(
        context, DELIVERY_FAILED,
        result->has_timed_out
            ? "no reply in time; check the network and its name server"
            : reason);
    free(context);
}

/* With `standard`, it fills the template. NULL without memory. */
static char *print_payload(const struct remote_target *target,
                           const struct notification *notification,
                           const char *standard, size_t *size) {
    char *payload = NULL;
    FILE *out = open_memstream(&payload, size);

    if (out != NULL && standard != NULL) {
        body_template_write(target->template, standard, out);
    } else if (out != NULL) {
        remote_payload_write(&target->request, notification, out);
    }
    if (out != NULL && fclose(out) != 0) {
        free(payload);
        return NULL;
    }
    return payload;
}

/* Other users can read the arguments of a process, so the URL is not one. */
static bool pass_request(int socket, const struct remote_request *request,
                         const char *payload, size_t size) {
    const int room = 2 * ((int)sizeof *request + REMOTE_PAYLOAD_MAX);

    (void)setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
    return write(socket, request, sizeof *request) ==
               (ssize_t)sizeof *request &&
           write(socket, payload, size) == (ssize_t)size &&
           shutdown(socket, SHUT_WR) == 0;
}

static void start_remote_run(struct remote_target *target,
                             struct notify_delivery *delivery,
                             const char *payload, size_t size) {
    const char *credentials = target->setting->options[REMOTE_CREDENTIALS_FILE];
    const char *ca = target->setting->options[REMOTE_CA_FILE];
    const char *arguments[] = {credentials != NULL ? credentials : "",
                               ca != NULL ? ca : "", NULL};
    struct remote_run *run = calloc(1, sizeof *run);
    /* An orphan could deliver after the next start has sent a newer state. */
    const struct child_config config = {.loop = target->loop,
                                        .subcommand = REMOTE_SENDER_OPTION,
                                        .arguments = arguments,
                                        .channel = CHILD_SOCKET,
                                        .ends_with_parent = true,
                                        .output_max =
                                            sizeof(struct remote_reply),
                                        .on_output = on_remote_reply,
                                        .on_end = on_remote_end,
                                        .context = run};
    int error =
        run != NULL ? own_program_start(&run->child, config) : UV_ENOMEM;

    if (error != 0) {
        char reason[128];

        free(run);
        (void)snprintf(reason, sizeof reason,
                       "cannot start the sending process: %s",
                       uv_strerror(error));
        delivery->on_done(delivery, DELIVERY_FAILED, reason);
        return;
    }
    run->target = target;
    run->delivery = delivery;
    run->next = target->runs;
    target->runs = run;
    child_set_timeout(run->child, 1000 * REMOTE_TIMEOUT_S + KILL_DELAY_MS);
    if (!pass_request(child_descriptor(run->child), &target->request, payload,
                      size)) {
        child_kill(run->child, SIGKILL);
    }
}

static void send_remote(void *context, struct notify_delivery *delivery) {
    struct remote_target *target = context;
    size_t size = 0;
    char *payload = print_payload(target, delivery->notification, NULL, &size);

    if (payload != NULL && target->template != NULL) {
        char *standard = payload;

        payload =
            print_payload(target, delivery->notification, standard, &size);
        free(standard);
    }
    if (payload == NULL) {
        delivery->on_done(delivery, DELIVERY_FAILED, "out of memory");
    } else if (size > REMOTE_PAYLOAD_MAX) {
        delivery->on_done(delivery, DELIVERY_REJECTED,
                          "the body is too large; use fewer placeholders in "
                          "webhook-template-file");
    } else {
        start_remote_run(context, delivery, payload, size);
    }
    free(payload);
}

/* ---- targets ------------------------------------------------------------ */

static void close_remote(void *context) {
    struct remote_target *target = context;

    while (target->runs != NULL) {
        child_kill(target->runs->child, SIGKILL);
        finish_remote_run(target->runs, DELIVERY_FAILED,
                          "the recorder is stopping");
    }
    free(target->template);
    free(target);
}

/* Most providers accept only the account's own address as the sender. */
static void address_email(struct remote_target *target,
                          const struct settings *settings, size_t index) {
    const char *path = target->setting->options[REMOTE_CREDENTIALS_FILE];
    const char *hello = target->setting->options[REMOTE_HELLO_NAME];
    const char *sender = settings->recipients.items[0];
    struct remote_request *request = &target->request;
    struct mqtt_credentials login;
    struct fault ignored = {0};

    if (settings->email_from != NULL) {
        sender = settings->email_from;
    } else if (path != NULL &&
               mqtt_credentials_read(&login, path, &ignored) == QRES_OK &&
               email_address_is_valid(login.user)) {
        sender = login.user;
    }
    (void)snprintf(request->hello_name, sizeof request->hello_name, "%s",
                   hello != NULL ? hello : "");
    (void)snprintf(request->sender, sizeof request->sender, "%s", sender);
    (void)snprintf(request->recipient, sizeof request->recipient, "%s",
                   settings->recipients.items[index]);
}

/* Failures are always sent, because rules are blind without their input. */
bool remote_target_open(struct notify_target *opened,
                        const struct settings *settings,
                        const struct remote_setting *setting, size_t recipient,
                        uv_loop_t *loop) {
    const struct remote_type *type = &remote_types[setting->kind];
    const char *redirect = setting->options[REMOTE_ACCEPT_REDIRECT];
    const char *group = setting->options[REMOTE_GROUP];
    bool wants_only_rules =
        event_classes_select(settings->notify) == 1u << NOTIFY_RULE;
    struct remote_target *target = calloc(1, sizeof *target);
    char reason[REASON_SIZE] = "out of memory";

    if (target == NULL ||
        !remote_settings_resolve(setting, &target->request.server, reason) ||
        !remote_settings_load_template(setting, &target->template, reason)) {
        news("%s", reason);
        free(target);
        return false;
    }
    target->type = (struct target_type){.name = type->name,
                                        .running_max = REMOTE_RUNNING_MAX,
                                        .send = send_remote,
                                        .close = close_remote,
                                        .backs_off = true};
    target->type.lists_parts = setting->kind == REMOTE_WEBHOOK;
    target->type.is_grouping = !target->type.lists_parts ||
                               (group != NULL && strcmp(group, "yes") == 0);
    target->loop = loop;
    target->setting = setting;
    target->request.kind = setting->kind;
    target->request.accepts_redirect =
        redirect != NULL && strcmp(redirect, "yes") == 0;
    *opened = (struct notify_target){
        .type = &target->type,
        .context = target,
        .address = setting->options[REMOTE_URL],
        .label = target->request.server.label,
        .classes = wants_only_rules ? 1u << NOTIFY_RULE | 1u << NOTIFY_FAILURE
                                    : NOTIFY_ALERTS};
    if (target->request.accepts_redirect) {
        target->type.remedy =
            remote_settings_key(setting->kind, REMOTE_ACCEPT_REDIRECT)->name;
    }
    if (type->is_mail) {
        address_email(target, settings, recipient);
        opened->address = opened->label = target->request.recipient;
        target->type.login = setting->options[REMOTE_CREDENTIALS_FILE];
    }
    return true;
}

/* A recipient is a target, so that one full mailbox delays no other. */
bool remote_targets_add(struct notifier *notifier,
                        const struct settings *settings, uv_loop_t *loop) {
    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        size_t copies =
            remote_types[at->kind].is_mail ? settings->recipients.count : 1;

        for (size_t i = 0; i < copies && at->kind != REMOTE_HEARTBEAT; i++) {
            struct notify_target target;

            if (!remote_target_open(&target, settings, at, i, loop)) {
                return false;
            }
            notifier_add_target(notifier, &target);
            notifier_name_target(notifier, at->options[REMOTE_NAME],
                                 remote_types[at->kind].is_mail ? target.address
                                                                : NULL);
        }
    }
    return true;
}

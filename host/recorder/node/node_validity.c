/*
 * node_validity.c: expiry, renewal, revocation and ban of a running node.
 *
 * Module: recorder/node. Spec: spec/certificates.md.
 */
#include "base_json.h"
#include "hook.h"
#include "recorder_node.h"
#include "wall_clock.h"

#include <inttypes.h>
#include <string.h>

#include "certificate_file.h"
#include "host_member.h"
#include "link_udp.h"
#include "member_disk.h"
#include "qres/credentials.h"
#include "recorder_node_private.h"
#include "swarm_crypto.h"

#define SECOND_US  UINT64_C(1000000)
#define DAY_US     (86400 * SECOND_US)
#define WEEK_US    (7 * DAY_US)
#define WARNING_US (4 * WEEK_US)

static const struct qres_certificate *current(const struct node_host *host) {
    return member_link_config(host->member)->certificate;
}

static uint64_t end_us(const struct node_host *host,
                       const struct qres_certificate *certificate) {
    return certificate_epoch_start_us(&host->policy,
                                      certificate->last_epoch + 1);
}

static uint64_t expiry_us(const struct node_host *host) {
    const struct certificate_file *renewals = &host->validity.renewals;
    const struct qres_certificate *last = current(host);

    for (size_t i = 0; i < renewals->count; i++) {
        if (renewals->list[i].first_epoch == last->last_epoch + 1) {
            last = &renewals->list[i];
        }
    }
    return end_us(host, last);
}

int64_t node_validity_expiry_s(const struct node_host *host) {
    return (int64_t)(expiry_us(host) / SECOND_US);
}

/* Raises the event "the certificate of node N BEFORE EXPIRY AFTER". */
static void tell(struct node_host *host, const char *kind, const char *before,
                 const char *after) {
    hook_tell(host->hook, kind, host->file.name,
              "the certificate of node %" PRIu64 " %s %s%s", host->number,
              before, UTC_TEXT(node_validity_expiry_s(host), MINUTE), after);
}

/* ---- renewals ----------------------------------------------------------- */

/* Signatures are verified, and problems logged, once for each content. */
static bool has_changed(struct node_validity *validity, int result,
                        const struct certificate_file *file) {
    uint8_t bytes[1 + CERTIFICATE_FILE_MAX * QRES_CERTIFICATE_SIZE] = {0};
    const struct qres_part part = {bytes, sizeof bytes};
    uint8_t hash[QRES_BLAKE3_SIZE];

    bytes[0] = (uint8_t)-result;
    for (size_t i = 0; i < file->count; i++) {
        qres_certificate_pack(&file->list[i],
                              bytes + 1 + i * QRES_CERTIFICATE_SIZE);
    }
    qres_blake3_short(&part, 1, hash);
    if (memcmp(hash, validity->seen, sizeof hash) == 0) {
        return false;
    }
    memcpy(validity->seen, hash, sizeof hash);
    return true;
}

/* Returns true if the file has a certificate that was not known. */
static bool read_renewals(struct node_host *host) {
    struct certificate_file *renewals = &host->validity.renewals;
    struct qres_signer verifier = node_keys_signer(NULL);
    struct certificate_file file = {.count = 0};
    int result = member_renewals_read(host->folder, &file);
    bool is_new = false;

    if (result == QRES_E_FOUND ||
        !has_changed(&host->validity, result, &file)) {
        return false;
    }
    for (size_t i = 0; i < file.count; i++) {
        const struct qres_certificate *each = &file.list[i];

        if (each->serial == host->file.certificate.serial) {
            continue;
        }
        if (!qres_certificate_renews(each, &host->file.certificate) ||
            !qres_certificate_check(each, &host->policy, &verifier)) {
            result = QRES_E_CHECKSUM;
            continue;
        }
        is_new |= renewals->count == 0 ||
                  each->serial > renewals->list[renewals->count - 1].serial;
        certificate_file_add(renewals, each);
    }
    if (result != QRES_OK) {
        news("%s/renewed: unreadable, corrupt or not for this node; install "
             "its certificate file again with `qres cert install`",
             host->folder);
    }
    return is_new;
}

/*
 * Selects the newest certificate whose validity has begun. That may be an
 * earlier one again after the clock has been corrected.
 */
static void select_certificate(struct node_host *host, uint64_t now_us) {
    const struct certificate_file *renewals = &host->validity.renewals;
    const struct qres_certificate *chosen = &host->file.certificate;
    uint64_t epoch = certificate_epoch(&host->policy, now_us);

    for (size_t i = 0; i < renewals->count; i++) {
        if (renewals->list[i].first_epoch <= epoch) {
            chosen = &renewals->list[i];
        }
    }
    if (chosen->serial != current(host)->serial && !host->validity.is_banned) {
        member_renew(host->member, chosen);
        qres_link_restart(&host->link.session);
    }
}

/* ---- events ------------------------------------------------------------- */

/* Warns weekly from four weeks before the expiry, and daily in the last one. */
static void watch_expiry(struct node_host *host, uint64_t now_us) {
    struct node_validity *validity = &host->validity;
    bool was_expired = validity->is_expired;
    uint64_t left_us = expiry_us(host) - now_us;

    validity->is_expired = now_us >= end_us(host, current(host));
    if (validity->is_banned || qres_link_is_self_revoked(&host->link.session)) {
        return; /* renewal would not help */
    }
    if (validity->is_expired && !was_expired) {
        tell(host, "expired", "expired on",
             "; the node is out of the swarm until it is renewed with "
             "`qres cert renew`; recording continues");
    } else if (!validity->is_expired && left_us <= WARNING_US &&
               (validity->warned_us == 0 ||
                now_us - validity->warned_us >=
                    (left_us <= WEEK_US ? DAY_US : WEEK_US))) {
        validity->warned_us = now_us;
        tell(host, "expiring", "expires on",
             "; renew it with `qres cert renew`");
    }
}

void node_validity_tend(struct node_host *host, uint64_t now_us) {
    struct node_validity *validity = &host->validity;
    uint64_t interval_us = SECOND_US * wall_clock_speed();
    uint64_t switch_us;
    bool is_renewed;

    if (now_us < validity->due_us && validity->due_us - now_us <= interval_us) {
        return;
    }
    is_renewed = read_renewals(host);
    select_certificate(host, now_us);
    if (is_renewed && !validity->is_banned) {
        tell(host, "renewed", "is renewed until", "");
    }
    watch_expiry(host, now_us);
    switch_us = end_us(host, current(host));
    validity->due_us = now_us + interval_us;
    if (switch_us > now_us && switch_us < validity->due_us) {
        validity->due_us = switch_us;
    }
}

/* These copies are for `qres cert`; the node itself runs without them. */
static void store_public_files(const struct node_host *host) {
    struct fault fault = {0};

    if (member_policy_store(host->folder, host->file.policy, &fault) !=
        QRES_OK) {
        news("%s/policy: %s", host->folder, fault.reason);
    } else if (member_certificate_store(host->folder, &host->file.certificate,
                                        &fault) != QRES_OK) {
        news("%s/certificate: %s", host->folder, fault.reason);
    }
}

void node_validity_start(struct node_host *host) {
    store_public_files(host);
    (void)read_renewals(host);
    select_certificate(host, link_udp_now());
    host->validity.is_banned =
        member_is_banned(host->folder, current(host)->serial) ||
        member_is_banned_before(host->folder, current(host)->serial);
}

void node_validity_tell_revoked(struct node_host *host) {
    if (!host->validity.has_told_revoked) {
        host->validity.has_told_revoked = true;
        hook_tell(host->hook, "revoked", host->file.name,
                  "this node, node %" PRIu64
                  ", is revoked and stops contacting "
                  "the swarm; recording continues; to rejoin, it needs a new "
                  "join file from `qres swarm replace`",
                  host->number);
    }
}

void node_validity_note_ban(struct node_host *host, uint64_t serial) {
    struct fault fault = {0};

    host->validity.is_banned |= node_number(serial) == host->number;
    if (member_ban_store(host->folder, serial, &fault) != QRES_OK) {
        news("cannot record the ban of node %" PRIu64 ": %s; revoke the node, "
             "or a renewed certificate will readmit it",
             node_number(serial), fault.reason);
    }
}

void node_validity_note_stored_bans(struct node_host *host) {
    const struct qres_window *window =
        member_inside(host->member).parts->window;

    for (uint32_t i = 0; i < window->banned_count; i++) {
        node_validity_note_ban(host, window->banned[i].author);
    }
}

bool node_validity_can_publish(const struct node_host *host) {
    return !host->validity.is_expired && !host->validity.is_banned &&
           !qres_link_is_self_revoked(&host->link.session);
}

void node_validity_write(const struct node_host *host, struct json *json) {
    json_open(json, "certificate", '{');
    json_count(json, "serial", current(host)->serial);
    json_text(json, "expires", UTC_TEXT(node_validity_expiry_s(host), SECOND));
    json_close(json, '}');
}

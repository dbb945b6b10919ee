/*
 * fleet_host.c: what a node of the recorder knows of all members, and says.
 *
 * Module: recorder/node.
 */

#include "recorder_node_private.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "base_os.h"
#include "census.h"
#include "certificate_file.h"
#include "directories.h"
#include "fleet_view.h"
#include "hook.h"
#include "host_member.h"
#include "link_udp.h"
#include "recorder_node.h"
#include "swarm_crypto.h"
#include "wall_clock.h"

static uint64_t seconds_since(uint64_t then_us) {
    uint64_t now_us = link_udp_now();

    return now_us < then_us ? 0 : (now_us - then_us) / 1000000;
}

#define STORM_BACK_US UINT64_C(60000000)

/* ---- alerts of overdue members (spec/census.md 6) ----------------------- */

#define SECOND_US UINT64_C(1000000)

static void end_if_removed(void *context, struct alert *alert) {
    struct node_host *host = context;
    const struct alert_key key = {ALERT_OVERDUE, host->file.name, "",
                                  alert->key.node};

    if (alert->key.kind == ALERT_OVERDUE &&
        fleet_view_find(&host->fleet.view, key.node) == NULL &&
        alert_list_find(&host->hook->alerts.list, &key) == alert) {
        alert_store_end(&host->hook->alerts, key,
                        (int64_t)(link_udp_now() / SECOND_US));
    }
}

static void update_member(struct node_host *host, struct fleet_member *member,
                          bool is_missed) {
    struct alert_store *alerts = &host->hook->alerts;
    const struct alert_key key = {ALERT_OVERDUE, host->file.name, "",
                                  member->serial};
    const struct alert *alert = alert_list_find(&alerts->list, &key);
    int64_t heard_s = (int64_t)(member->heard_us / SECOND_US);
    int64_t now_s = (int64_t)(link_udp_now() / SECOND_US);
    /* The times of links vary slightly, and the clock may be set back. */
    bool is_overdue =
        alert != NULL ? heard_s <= alert->start_s + 1 && alert->start_s <= now_s
                      : is_missed;

    if (!is_overdue) {
        alert_store_end(alerts, key, heard_s);
    } else if (alert == NULL) {
        alert_store_raise(
            alerts, key, heard_s,
            "no response; check the node and its network connection");
    } else if (heard_s < alert->start_s) {
        member->heard_us = (uint64_t)alert->start_s * SECOND_US;
    }
    if (member->is_overdue != is_overdue) {
        member->is_overdue = is_overdue;
        fleet_view_touch(&host->fleet.view, member);
    }
}

/* The member list is saved less often than the alerts. */
static void restore_member(void *context, struct alert *alert) {
    struct node_host *host = context;
    const struct alert_key key = {ALERT_OVERDUE, host->file.name, "",
                                  alert->key.node};

    if (alert_list_find(&host->hook->alerts.list, &key) == alert) {
        struct fleet_member *member =
            fleet_view_meet(&host->fleet.view, key.node);

        if (member != NULL) {
            update_member(host, member, true);
        }
    }
}

static void fleet_restore_overdue(struct node_host *host) {
    alert_list_visit_active(&host->hook->alerts.list, restore_member, host);
}

static void fleet_update_overdue(struct node_host *host) {
    struct fleet_view *view = &host->fleet.view;
    uint64_t now_us = link_udp_now();
    /* The peers of a private node are usually private, and never respond. */
    bool is_private = host->blurring.is_on || host->blurring.is_masked;

    for (uint32_t i = 0; i < view->members.count; i++) {
        struct fleet_member *member = &view->members.items[i];
        bool is_silent =
            member->is_silent && member->heard_us + view->silent_us <= now_us;

        if (!is_private) {
            fleet_member_observe(member, now_us);
        }
        if (member->serial != host->number && member->heard_us != 0) {
            update_member(host, member,
                          is_silent || census_is_missed(&host->fleet.census,
                                                        member, now_us));
        }
    }
    alert_list_visit_active(&host->hook->alerts.list, end_if_removed, host);
}

/* ---- the node itself ---------------------------------------------------- */

static struct fleet_member *find_own(struct node_host *host) {
    return fleet_view_meet(&host->fleet.view, host->number);
}

/* Something of it is new: who has asked is told. */
static void tell(struct node_host *host, struct fleet_member *own) {
    fleet_view_touch(&host->fleet.view, own);
    /* Even the timing of a private node's datagrams must reveal no regime. */
    if (!host->blurring.is_on && !host->blurring.is_masked) {
        census_change(&host->fleet.census);
    }
}

/* A storm that is back within a minute is the same one. */
static void begin_storm(struct fleet_host *fleet, struct fleet_member *own,
                        uint64_t now_us) {
    if (fleet->storm_us == 0 ||
        now_us - fleet->ended_us > STORM_BACK_US * wall_clock_speed()) {
        fleet->storm_us = now_us;
        own->healer = 0;
    }
    fleet->ended_us = 0;
    own->storm_s = 0;
}

static void take_regime(struct node_host *host, struct fleet_member *own,
                        uint8_t regime) {
    struct fleet_host *fleet = &host->fleet;
    uint64_t now_us = link_udp_now();
    bool is_storm = regime == QRES_REGIME_STORM;
    bool was_storm = fleet->storm_us != 0 && fleet->ended_us == 0;

    if (is_storm && !was_storm) {
        begin_storm(fleet, own, now_us);
    } else if (was_storm && !is_storm) {
        fleet->ended_us = now_us;
        own->storm_s = (uint32_t)(1 + seconds_since(fleet->storm_us));
    }
    fleet_view_regime(&fleet->view, own, regime, now_us);
    tell(host, own);
}

void fleet_note_regime(struct node_host *host) {
    struct fleet_member *own = find_own(host);

    if (own != NULL) {
        take_regime(host, own, host->regime);
    }
}

bool fleet_note(struct node_host *host, const struct qres_notice *notice) {
    struct fleet_member *own = find_own(host);

    if (own != NULL && notice->note == QRES_NOTE_CURED) {
        if (notice->author != 0 && own->healer == node_number(notice->author)) {
            return false;
        }
        own->healer = node_number(notice->author);
        tell(host, own);
    }
    return true;
}

static void look_at_own(struct node_host *host,
                        const struct member_status *status) {
    struct fleet_member *own = find_own(host);
    uint8_t trouble = (uint8_t)node_host_trouble(host, status);

    if (own != NULL) {
        own->heard_us = link_udp_now();
        own->answered_us = own->heard_us;
        own->sent_bytes = host->link.sent_bytes;
        own->regime = status->report.regime;
        (void)node_host_address(host, &own->address);
        if (own->trouble != trouble) {
            own->trouble = trouble;
            tell(host, own);
        }
    }
}

/* ---- its census --------------------------------------------------------- */

static void say(void *context, const struct qres_address *to,
                const uint8_t *bytes, size_t size) {
    struct node_host *host = context;

    link_udp_send(&host->link, to, bytes, size);
}

static unsigned list_links(void *context,
                           struct qres_address out[CENSUS_LINKS_MAX],
                           unsigned *loss) {
    struct node_host *host = context;
    struct member_status status;
    struct qres_link_report links[MEMBER_LINKS_MAX];
    size_t link_count;
    unsigned count = 0;

    node_host_look(host, &status);
    *loss = status.report.loss;
    link_count = member_links(host->member, &status, links);
    for (size_t i = 0; i < link_count; i++) {
        if (links[i].is_open) {
            out[count++] = links[i].peer;
        }
    }
    return count;
}

/* Whose samples are private says nothing that follows from them. */
static int answer(void *context, struct census_answer *own) {
    struct node_host *host = context;
    const struct fleet_member *self = find_own(host);

    if (self == NULL || host->blurring.is_on || host->blurring.is_masked) {
        return 0;
    }
    own->healer = self->healer;
    own->sent_bytes = host->link.sent_bytes;
    own->address = self->address;
    own->since_s = (uint32_t)seconds_since(self->since_us);
    own->storm_s = self->storm_s;
    own->regime = self->regime;
    own->trouble = self->trouble;
    return 1;
}

_Static_assert(QRES_ACTIVE_MAX <= CENSUS_DETAIL_LINKS, "all links fit");

static void describe(void *context, struct census_detail *own) {
    struct node_host *host = context;
    struct process_load *load = &host->fleet.load;
    struct member_status status;

    process_load_look(load);
    node_host_look(host, &status);
    *own = (struct census_detail){
        .cpu_ppm = (uint32_t)(load->load * 1e6),
        .resident_kib = (uint32_t)(load->resident / 1024),
        .uptime_s = (uint32_t)((load->now_us - load->start_us) / 1000000)};
    for (unsigned i = 0; i < status.report.link_count; i++) {
        uint64_t number = node_number(status.report.links[i].serial);

        if (status.report.links[i].is_open && number <= UINT32_MAX) {
            own->links[i] = (uint32_t)number;
        }
    }
}

void fleet_begin(struct node_host *host) {
    struct fleet_host *fleet = &host->fleet;
    const struct qres_link_config *link = member_link_config(host->member);
    uint64_t now_us = link_udp_now();
    struct fleet_member *own;

    fleet_view_begin(&fleet->view, now_us, &host->policy, wall_clock_speed());
    fleet->path = path_join(host->folder, "members");
    if (fleet->path != NULL) {
        fleet_roll_read(&fleet->view, fleet->path);
    }
    own = find_own(host);
    if (own != NULL) {
        own->has_answered = 1;
        own->since_us = now_us;
        own->regime = QRES_REGIME_CALM;
        (void)node_host_address(host, &own->address);
    }
    fleet->terms = (struct census_config){
        .policy = &host->policy,
        .certificate = link->certificate,
        .signer = link->signer,
        .view = &fleet->view,
        .speed = wall_clock_speed(),
        .port = {say, list_links, answer, node_keys_random, host},
        .describe = describe};
    census_begin(&fleet->census, &fleet->terms);
    process_load_tick(&fleet->load);
    fleet_restore_overdue(host);
}

void fleet_end(struct node_host *host) {
    fleet_view_free(&host->fleet.view);
    fleet_roll_free(host->fleet.roll);
    free(host->fleet.path);
}

void fleet_take(struct node_host *host) {
    fleet_roll_free(host->fleet.roll); /* one that was not written */
    host->fleet.roll = fleet_roll_take(&host->fleet.view);
}

int fleet_save(struct node_host *host, struct fault *fault) {
    struct fleet_host *fleet = &host->fleet;
    int result = fleet->roll == NULL || fleet->path == NULL
                     ? QRES_E_MEMORY
                     : fleet_roll_write(fleet->roll, fleet->path, fault);

    fleet_roll_free(fleet->roll);
    fleet->roll = NULL;
    return result;
}

void fleet_ask(struct node_host *host) {
    census_ask(&host->fleet.census, link_udp_now());
}

void fleet_watch(struct node_host *host) {
    struct member_status status;
    struct fleet_member *own;

    node_host_look(host, &status);
    fleet_look(host, &status);
    census_watch(&host->fleet.census, link_udp_now());
    own = find_own(host);
    if (own != NULL) {
        describe(host, &own->detail);
        own->detailed_us = link_udp_now();
    }
}

/* ---- the others --------------------------------------------------------- */

/* Heads of datagrams have the regime of who sent them. */
static uint8_t regime_by_link(const struct qres_report *report,
                              uint64_t serial) {
    for (unsigned i = 0; i < report->link_count; i++) {
        if (report->links[i].is_open &&
            node_number(report->links[i].serial) == serial) {
            return report->links[i].regime;
        }
    }
    return FLEET_UNKNOWN;
}

static void look_at_links(struct node_host *host,
                          const struct qres_report *report) {
    const struct qres_link_session *session = &host->link.session;
    struct fleet_view *view = &host->fleet.view;
    uint64_t now_us = link_udp_now();

    for (uint32_t i = 0; i < session->peers.count; i++) {
        const struct qres_link_peer *peer = &session->peers.list[i];
        struct fleet_member *member =
            peer->is_used ? fleet_view_meet(view, peer->serial) : NULL;

        if (member != NULL) {
            fleet_view_hear(view, member,
                            now_us - (session->now_us - peer->heard_us));
            if (!member->has_answered) { /* else it has said its own */
                member->address = peer->address;
            }
        }
    }
    for (uint32_t i = 0; i < view->members.count; i++) {
        struct fleet_member *member = &view->members.items[i];

        if (!member->has_answered && host->committee.node == NULL) {
            fleet_view_regime(view, member,
                              regime_by_link(report, member->serial), now_us);
        }
    }
}

/* Whoever spoke was there in that round. */
static void look_at_speakers(struct node_host *host) {
    const struct qres_swarm_policy *policy = &host->policy;
    struct member_speaker speaker;
    uint32_t slot = 0;

    while (member_next_speaker(host->member, &slot, &speaker)) {
        struct fleet_member *member =
            fleet_view_meet(&host->fleet.view, speaker.author);

        if (member != NULL) {
            fleet_view_hear(&host->fleet.view, member,
                            policy->start_us +
                                speaker.round * policy->period_us);
        }
    }
}

void fleet_look(struct node_host *host, const struct member_status *status) {
    struct fleet_view *view = &host->fleet.view;

    look_at_links(host, &status->report);
    look_at_speakers(host);
    look_at_own(host, status);
    for (uint32_t i = 0; i < host->link.session.revoked_count; i++) {
        uint64_t serial = qres_load64(host->link.config.revoked[i]);

        if (node_number(serial) != host->number) {
            fleet_view_forget(view, serial);
        }
    }
    fleet_view_tidy(view, link_udp_now());
    process_load_tick(&host->fleet.load);
    fleet_update_overdue(host);
}

void fleet_count(struct node_host *host, struct fleet_counts *counts) {
    uint64_t now_us = link_udp_now();
    struct member_status status;

    node_host_look(host, &status);
    fleet_look(host, &status);
    fleet_view_count(&host->fleet.view, now_us,
                     census_state(&host->fleet.census, now_us) == CENSUS_ASKED,
                     counts);
}

/* ---- as JSON ------------------------------------------------------------ */

static const char *regime_name(unsigned regime) {
    return qres_regime_policy((enum qres_regime)regime)->name;
}

static void write_detail(const struct fleet_member *member, struct json *json) {
    const struct census_detail *detail = &member->detail;

    json_open(json, "detail", '{');
    json_count(json, "age_s", seconds_since(member->detailed_us));
    json_real(json, "load", detail->cpu_ppm / 1e6, 4);
    json_count_or_null(json, "resident_bytes", detail->resident_kib != 0,
                       detail->resident_kib * UINT64_C(1024));
    json_count(json, "uptime_s", detail->uptime_s);
    json_open(json, "links", '[');
    for (unsigned i = 0; i < CENSUS_DETAIL_LINKS; i++) {
        if (detail->links[i] != 0) {
            json_count(json, NULL, detail->links[i]);
        }
    }
    json_close(json, ']');
    json_close(json, '}');
}

static void write_member(const struct fleet_member *member, struct json *json) {
    static const struct qres_address unknown;
    bool is_known = member->regime != FLEET_UNKNOWN;
    bool has_address = memcmp(&member->address, &unknown, sizeof unknown) != 0;
    char address[LINK_ADDRESS_TEXT];

    link_address_write(&member->address, address);
    json_open(json, NULL, '{');
    json_count(json, "serial", member->serial);
    json_text(json, "address", has_address ? address : NULL);
    json_text(json, "regime", is_known ? regime_name(member->regime) : NULL);
    json_count_or_null(json, "since_s", is_known && member->since_us != 0,
                       seconds_since(member->since_us));
    json_count_or_null(json, "heard_s", member->heard_us != 0,
                       seconds_since(member->heard_us));
    json_bool(json, "is_silent", member->is_silent);
    json_count_or_null(json, "sent_bytes", member->has_answered,
                       member->sent_bytes);
    json_count_or_null(json, "healed_by", member->healer != 0, member->healer);
    json_count_or_null(json, "storm_s", member->storm_s != 0, member->storm_s);
    json_text(json, "trouble",
              member->trouble == MEMBER_WELL
                  ? NULL
                  : member_trouble_words(member->trouble));
    json_bool(json, "is_overdue", member->is_overdue);
    if (member->detailed_us != 0) {
        write_detail(member, json);
    }
    json_close(json, '}');
}

void fleet_write(struct node_host *host, uint64_t stamp, struct json *json) {
    const struct fleet_member *list[FLEET_LISTED];
    const struct fleet_view *view = &host->fleet.view;
    const struct fleet_member *own;
    struct fleet_counts counts;
    uint32_t changed;
    uint32_t listed;

    if (stamp != MEMBERSHIP_NO_CENSUS) {
        fleet_ask(host);
    }
    fleet_count(host, &counts);
    own = find_own(host);
    changed = fleet_view_changed(view, stamp > view->stamp ? 0 : stamp, list,
                                 FLEET_LISTED);
    listed = changed < FLEET_LISTED ? changed : FLEET_LISTED;
    json_count_or_null(json, "healed_by", own != NULL && own->healer != 0,
                       own != NULL ? own->healer : 0);
    json_open(json, "fleet", '{');
    json_count(json, "members", counts.members);
    for (unsigned i = 0; i < FLEET_REGIMES; i++) {
        json_count(json, regime_name(i), counts.regimes[i]);
    }
    json_count(json, "unknown", counts.regimes[FLEET_UNKNOWN]);
    json_count(json, "silent", counts.silent);
    json_count(json, "stamp",
               changed <= FLEET_LISTED ? view->stamp
                                       : list[FLEET_LISTED - 1]->stamp);
    json_count(json, "left", changed - listed);
    json_bool(json, "is_gathering",
              census_state(&host->fleet.census, link_udp_now()) ==
                  CENSUS_GATHERING);
    json_close(json, '}');
    json_open(json, "members", '[');
    for (uint32_t i = 0; i < listed; i++) {
        write_member(list[i], json);
    }
    json_close(json, ']');
}

/*
 * fleet_overdue.c: the alerts of members that have stopped responding.
 *
 * Module: recorder/node. Spec: spec/census.md 6.
 */
#include "recorder_node.h"

#ifdef QRES_HAVE_SODIUM

#include "recorder_node_private.h"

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

void fleet_restore_overdue(struct node_host *host) {
    alert_list_visit_active(&host->hook->alerts.list, restore_member, host);
}

void fleet_update_overdue(struct node_host *host) {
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

#endif

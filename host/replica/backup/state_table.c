/*
 * state_table.c: every file that a state directory can contain.
 *
 * Module: replica/backup. Checks, repairs and backups follow this table.
 * tools/reference/state_page.py reads it for the manual, and for the tests,
 * which fail if a recorder creates a file that it lacks.
 */
#include <fnmatch.h>

#include "replica_backup_private.h"

#define TEXT_LINES  "^([^[:cntrl:]]*\n)*$"
#define JSON_OBJECT "^[{].*[}]\n?$"

/* clang-format off */
const struct state_entry state_table[] = {
    {"qres-backup/", SYNC_ALWAYS, COPY_NEVER,
     .contents = "Only in a backup: the list of its files"},
    {".qres-backup/", SYNC_NEVER, COPY_NEVER,
     .contents = "That list while it is removed"},
    {"qres-previous/", SYNC_ALWAYS, COPY_NEVER,
     .contents = "Only in a backup: the rows that were deleted in the last 30 "
                 "days"},
    {"damage/files/", SYNC_ALWAYS, COPY_NEVER,
     .contents = "The originals of repaired files"},
    {"manifest/id", SYNC_ALWAYS, COPY_FIRST,
     .contents = "Lets a backup notice the loss of the manifests"},
    {"manifest/", SYNC_NEVER, COPY_NEVER,
     .contents = "The files that should exist"},
    {"run/", SYNC_NEVER, COPY_NEVER,
     .contents = "Sockets of running recorders, and their signs of life"},
    {".backup-time.*", SYNC_NEVER, COPY_NEVER,
     .contents = "A temporary file"},
    {".*", SYNC_NEVER, COPY_FIRST,
     .contents = "Temporary files, and hidden files of other programs"},
    {"deletes/.reserve", SYNC_NEVER, COPY_NEVER,
     .contents = "Disk space that is reserved for deletes"},
    {"**/.*", SYNC_NEVER, COPY_NEVER,
     .contents = "Temporary files, locks and requests"},
    {"**/lock", SYNC_NEVER, COPY_NEVER, .is_lock = true,
     .contents = "A lock, if it is empty"},
    {"**/*.lock", SYNC_NEVER, COPY_NEVER, .is_lock = true,
     .contents = "A lock, if it is empty"},
    {"**/lost+found", SYNC_NEVER, COPY_NEVER,
     .contents = "Belongs to the file system"},

    {"follow/*", SYNC_ALWAYS, COPY_SOURCES, &patterned_file_kind,
     .shape = "^[0-9]+( [0-9]+)+\n[^\n]*\n([^ \n]+ [0-9]+[^\n]*\n){2}"
              "([0-9 ]*\n)?$",
     .removal = "lines of the followed file may be recorded twice",
     .is_loss = true,
     .contents = "The read position in a followed file"},
    {"uplinks/*/journal", SYNC_ALWAYS, COPY_SOURCES, &uplinks_file_kind,
     .shape = "^QRESUPJ",
     .removal = "its frames can no longer be decoded", .is_loss = true,
     .contents = "Received uplink frames"},
    {"uplinks/*/damaged-*", SYNC_NEVER, COPY_SOURCES,
     .contents = "A damaged journal, for inspection"},
    {"predictive/*/*", SYNC_ALWAYS, COPY_SOURCES, &summed_file_kind,
     .removal = "the device continues with its next key frame", .is_loss = true,
     .contents = "The model of a predictive sender"},

    {"wal/999999999.wal", SYNC_ALWAYS, COPY_FIRST,
     .contents = "Keeps older releases out. The recorder restores it"},
    {"wal/*.wal", SYNC_ALWAYS, COPY_RECORDS, &log_file_kind,
     .contents = "The write-ahead log of one recorder"},
    {"wal/*.wal.damaged", SYNC_NEVER, COPY_FIRST,
     .contents = "A damaged log, for inspection"},
    {"wal/.repair/", SYNC_NEVER, COPY_NEVER,
     .contents = "A log while it is repaired"},

    {"archive/*/series/*.qres", SYNC_ALWAYS, COPY_ROWS, &segment_file_kind,
     .contents = "A segment: compressed rows with tags"},
    {"archive/*/series/sequence-*", SYNC_NAME, COPY_ROWS,
     .contents = "The number of rows that the stream has received"},
    {"archive/*/*.qres", SYNC_ALWAYS, COPY_ROWS, &day_file_kind,
     .contents = "A daily file: compressed rows without tags"},
    {"archive/*/*.qres-tail", SYNC_ALWAYS, COPY_ROWS, &tail_file_kind,
     .contents = "Its rows that are not yet compressed. Imported days can stay "
                 "here until the next compaction"},
    {"archive/*/*.qres.cuts", SYNC_ALWAYS, COPY_ROWS, &sealed_file_kind,
     .removal = "forwarding may repeat or skip rows of that day",
     .is_loss = true,
     .contents = "The positions of its deleted rows"},
    {"archive/*/*.qres.*~", SYNC_NAME, COPY_ROWS,
     .contents = "Its copy during a delete"},
    {"archive/*/*.qres~", SYNC_NEVER, COPY_NEVER,
     .contents = "Its copy during compaction"},
    {"archive/*/owner", SYNC_ALWAYS, COPY_ROWS, &owner_file_kind,
     .contents = "The database and retention policy of the stream"},
    {"archive/*/summary", SYNC_NAME, COPY_ROWS,
     .contents = "Marks a stream of summaries, which keep-size deletes last"},
    {"archive/*/time-zone", SYNC_ALWAYS, COPY_ROWS, &zone_file_kind,
     .contents = "The time zone of its daily files"},
    {"archive/*/time-columns", SYNC_ALWAYS, COPY_ROWS, &sealed_file_kind,
     .removal = "the next rows decide again how their time of day is read",
     .contents = "How several columns form the timestamps of its rows"},
    {"archive/*/dialect", SYNC_ALWAYS, COPY_ROWS, &sealed_file_kind,
     .removal = "set time-zone, time, date-order and decimal-mark if the rows "
                "need them",
     .contents = "The zone, timestamp field, date order and decimal mark that "
                 "its rows have shown"},
    {"archive/*/measurements", SYNC_ALWAYS, COPY_ROWS, &patterned_file_kind,
     .shape = TEXT_LINES,
     .removal = "query its earlier measurements by their own names",
     .contents = "The measurements that a source has written"},
    {"archive/*/repeated-times", SYNC_NEVER, COPY_ROWS,
     .contents = "Timestamps that an earlier release kept"},
    {"archive/*/hours-cache/", SYNC_NEVER, COPY_ROWS,
     .contents = "A cache of an earlier release"},
    {"rollups/*/*_0.rollup", SYNC_ALWAYS, COPY_ROWS, &rollup_file_kind,
     .contents = "Hourly summaries of stored rows"},
    {"rollups/*/*.rollup", SYNC_ALWAYS, COPY_ROWS, &retained_file_kind,
     .contents = "Hourly summaries of expired rows"},
    {"arrivals/*/*", SYNC_NAME, COPY_ROWS,
     .contents = "The arrival date of late or future rows"},

    {"databases/catalog", SYNC_ALWAYS, COPY_LAST, &catalog_file_kind,
     .contents = "Databases and retention policies"},
    {"databases/catalog.copy", SYNC_NEVER, COPY_LAST,
     .contents = "A second copy"},
    {"databases/catalog.damaged", SYNC_NEVER, COPY_LAST,
     .contents = "A damaged catalog, for inspection"},
    {"deletes/*", SYNC_ALWAYS, COPY_FIRST, &tombstone_file_kind,
     .contents = "The pending deletes of a stream"},
    {"dropped/*", SYNC_ALWAYS, COPY_FIRST, &sealed_file_kind,
     .removal = "alerts of dropped series may continue",
     .contents = "Dropped series that a recorder still monitors"},
    {"defaults-0.5", SYNC_NAME, COPY_FIRST,
     .contents = "Keeps two defaults of release 0.5 after an upgrade"},
    {"defaults-0.6", SYNC_NAME, COPY_FIRST,
     .contents = "Marks any other state directory"},
    {"retention-clock", SYNC_NEVER, COPY_FIRST, &patterned_file_kind,
     .shape = "^([0-9]+ [0-9]+\n){3}", .may_be_blank = true,
     .removal = "it is derived from the dates of the files",
     .contents = "The periods that count towards retention"},
    {"retention-trims", SYNC_NEVER, COPY_FIRST,
     .contents = "When retention last shortened a segment"},
    {"continuous/queries", SYNC_ALWAYS, COPY_FIRST, &continuous_file_kind,
     .removal = "create the continuous queries again; their text is in "
                "damage/files",
     .is_loss = true,
     .contents = "Continuous queries"},
    {"continuous/runs", SYNC_ALWAYS, COPY_FIRST, &sealed_file_kind,
     .removal = "check the latest results of the continuous queries",
     .contents = "Their progress"},

    {"mqtt/client-id", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^([[:print:]]|[\xc2-\xf4][\x80-\xbf]+)+([\r\n]|$)",
     .removal = "a new session starts unless mqtt-client-id is set",
     .is_loss = true,
     .contents = "The default MQTT client ID"},
    {"mqtt/*.topics", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = TEXT_LINES,
     .removal = "the broker may keep earlier subscriptions",
     .contents = "The subscriptions of a session"},
    {"mqtt/*.entities", SYNC_NEVER, COPY_FIRST,
     .contents = "The entities of Home Assistant that are unavailable"},
    {"mqtt/*.new", SYNC_NAME, COPY_FIRST,
     .contents = "Marks a session that has not connected yet"},
    {"forward/site", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^[-_.[:alnum:]]+\n?$",
     .removal = "set site to keep the earlier name", .is_loss = true,
     .contents = "The default name of the site"},
    {"forward/receipts", SYNC_ALWAYS, COPY_FIRST, &receipts_file_kind,
     .shape = "^QRESRCP",
     .removal = "rows that a gateway repeats may be stored twice",
     .is_loss = true,
     .contents = "The progress of the gateways that send to this recorder"},
    {"forward/*/cursor", SYNC_ALWAYS, COPY_FIRST, &cursor_file_kind,
     .shape = "^qres cursor [0-9]+\n",
     .removal = "rows may be forwarded again", .is_loss = true,
     .contents = "The progress of forwarding to one target"},
    {"forward/*/types.lp", SYNC_ALWAYS, COPY_FIRST, &points_file_kind,
     .removal = "the types are chosen again",
     .contents = "The field types for that target"},
    {"forward/*/held.lp", SYNC_ALWAYS, COPY_FIRST, &points_file_kind,
     .removal = "its values are not forwarded", .is_loss = true,
     .contents = "Values whose type is not chosen yet"},
    {"forward/*/rejected.lp*", SYNC_ALWAYS, COPY_FIRST,
     .contents = "Rows that the target rejected, for inspection"},

    {"alerts/journal", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^(\n[a-z-]*(\n|$)|\n?[a-z-]+\t)", .may_be_blank = true,
     .removal = "the history of alerts starts again", .is_loss = true,
     .contents = "Active and past alerts"},
    {"alerts/rules", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^confirmed\n", .removal = "rules may fire again",
     .contents = "The states of rules"},
    {"alerts/queue-*", SYNC_ALWAYS, COPY_FIRST, &queue_file_kind,
     .removal = "its notifications are not sent",
     .contents = "Notifications that wait for delivery or may be repeated"},
    {"alerts/marks", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^((acknowledged|(was-)?silenced|planned)\t[^\n]*\n|\n)+$",
     .removal = "acknowledge and silence the alerts again",
     .contents = "Acknowledgements and silences"},
    {"changes/record", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^[0-9]+\t[^\t\n]*\t", .is_loss = true,
     .removal = "the record starts again; the earlier one is in damage/files",
     .contents = "The record of who changed what"},
    {"tokens", SYNC_ALWAYS, COPY_FIRST, &tokens_file_kind,
     .contents = "The hashes and rights of named tokens"},
    {"dashboard/pins", SYNC_ALWAYS, COPY_FIRST, &pins_file_kind,
     .removal = "pin the charts again; their views are in damage/files",
     .contents = "Pinned charts"},
    {"dashboard/settings", SYNC_ALWAYS, COPY_FIRST, &dashboard_file_kind,
     .removal = "enter the rules and names again; they are in damage/files",
     .is_loss = true, .contents = "Rules and names from the dashboard"},
    {"watched/*:last", SYNC_NEVER, COPY_NEVER,
     .contents = "A cache of the hourly sensor check"},
    {"watched/*", SYNC_NEVER, COPY_FIRST,
     .contents = "The results of that check"},
    {"cadence/*", SYNC_NEVER, COPY_FIRST,
     .contents = "Learned reporting intervals"},
    {"imported", SYNC_NEVER, COPY_FIRST,
     .contents = "The time of the last import of history"},
    {"names", SYNC_NEVER, COPY_FIRST,
     .contents = "The names and units that devices have sent"},
    {"detectors/*", SYNC_NEVER, COPY_FIRST,
     .contents = "Learned anomaly detectors"},
    {"learners/*.[01]", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^QRSS", .may_be_blank = true,
     .removal = "the column may have to learn again",
     .contents = "The model of a column that trains a node or has a custom "
                 "predictor"},
    {"forecast.json", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = JSON_OBJECT, .removal = "the swarm provides new weights",
     .contents = "Forecast weights from the swarm"},

    /* Removing these could make a node sign twice or exceed its budget. */
    {"swarm/revoked/*", SYNC_ALWAYS, COPY_FIRST, &summed_file_kind,
     .contents = "An installed revocation"},
    {"swarm/*/spoken.[01]", SYNC_ALWAYS, COPY_FIRST, &updates_file_kind,
     .contents = "The latest updates that a swarm node has signed"},
    {"swarm/*/*.[01]", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^QRSS", .may_be_blank = true,
     .contents = "Its models, and its state about peers"},
    {"swarm/*/budget", SYNC_ALWAYS, COPY_FIRST, &summed_file_kind,
     .contents = "Its privacy budget"},
    {"swarm/*/masked", SYNC_ALWAYS, COPY_FIRST, &summed_file_kind,
     .contents = "Its progress in secure aggregation"},
    {"swarm/*/policy", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^QRP1",
     .contents = "The policy of its swarm"},
    {"swarm/*/certificate", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^QRC1",
     .contents = "Its certificate"},
    {"swarm/*/renewed", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^QRC1",
     .contents = "Its renewed certificates"},
    {"swarm/*/banned-*", SYNC_NAME, COPY_FIRST,
     .contents = "A banned certificate"},
    {"swarm/*/training", SYNC_ALWAYS, COPY_FIRST, &sealed_file_kind,
     .removal = "the node writes it again",
     .contents = "The training policy of its swarm"},
    {"swarm/*/release", SYNC_ALWAYS, COPY_FIRST, &sealed_file_kind,
     .removal = "an unfinished model will lack this member's sums",
     .contents = "Its noised class sums"},
    {"swarm/*/submission", SYNC_NEVER, COPY_FIRST, &summed_file_kind,
     .may_be_blank = true, .removal = "a retry of that change may count twice",
     .contents = "The outcome of its last change"},
    {"swarm/*/history/*", SYNC_NEVER, COPY_FIRST, &summed_file_kind,
     .may_be_blank = true, .removal = "other members may still have that model",
     .contents = "A past global model. A discarded one is synced"},
    {"swarm/*/members", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^([0-9 ]+\n)*$", .removal = "the node lists its peers again",
     .contents = "The known members"},
    {"swarm/*/reputation.json", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = JSON_OBJECT, .removal = "the node writes it again",
     .contents = "The reputations of its peers"},

    {"damage/reports", SYNC_ALWAYS, COPY_FIRST,
     .contents = "Known damage and losses. Damage to it is itself reported"},
    {"backup-id", SYNC_ALWAYS, COPY_FIRST, &patterned_file_kind,
     .shape = "^[0-9a-f]{16}\n$",
     .removal = "copy it from a backup, or back up to a new directory",
     .contents = "Ties the directory to its backups, so that a new recorder "
                 "cannot overwrite them"},
    {"backup-time", SYNC_NEVER, COPY_NEVER,
     .contents = "The times of the last backup and of restores"},
    {.path = NULL, .phase = COPY_FIRST}};
/* clang-format on */

static bool matches_state_entry(const char *pattern, const char *path) {
    size_t size = strlen(pattern);
    size_t end = 0;

    if (pattern[0] == '*') {
        return fnmatch(pattern + strlen("**/"), platform_base_name(path), 0) ==
               0;
    }
    if (pattern[0] != path[0]) {
        return false;
    }
    if (pattern[size - 1] != '/') {
        return fnmatch(pattern, path, FNM_PATHNAME) == 0;
    }
    for (size_t i = 0; i < size && path[end] != '\0'; i++) {
        end += pattern[i] == '/' ? 1 + strcspn(path + end + 1, "/") : 0;
    }
    return fnmatch(pattern, STATE_PATH("%.*s/", (int)end, path),
                   FNM_PATHNAME) == 0;
}

const struct state_entry *state_entry_find(const char *path, bool is_empty) {
    const struct state_entry *entry = state_table;

    while (entry->path != NULL && ((entry->is_lock && !is_empty) ||
                                   !matches_state_entry(entry->path, path))) {
        entry++;
    }
    return entry;
}

bool state_area_next(struct state_area *area) {
    while (state_table[area->next].path != NULL) {
        const struct state_entry *entry = &state_table[area->next++];
        size_t size = strcspn(entry->path, "/");

        QRES_ASSERT(size < sizeof area->name);
        if (entry->phase == area->phase &&
            (strncmp(entry->path, area->name, size) != 0 ||
             area->name[size] != '\0')) {
            memcpy(area->name, entry->path, size);
            area->name[size] = '\0';
            return true;
        }
    }
    return false;
}

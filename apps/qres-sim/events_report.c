/*
 * events_report.c: a replay of a node's events in words, and as JSON.
 *
 * Program: qres-sim.
 */
#include "qres/base.h"

#include "events_report.h"

#include <inttypes.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "event_log.h"
#include "link_udp.h"
#include "wall_clock.h"

enum { TIME_SIZE = 40 };

static const char *const kind_names[] = {
    [QRES_EVENT_START] = "start",   [QRES_EVENT_TICK] = "tick",
    [QRES_EVENT_SAMPLE] = "sample", [QRES_EVENT_DATAGRAM] = "datagram",
    [QRES_EVENT_STORED] = "stored", [QRES_EVENT_FOUND] = "found",
    [QRES_EVENT_GONE] = "gone",     [QRES_EVENT_STOP] = "stop"};

/* In the order of enum event_difference. */
static const char *const difference_names[] = {"model", "signed", "sent",
                                               "wanted"};
static const char *const difference_words[] = {
    "the global model differs from the log",
    "the signed data differs from the log",
    "the sent datagrams differ from the log",
    "the timer, stored data or notifications differ from the log"};
enum { DIFFERENCES = 4 };

static void print_state(FILE *out, const uint8_t digest[8]) {
    (void)fputs(HEX_TEXT(digest, 8), out);
}

/* ---- words -------------------------------------------------------------- */

static void print_what(FILE *out, const struct qres_node_event *event) {
    char address[LINK_ADDRESS_TEXT];

    link_address_write(&event->from, address);
    if (event->kind == QRES_EVENT_DATAGRAM) {
        (void)fprintf(out,
                      "datagram from node %" PRIu64 " at %s, %" PRIu32 " bytes",
                      event->peer, address, event->size);
    } else if (event->kind == QRES_EVENT_SAMPLE) {
        (void)fprintf(out, "sample %" PRId64, event->sample);
    } else if (event->kind == QRES_EVENT_GONE ||
               event->kind == QRES_EVENT_FOUND) {
        (void)fprintf(out, "peer %s: %s",
                      event->kind == QRES_EVENT_GONE ? "unreachable"
                                                     : "discovered",
                      address);
    } else if (event->kind == QRES_EVENT_STORED && event->result != QRES_OK) {
        (void)fprintf(out, "write to storage failed: %s",
                      qres_result_text(event->result));
    } else {
        (void)fputs(kind_names[event->kind], out);
    }
}

static void print_event(FILE *out, uint64_t number,
                        const struct event_replay *replay) {
    char time[TIME_SIZE];

    wall_clock_format_us(replay->event.now_us, 6, time);
    (void)fprintf(out, "event %" PRIu64 ", %s, round %" PRIu64 ": ", number,
                  time, replay->inside.node->round);
    print_what(out, &replay->event);
}

static void print_effects(FILE *out, const struct event_replay *replay) {
    const struct qres_outlet *outlet = &replay->outlet;
    const struct event_effects *effects = &replay->tap.effects;

    if (outlet->send_count != 0) {
        (void)fprintf(out, "; datagrams sent: %" PRIu32, outlet->send_count);
    }
    if (outlet->store_size != 0) {
        (void)fprintf(out, "; stored %" PRIu32 " bytes", outlet->store_size);
    }
    if (effects->authors != 0) {
        (void)fputs("; model ", out);
        print_state(out, effects->digest);
        (void)fprintf(out, " from %u nodes", effects->authors);
    }
}

static void print_differences(FILE *out, const struct event_replay *replay,
                              unsigned found) {
    const struct event_effects *wanted = &replay->wanted;

    for (unsigned i = 0; i < DIFFERENCES; i++) {
        if ((found >> i & 1) != 0) {
            (void)fprintf(out, "\n  %s", difference_words[i]);
        }
    }
    if ((found & EVENT_OTHER_STATE) != 0) {
        (void)fputs("\n"
                    "  recorded in the log: ",
                    out);
        if (wanted->authors == 0) {
            (void)fputs("no model", out);
        } else {
            (void)fputs("model ", out);
            print_state(out, wanted->digest);
            (void)fprintf(out, " from %u nodes", wanted->authors);
        }
    }
}

static void say_event(const struct events_report *report,
                      const struct event_replay *replay, unsigned found) {
    FILE *out = report->words;
    bool is_asked =
        report->all.events >= report->from && report->all.events <= report->to;
    bool is_first = found != 0 && report->all.others == 1;

    if (is_asked || is_first) {
        print_event(out, report->all.events, replay);
        print_effects(out, replay);
        print_differences(out, replay, found);
        (void)fputc('\n', out);
    }
}

static void say_start(FILE *out, const struct event_replay *replay) {
    char time[TIME_SIZE];

    wall_clock_format_us(replay->event.now_us, 6, time);
    (void)fprintf(out, "%s: node %" PRIu64 " of swarm %s %s\n", time,
                  replay->node.file.certificate.serial, replay->node.file.name,
                  replay->goes_on ? "continues from an earlier log" : "starts");
}

static void say_part(const struct events_report *report,
                     const struct event_replay *replay) {
    FILE *out = report->words;
    char time[TIME_SIZE];

    wall_clock_format_us(replay->last_us, 6, time);
    (void)fprintf(out, "%s: %" PRIu64 " events, ", time, report->part.events);
    if (!report->has_states) {
        (void)fputs("no model", out);
    } else {
        (void)fputs("model ", out);
        print_state(out, report->digest);
        (void)fprintf(out, " from %u nodes", report->authors);
    }
    if (report->part.others == 0) {
        (void)fputs("; all events match the log\n", out);
    } else {
        (void)fprintf(out,
                      "; %" PRIu64
                      " events DIFFER from the log, starting at event %" PRIu64
                      "\n",
                      report->part.others, report->part.first);
    }
}

/* ---- JSON --------------------------------------------------------------- */

static void write_tally(struct json *json, const struct events_tally *tally) {
    json_count(json, "events", tally->events);
    json_count(json, "others", tally->others);
    json_count_or_null(json, "first", tally->first != 0, tally->first);
}

static void write_start(struct json *json, const struct event_replay *replay) {
    const struct join_file *file = &replay->node.file;

    json_open(json, NULL, '{');
    json_count(json, "serial", file->certificate.serial);
    json_text(json, "swarm", file->name);
    json_count(json, "time_us", replay->event.now_us);
    json_bool(json, "goes_on", replay->goes_on);
    json_open(json, "states", '[');
}

/* Each model that was computed, and each event that differs. */
static void write_event(struct events_report *report,
                        const struct event_replay *replay, unsigned found) {
    const struct event_effects *own = &replay->tap.effects;
    const struct qres_node_event *event = &replay->event;
    struct json *json = &report->json;

    if (own->authors == 0 && found == 0) {
        return;
    }
    json_open_compact(json, NULL, '{');
    json_count(json, "event", report->all.events);
    json_text(json, "kind", kind_names[event->kind]);
    json_count(json, "time_us", event->now_us);
    json_count(json, "round", replay->inside.node->round);
    json_count(json, "authors", own->authors);
    json_hex(json, "model", own->authors == 0 ? NULL : own->digest, 8);
    json_open(json, "differs", '[');
    for (unsigned i = 0; i < DIFFERENCES; i++) {
        if ((found >> i & 1) != 0) {
            json_text(json, NULL, difference_names[i]);
        }
    }
    json_close(json, ']');
    json_close(json, '}');
}

/* ---- both --------------------------------------------------------------- */

static void count(struct events_tally *tally, uint64_t number, unsigned found) {
    tally->events++;
    tally->others += found != 0;
    tally->first = found != 0 && tally->first == 0 ? number : tally->first;
}

void events_report_begin(struct events_report *report) {
    if (report->json.to != NULL) {
        json_open(&report->json, NULL, '{');
        json_text(&report->json, "version", QRES_VERSION_TEXT);
        json_open(&report->json, "nodes", '[');
    }
}

void events_report_event(struct events_report *report,
                         const struct event_replay *replay, unsigned found) {
    const struct event_effects *own = &replay->tap.effects;

    if (!report->is_open) {
        report->is_open = true;
        report->has_states = false;
        report->part = (struct events_tally){0};
        report->starts++;
        if (report->words != NULL) {
            say_start(report->words, replay);
        }
        if (report->json.to != NULL) {
            write_start(&report->json, replay);
        }
    }
    count(&report->all, report->all.events + 1, found);
    count(&report->part, report->all.events, found);
    if (report->words != NULL) {
        say_event(report, replay, found);
    }
    if (report->json.to != NULL) {
        write_event(report, replay, found);
    }
    if (own->authors != 0) {
        report->has_states = true;
        report->authors = own->authors;
        memcpy(report->digest, own->digest, sizeof report->digest);
    }
}

void events_report_part(struct events_report *report,
                        const struct event_replay *replay) {
    if (report->is_open && report->words != NULL) {
        say_part(report, replay);
    }
    if (report->is_open && report->json.to != NULL) {
        json_close(&report->json, ']');
        write_tally(&report->json, &report->part);
        json_close(&report->json, '}');
    }
    report->is_open = false;
}

void events_report_end(struct events_report *report, size_t left_out) {
    if (report->json.to != NULL) {
        json_close(&report->json, ']');
        write_tally(&report->json, &report->all);
        json_count(&report->json, "left_out_bytes", left_out);
        json_close(&report->json, '}');
    }
}

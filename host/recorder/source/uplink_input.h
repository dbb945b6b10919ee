/*
 * uplink_input.h: turns the messages of a source into the rows of its stream.
 *
 * Module: recorder/source. Spec: spec/uplink_journal.md 4. A message becomes a
 * record, which the stream's next commit appends to the journal. The records
 * are executed after that commit, and their rows go into a later one.
 */
#ifndef QRESD_UPLINK_INPUT_H
#define QRESD_UPLINK_INPUT_H

#include "stream.h"
#include "uplink_receiver.h"
#include "uplink_settings.h"

struct uplink_input;

/* What became of the messages of this run. */
struct uplink_tally {
    uint64_t frames;
    uint64_t ignored;       /* events without a frame, or of another port */
    uint64_t rejected;      /* kept as text */
    uint64_t lost;          /* for lack of memory */
    struct fault rejection; /* of the latest rejected message */
};

/*
 * Replays the stream's journal. Returns NULL after logging an error. The
 * stream and the settings must outlive the result.
 */
struct uplink_input *uplink_input_open(struct stream *stream,
                                       const struct uplink_settings *settings);
/*
 * Accepts one event, line or datagram. If it is none of these, the result is
 * false and nothing has changed.
 */
bool uplink_input_try(struct uplink_input *input, struct qres_cell message);
/* The same, but it rejects an invalid message. */
void uplink_input_put(struct uplink_input *input, struct qres_cell message);
/* After each commit of the stream: executes the records that are synced. */
void uplink_input_advance(struct uplink_input *input);
/* Once a second: logs changes, and ends the waits of silent devices. */
void uplink_input_tick(struct uplink_input *input);
/*
 * No more messages follow. Further commits store the rest. `has_ended`: the
 * input has ended, and is not merely interrupted until the next start.
 */
void uplink_input_close(struct uplink_input *input, bool has_ended);
/* At exit: logs what is not stored, and returns whether messages were lost. */
bool uplink_input_report_loss(struct uplink_input *input);
/* After the event loop has ended and the stream is closed. Accepts NULL. */
void uplink_input_free(struct uplink_input *input);

const struct uplink_tally *uplink_input_tally(const struct uplink_input *input);
const struct uplink_receiver *
uplink_input_receiver(const struct uplink_input *input);

#endif

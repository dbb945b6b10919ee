/*
 * option_table.c: the options, and the text around the list of commands.
 *
 * Program: qres.
 */
#include "option_table.h"

#include <stdio.h>
#include <string.h>

#include "qres/file.h"

#define CODERS    (KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND) | KNOWN_BY(BENCH))
#define SELECTORS (KNOWN_BY(CAT) | KNOWN_BY(QUERY))
#define REPORTERS                                                              \
    (KNOWN_BY(INFO) | KNOWN_BY(BENCH) | KNOWN_BY(NODE) | KNOWN_BY(FORECAST))
#define PRIOR_READERS                                                          \
    (KNOWN_BY(DECOMPRESS) | KNOWN_BY(APPEND) | KNOWN_BY(VERIFY) |              \
     KNOWN_BY(CAT) | KNOWN_BY(TRAIN) | KNOWN_BY(MERGE))
#define SAMPLE_READERS                                                         \
    (CODERS | KNOWN_BY(PACKETS) | KNOWN_BY(TRAIN) | KNOWN_BY(NEURON) |         \
     KNOWN_BY(STREAM))
#define DETECTORS (KNOWN_BY(ANOMALIES) | KNOWN_BY(WATCH))
#define TABLE_READERS                                                          \
    (SAMPLE_READERS | KNOWN_BY(FORECAST) | KNOWN_BY(CAT) | KNOWN_BY(INFO) |    \
     DETECTORS | KNOWN_BY(UPLINK) | KNOWN_BY(MERGE))
#define PARTIAL_READERS                                                        \
    (KNOWN_BY(DECOMPRESS) |                                                    \
     (TABLE_READERS & ~(KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND) |                \
                        KNOWN_BY(INFO) | KNOWN_BY(MERGE))))
#define TYPE_READERS                                                           \
    (KNOWN_BY(CAT) | KNOWN_BY(INFO) | KNOWN_BY(FORECAST) | DETECTORS)
#define WRITERS                                                                \
    (SELECTORS | KNOWN_BY(COMPRESS) | KNOWN_BY(DECOMPRESS) | KNOWN_BY(BENCH) | \
     KNOWN_BY(PACKETS) | KNOWN_BY(TRAIN) | KNOWN_BY(NEURON) | KNOWN_BY(GENE) | \
     KNOWN_BY(STREAM) | DETECTORS | KNOWN_BY(PROOF))
#define ALL ((1u << COMMAND_COUNT) - 1)

#define LEVEL_CHOICES                                                          \
    "quick=4 standard=5 archive=3 best=2 edge=1 fast=0 0=0 1=1 2=2 3=3 4=4 "   \
    "5=5"
#define VIEW_CHOICES    "f32=0 f64=1 text=2"
#define STREAM_ROWS_MAX "1048576" /* the limit of struct qres_stream_link */

#define LEVEL_HELP                                                             \
    "compression level: quick (the fastest), standard (small and fast), "      \
    "archive (smaller; slower to write) or best (the smallest; very slow). "   \
    "For devices: edge (gateways) or fast (microcontrollers). "

#define TYPE_CHOICES                                                           \
    "i8=1 i16=2 i32=3 i64=4 u8=5 u16=6 u32=7 u64=8 f32le=9 f64le=10 "          \
    "i16le=2 i32le=3 i64le=4 u16le=6 u32le=7 u64le=8 f32=9 f64=10"

static const struct cli_option option_table[] = {
    /* Output */
    {"output", "OUT", NULL,
     "write to OUT, or - for standard output (default: IN with .qres added, "
     "or in place of .csv, .npy or .raw)",
     FIELD(output), KNOWN_BY(COMPRESS), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "write to OUT, or - for standard output (default: IN with its original "
     "extension)",
     FIELD(output), KNOWN_BY(DECOMPRESS), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "write to OUT; the extension .csv, .jsonl or .npy selects that format "
     "(default: standard output)",
     FIELD(output), SELECTORS, 'o', OPTION_TEXT},
    {"output", "OUT", NULL, "write to OUT, or - for standard output (required)",
     FIELD(output), KNOWN_BY(PACKETS), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "write the prior to OUT, or - for standard output (required); the "
     "extension .h selects a C header for firmware",
     FIELD(output), KNOWN_BY(TRAIN), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "write to OUT (default: standard output); required for train-bottleneck",
     FIELD(output), KNOWN_BY(GENE), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "write to OUT, or - for standard output; required for receive, and for "
     "send without --udp",
     FIELD(output), KNOWN_BY(STREAM), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "for make: write the proof to OUT (default: the input name followed by "
     ".proof)",
     FIELD(output), KNOWN_BY(PROOF), 'o', OPTION_TEXT},
    {"output", "OUT", NULL, "write to OUT (default: rewrite FILE)",
     FIELD(output), KNOWN_BY(MERGE), 'o', OPTION_TEXT},

    /* Merging */
    {"sort", NULL, NULL, "sort by timestamp; rows without one come last",
     FIELD(sort), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"unique", NULL, NULL, "keep only the first of identical rows",
     FIELD(unique), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"delete", NULL, NULL,
     "delete the rows that --from, --to and --where select",
     FIELD(delete_range), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"where", "COLUMN=VALUE", NULL,
     "delete only rows in which a column or partition key has this value; if "
     "repeated, all must match",
     FIELD(where), KNOWN_BY(MERGE), 0, OPTION_CUSTOM},
    {"replace", NULL, NULL,
     "replace the rows of FILE in the time range; without one, IN must have a "
     "row for each stored one in its period; implies --sort",
     FIELD(replace_range), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"from", "TIME", NULL,
     "start of the time range, such as 2016-01-31 or 2016-01-31T12:00:00",
     FIELD(from), KNOWN_BY(MERGE), 0, OPTION_TEXT},
    {"to", "TIME", NULL, "end of the time range, which is not included",
     FIELD(to), KNOWN_BY(MERGE), 0, OPTION_TEXT},
    {"update", NULL, NULL,
     "let each row of IN replace the row with the same timestamp and key, and "
     "add the rows that match none",
     FIELD(update), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"key", "A,B", NULL,
     "columns that identify a series, so that other series stay; implies "
     "--update unless --replace is given",
     FIELD(key), KNOWN_BY(MERGE), 0, OPTION_TEXT},
    {"dry-run", NULL, NULL, "report the result, but change no file",
     FIELD(dry_run), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"compact", NULL, NULL,
     "join the small files of a directory that follow each other in time; the "
     "original files can then no longer be restored singly",
     FIELD(compact), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"history", NULL, NULL,
     "list the kept changes with their time, effect and disk use",
     FIELD(history), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"undo", NULL, NULL, "undo the latest change; repeat it to go further back",
     FIELD(undo), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"keep-previous", NULL, NULL,
     "keep the previous version even if no row changes, as in a repack",
     FIELD(keep_previous), KNOWN_BY(MERGE), 0, OPTION_FLAG},
    {"discard-previous", NULL, NULL,
     "keep no previous version, and erase older ones; without another change, "
     "only erase them",
     FIELD(discard_previous), KNOWN_BY(MERGE), 0, OPTION_FLAG},

    /* Compression */
    {"level", "LEVEL", LEVEL_CHOICES,
     LEVEL_HELP "The default is standard, or archive or quick if FILE uses it",
     FIELD(level), KNOWN_BY(MERGE), 0, OPTION_CHOICE},
    {"level", "LEVEL", LEVEL_CHOICES,
     LEVEL_HELP "The default is standard, or edge with --prior", FIELD(level),
     KNOWN_BY(COMPRESS), 0, OPTION_CHOICE},
    {"level", "LEVEL", LEVEL_CHOICES,
     LEVEL_HELP "The default is standard, archive or quick if FILE uses it, "
                "otherwise edge. Level archive requires a FILE of format 1.1 "
                "or later, quick 1.4 and standard 1.5",
     FIELD(level), KNOWN_BY(APPEND), 0, OPTION_CHOICE},
    {"level", "LEVEL", LEVEL_CHOICES, LEVEL_HELP "The default is standard",
     FIELD(level), KNOWN_BY(BENCH), 0, OPTION_CHOICE},
    {"level", "LEVEL", "edge=1 fast=0 0=0 1=1",
     "compression level: edge (default) or fast (needs less memory)",
     FIELD(level), KNOWN_BY(PACKETS), 0, OPTION_CHOICE},
    {"group", "ROWS", "65536",
     "rows per row group, at most 65536 (default: 65536; 16384 at levels edge "
     "and fast; 4096 for text at level quick; fewer for wide tables)",
     FIELD(group), CODERS | KNOWN_BY(MERGE), 0, OPTION_COUNT},
    {"threads", "N", NULL,
     "number of threads; 0 uses the available processors, as far as memory "
     "allows (default: 0)",
     FIELD(threads),
     KNOWN_BY(MERGE) | KNOWN_BY(COMPRESS) | KNOWN_BY(DECOMPRESS) |
         KNOWN_BY(VERIFY) | KNOWN_BY(CAT),
     0, OPTION_NUMBER},
    {"no-cross", NULL, NULL, "disable cross-column prediction", FIELD(no_cross),
     CODERS, 0, OPTION_FLAG},
    {"max-error", "E", NULL,
     "compress with loss, changing no value by more than E; set bounds per "
     "column as in temp=0.01,rh=0.5",
     FIELD(max_error), KNOWN_BY(COMPRESS), 0, OPTION_TEXT},
    {"max-error-rel", "R", NULL,
     "like --max-error, but as a fraction of the range that contains 99 % of a "
     "column's values",
     FIELD(max_error_rel), KNOWN_BY(COMPRESS), 0, OPTION_TEXT},
    {"prior", "FILE", NULL,
     "use a prior from qres train (not at levels quick and fast)", FIELD(prior),
     KNOWN_BY(COMPRESS), 0, OPTION_TEXT},
    {"prior", "FILE", NULL,
     "prior for .qres files that were compressed with --prior-by-digest",
     FIELD(prior), PRIOR_READERS, 0, OPTION_TEXT},
    {"prior-by-digest", NULL, NULL,
     "store only the digest of the prior; readers then require --prior",
     FIELD(prior_by_digest), KNOWN_BY(COMPRESS), 0, OPTION_FLAG},

    /* Input */
    {"type", "TYPE", TYPE_CHOICES,
     "read raw little-endian samples of this type: i8, i16, i32, i64, u8, u16, "
     "u32, u64, f32 or f64",
     FIELD(type), SAMPLE_READERS, 0, OPTION_CHOICE},
    {"type", "TYPE", "i32=3 i32le=3",
     "for train-bottleneck: read raw samples of this type, which must be i32",
     FIELD(type), KNOWN_BY(GENE), 0, OPTION_CHOICE},
    {"channels", "N", NULL,
     "number of interleaved channels of raw samples (default: 1)",
     FIELD(channels), SAMPLE_READERS, 0, OPTION_COUNT},
    {"channels", "N", NULL,
     "for train-bottleneck: values per row of raw samples (default: 1)",
     FIELD(channels), KNOWN_BY(GENE), 0, OPTION_COUNT},
    {"view", "VIEW", VIEW_CHOICES,
     "read a table as f32 (default) or f64 samples, or as text (its bytes)",
     FIELD(view), KNOWN_BY(BENCH) | KNOWN_BY(PACKETS) | KNOWN_BY(STREAM), 0,
     OPTION_CHOICE},
    {"header", "N", NULL,
     "line number of the header row, counting from 1, or none (default: "
     "detected)",
     FIELD(header), TABLE_READERS, 0, OPTION_TEXT},
    {"skip", "N", NULL, "data rows start after line N (default: detected)",
     FIELD(skip), TABLE_READERS, 0, OPTION_NUMBER},
    {"encoding", "NAME", NULL,
     "character encoding of the text, such as utf-8, utf-16le, windows-1252 or "
     "shift_jis (default: detected)",
     FIELD(encoding), TABLE_READERS, 0, OPTION_TEXT},
    {"column-types", "A=TYPE,...", NULL,
     "read columns as text, integer, real, time or timestamp, and store this "
     "choice in the file; timestamp combines a date column and a time column "
     "(default: detected)",
     FIELD(column_types), KNOWN_BY(COMPRESS), 0, OPTION_CUSTOM},
    {"column-types", "A=TYPE,...", NULL,
     "read columns as text, integer, real, time, timestamp or auto; timestamp "
     "combines a date column and a time column (default: as stored in the "
     "file, or detected)",
     FIELD(column_types), TYPE_READERS, 0, OPTION_CUSTOM},
    {"join", NULL, NULL, "combine all inputs into one table in OUT",
     FIELD(join), KNOWN_BY(COMPRESS), 0, OPTION_FLAG},
    {"join", NULL, NULL, "accept input that lacks some columns", FIELD(join),
     KNOWN_BY(APPEND), 0, OPTION_FLAG},
    {"add-columns", NULL, NULL,
     "like --join, and add the columns that FILE lacks", FIELD(add_columns),
     KNOWN_BY(APPEND), 0, OPTION_FLAG},
    {"source", "NAME", NULL,
     "with --join, store each row's file name in the column NAME",
     FIELD(source), KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND), 0, OPTION_TEXT},

    /* Selection */
    {"columns", "A,B", NULL,
     "select columns by name, or by index from 0 (default: all)",
     FIELD(columns), SELECTORS | KNOWN_BY(ANOMALIES), 0, OPTION_TEXT},
    {"column", "A", NULL, "analyse one column, by name or by index from 0",
     FIELD(column), KNOWN_BY(NEURON), 0, OPTION_TEXT},
    {"column", "A", NULL,
     "the column to forecast, by name or by index from 0, or a series such as "
     "temp{device=a} (default: the one that the recorder shares with its "
     "swarm, otherwise the first with numbers)",
     FIELD(column), KNOWN_BY(FORECAST), 0, OPTION_TEXT},
    {"hours", "N", "24", "hours to forecast, from 1 to 24 (default: 24)",
     FIELD(hours), KNOWN_BY(FORECAST), 0, OPTION_COUNT},
    {"rows", "I:J", NULL,
     "select rows I to J-1, counting from 0; I or J may be omitted",
     FIELD(rows), KNOWN_BY(CAT), 0, OPTION_TEXT},
    {"from", "TIME", NULL,
     "select rows at or after TIME, such as 2016-01-31 or 2016-01-31T12:00:00",
     FIELD(from), SELECTORS, 0, OPTION_TEXT},
    {"to", "TIME", NULL, "select rows before TIME", FIELD(to), SELECTORS, 0,
     OPTION_TEXT},
    {"last", "SPAN", NULL,
     "select the most recent period, such as 90s, 5m, 2h or 7d; cannot be "
     "combined with --from",
     FIELD(last), KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"influxql", "QUERY", NULL,
     "run InfluxQL statements instead of printing a STREAM", FIELD(influxql),
     KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"database", "NAME", NULL,
     "with --influxql: the database of the statements (default: all)",
     FIELD(database), KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"database", "NAME", NULL, "restore only the rows of this database",
     FIELD(database), KNOWN_BY(RESTORE), 0, OPTION_TEXT},
    {"from", "TIME", NULL,
     "restore only rows at or after TIME, such as 2016-01-31 or "
     "2016-01-31T12:00:00+01:00; a time without a zone is UTC",
     FIELD(from), KNOWN_BY(RESTORE), 0, OPTION_TEXT},
    {"to", "TIME", NULL, "restore only rows before TIME", FIELD(to),
     KNOWN_BY(RESTORE), 0, OPTION_TEXT},
    {"where", "TAG=VALUE", NULL,
     "select rows in which a tag, or a column of plain input, has this value; "
     "if repeated, all must match",
     FIELD(where), KNOWN_BY(QUERY), 0, OPTION_CUSTOM},
    {"partial", NULL, NULL,
     "use the readable rows of an input that is truncated, is damaged or "
     "has malformed rows, instead of failing",
     FIELD(partial), PARTIAL_READERS, 0, OPTION_FLAG},
    {"time", "A,B", NULL,
     "timestamp column, or a date column and a time column (default: detected)",
     FIELD(time), TABLE_READERS, 0, OPTION_TEXT},
    {"time-format", "FORMAT", NULL,
     "timestamp format as for strptime, such as %d/%m/%Y (default: "
     "detected)",
     FIELD(time_format), TABLE_READERS, 0, OPTION_TEXT},
    {"csv", NULL, NULL,
     "write CSV (the default, except for files made from JSON or space-aligned "
     "text)",
     FIELD(csv), KNOWN_BY(CAT), 0, OPTION_FLAG},
    {"csv", NULL, NULL, "write CSV (default)", FIELD(csv), KNOWN_BY(QUERY), 0,
     OPTION_FLAG},
    {"npy", NULL, NULL, "write a NumPy array", FIELD(npy), SELECTORS, 0,
     OPTION_FLAG},
    {"jsonl", NULL, NULL, "write JSON Lines", FIELD(jsonl), SELECTORS, 0,
     OPTION_FLAG},
    {"filename", NULL, NULL,
     "add the column \"filename\" with the path of each row's file",
     FIELD(filename), KNOWN_BY(CAT), 0, OPTION_FLAG},
    {"partitions", "WHICH", "below=0 none=1 all=2",
     "directories named KEY=VALUE that become columns: those below the "
     "inputs (below, the default), all or none",
     FIELD(partitions), KNOWN_BY(CAT) | KNOWN_BY(MERGE), 0, OPTION_CHOICE},

    /* Packets and streams */
    {"rows", "N", NULL, "rows per packet (default: 256)", FIELD(packet_rows),
     KNOWN_BY(PACKETS), 0, OPTION_COUNT},
    {"cold", NULL, NULL, "make every packet cold", FIELD(cold),
     KNOWN_BY(PACKETS), 0, OPTION_FLAG},
    {"resync", "N", NULL,
     "make every Nth packet cold (default: only the first)", FIELD(resync),
     KNOWN_BY(PACKETS), 0, OPTION_COUNT},
    {"learn", "ROWS", NULL,
     "train the initial model on the first ROWS rows (default and maximum: "
     "65536)",
     FIELD(learn), KNOWN_BY(PACKETS), 0, OPTION_COUNT},
    {"learn", "ROWS", NULL,
     "train the initial model on the first ROWS rows (default: 256)",
     FIELD(learn), KNOWN_BY(STREAM), 0, OPTION_COUNT},
    {"link", "FILE", NULL,
     "for encode: reuse the link header of this packet file instead of "
     "training a new one",
     FIELD(link), KNOWN_BY(PACKETS), 0, OPTION_TEXT},
    {"bound", "E,...", NULL,
     "error bound, for all columns or one per column; the suffix r, as in 2r, "
     "counts units of a column's last digit (default: 0, lossless)",
     FIELD(bound), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"heartbeat", "ROWS", STREAM_ROWS_MAX,
     "send a frame at least every ROWS rows (default: 64)", FIELD(heartbeat),
     KNOWN_BY(STREAM), 0, OPTION_COUNT},
    {"period", "SECONDS", NULL,
     "interval between rows; sets the heartbeat to one hour and overrides "
     "--heartbeat",
     FIELD(period), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"wait", "ROWS", STREAM_ROWS_MAX,
     "delay a row by up to ROWS rows to share a frame with later ones "
     "(default: 0)",
     FIELD(wait), KNOWN_BY(STREAM), 0, OPTION_NUMBER},
    {"one-way", NULL, NULL,
     "assume that the receiver cannot request lost frames, and send a key "
     "frame at every heartbeat; implied by send without --udp",
     FIELD(one_way), KNOWN_BY(STREAM), 0, OPTION_FLAG},
    {"no-install", NULL, NULL,
     "do not send predictor updates; the shared model learns only from "
     "transmitted rows",
     FIELD(no_install), KNOWN_BY(STREAM), 0, OPTION_FLAG},
    {"udp", "HOST:PORT", NULL,
     "send to this UDP address, or receive on it; receive also accepts a PORT "
     "alone",
     FIELD(udp), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"link", "FILE", NULL,
     "for send with --udp: write the link header, which the receiver requires, "
     "to FILE",
     FIELD(link), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"device", "NAME", NULL,
     "for send with --udp: add this name to each datagram; qresd stores it as "
     "the tag device (default: qresd uses the sender's IP address)",
     FIELD(device), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"pace", "MS", NULL,
     "for send with --udp: milliseconds between rows (default: 0)", FIELD(pace),
     KNOWN_BY(STREAM), 0, OPTION_NUMBER},
    {"loss", "P", NULL,
     "for simulate: probability of losing a frame, from 0 to 1 (default: 0)",
     FIELD(loss), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"seed", "N", NULL, "for simulate: random seed (default: 0)", FIELD(seed),
     KNOWN_BY(STREAM), 0, OPTION_NUMBER},

    /* Uplinks */
    {"schema", "SCHEMA", NULL,
     "the sensor's schema; required for send and decode. plan measures it "
     "instead of proposing one",
     FIELD(uplink.schema), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"columns", "A,B", NULL,
     "columns of FILE, by name or by index from 0 (default: those that the "
     "schema names, otherwise all with numbers)",
     FIELD(columns), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"payload", "BYTES", "255",
     "payload size of a frame, from 5 to 255 (default: 51)",
     FIELD(uplink.payload), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"wait", "ROWS", "255",
     "sampling periods that a row may wait for its frame to fill, up to 255 "
     "(default: what the schema's :silence allows, or 255; a proposed schema "
     "gets twice the sample's longest silence)",
     FIELD(uplink.wait), KNOWN_BY(UPLINK), 0, OPTION_NUMBER},
    /* The values are those of enum planner_region. */
    {"region", "REGION",
     "none=0 eu868=1 eu433=1 in865=2 kr920=2 us915=3 au915=4 as923=5 any=6",
     "the LoRaWAN region, whose data rates and duty cycle apply: "
     "eu868, eu433, in865, kr920, us915, au915, as923 or any; none for a link "
     "with a fixed payload and no duty cycle (default: any for plan, none for "
     "send)",
     FIELD(uplink.region), KNOWN_BY(UPLINK), 0, OPTION_CHOICE},
    {"bound", "E,...", NULL,
     "send at once when a value moves by more than E, and all other rows "
     "later; one E for all columns or one per column, in its units. 2r is two "
     "steps, and inf exempts a column (default: no bounds)",
     FIELD(bound), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"ring", "BYTES", "30000",
     "the firmware's QRES_UPLINK_RING (default: as large as the data requires)",
     FIELD(uplink.ring), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"loss", "P", NULL,
     "share of frames that the link loses, from 0 to 0.99 (default: 0.1 for "
     "plan, 0 for send)",
     FIELD(loss), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"burst", "FRAMES", "1000",
     "mean length of a burst of losses (default: 4 for plan; for send, losses "
     "are independent)",
     FIELD(uplink.burst), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"seed", "N", NULL, "random seed of the losses (default: 0)", FIELD(seed),
     KNOWN_BY(UPLINK), 0, OPTION_NUMBER},
    {"period", "SPAN", NULL,
     "for plan: sampling period, such as 30s or 10m (default: from the "
     "timestamps)",
     FIELD(period), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"step", "STEP", NULL,
     "for plan: round values to multiples of STEP, which changes them by at "
     "most half of it; set steps per column as in temp=0.1,rh=0.5 (default: "
     "the resolution of the data)",
     FIELD(uplink.step), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"parity", "N", "8",
     "for plan: send a parity frame after N data frames, from 1 to 8, or 0 for "
     "none (default: the largest N that loses at most 0.05 % of the rows)",
     FIELD(uplink.parity), KNOWN_BY(UPLINK), 0, OPTION_NUMBER},
    {"sf", "N", NULL,
     "for plan: LoRa spreading factor at 125 kHz, from 7 to 12 (default: "
     "the slowest at which the region limits payloads to about --payload)",
     FIELD(uplink.spreading_factor), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"learn", "ROWS", NULL,
     "for plan: fit the prior to the first ROWS rows, and measure on up to "
     "20000 that follow (default: half of the file)",
     FIELD(learn), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"trials", "N", "100000",
     "for plan: how often the rows cross the lossy link (default: enough for "
     "20000 frames or a million rows)",
     FIELD(uplink.trials), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"port", "N", "223",
     "for decode: ignore events of other LoRaWAN ports (default: accept 1 to "
     "223)",
     FIELD(uplink.port), KNOWN_BY(UPLINK), 0, OPTION_COUNT},
    {"device", "NAME", NULL, "for send: name of the device (default: sensor)",
     FIELD(uplink.device), KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"format", "FORMAT", "line=0 ttn=1 chirpstack=2 envelope=3",
     "for send: line (TIME DEVICE HEX; default), ttn or chirpstack (JSON "
     "events), or envelope (as from firmware, without a time: DEVICE HEX, or "
     "binary with --udp)",
     FIELD(uplink.format), KNOWN_BY(UPLINK), 0, OPTION_CHOICE},
    {"udp", "HOST:PORT", NULL,
     "for send: send each frame as a datagram to this address", FIELD(udp),
     KNOWN_BY(UPLINK), 0, OPTION_TEXT},
    {"pace", "MS", "86400000",
     "for send: milliseconds between rows (default: 0, or the schema's period "
     "with --format envelope)",
     FIELD(uplink.pace), KNOWN_BY(UPLINK), 0, OPTION_NUMBER},
};

/* These follow swarm_options in the help. */
static const struct cli_option last_option_table[] = {
    /* Analysis */
    {"peers", "LIST", NULL,
     "also measure every level and these codecs: a list from "
     "zstd,xz,lz4,brotli,bzip2, or all",
     FIELD(peers), KNOWN_BY(BENCH), 0, OPTION_TEXT},
    {"summary", NULL, NULL, "print only the totals", FIELD(summary),
     KNOWN_BY(BENCH), 0, OPTION_FLAG},
    {"summary", NULL, NULL, "print only the statistics of each column",
     FIELD(summary), KNOWN_BY(NEURON), 0, OPTION_FLAG},
    {"published", NULL, NULL,
     "reproduce the published compression ratios; FILE is the directory of the "
     "datasets",
     FIELD(published), KNOWN_BY(BENCH), 0, OPTION_FLAG},
    {"svg", "FILE", NULL, "plot compression ratio against speed in FILE",
     FIELD(svg), KNOWN_BY(BENCH), 0, OPTION_TEXT},
    {"svg", "FILE", NULL,
     "plot the signal, prediction, anomaly score and regimes in FILE",
     FIELD(svg), KNOWN_BY(NEURON), 0, OPTION_TEXT},
    {"svg", "FILE", NULL, "plot each column and its estimate in FILE",
     FIELD(svg), KNOWN_BY(WATCH), 0, OPTION_TEXT},
    {"sensitivity", "S", NULL,
     "report scores above 1/S; from 0.01 to 10, and higher values give more "
     "anomalies (default: 1)",
     FIELD(sensitivity), KNOWN_BY(ANOMALIES), 0, OPTION_TEXT},
    {"summary", NULL, NULL, "print only the alerts, not every anomaly",
     FIELD(summary), KNOWN_BY(ANOMALIES), 0, OPTION_FLAG},
    {"no-shape", NULL, NULL,
     "skip the tests for malformed cycles and for changes of roughness",
     FIELD(no_shape), KNOWN_BY(ANOMALIES), 0, OPTION_FLAG},
    {"svg", "FILE", NULL, "plot each column and its anomalies in FILE",
     FIELD(svg), KNOWN_BY(ANOMALIES), 0, OPTION_TEXT},
    {"sensor", "A,B", NULL,
     "columns that name the sensor in each row of a long table, or none "
     "(default: detected)",
     FIELD(sensor), DETECTORS, 0, OPTION_TEXT},
    {"fill", "OUT", NULL,
     "write the table with missing values imputed to OUT, a .csv or .qres "
     "file; requires a single FILE",
     FIELD(fill), KNOWN_BY(WATCH), 0, OPTION_TEXT},
    {"gene", "GENE", NULL,
     "predict with this gene: a file, or at least 8 digits of an ID in the "
     "model store",
     FIELD(gene), KNOWN_BY(NEURON), 0, OPTION_TEXT},
    {"gene", "GENE", NULL,
     "predict with this gene: a file, or at least 8 digits of an ID in the "
     "model store directory swarms_memory",
     FIELD(gene), KNOWN_BY(STREAM), 0, OPTION_TEXT},
    {"store", "FOLDER", NULL,
     "directory of the model store (default: swarms_memory)", FIELD(store),
     KNOWN_BY(GENE) | KNOWN_BY(NEURON), 0, OPTION_TEXT},

    /* Common options */
    {"verify", NULL, NULL,
     "also read the earlier backup, and copy its damaged files again",
     FIELD(check), KNOWN_BY(BACKUP), 0, OPTION_FLAG},
    {"discard-previous", NULL, NULL,
     "erase all deleted rows from the backup now, instead of keeping them for "
     "30 days",
     FIELD(discard_previous), KNOWN_BY(BACKUP), 0, OPTION_FLAG},
    {"force", NULL, NULL, "continue in spite of damaged or missing data",
     FIELD(force), KNOWN_BY(BACKUP) | KNOWN_BY(RESTORE), 'f', OPTION_FLAG},
    {"recursive", NULL, NULL,
     "process the files in and below each directory, except hidden files and "
     "symbolic links; OUT is then a directory",
     FIELD(recursive), KNOWN_BY(COMPRESS) | KNOWN_BY(DECOMPRESS), 'r',
     OPTION_FLAG},
    {"recursive", NULL, NULL,
     "process the .qres files in and below each directory, except hidden files "
     "and symbolic links",
     FIELD(recursive), KNOWN_BY(VERIFY) | KNOWN_BY(INFO), 'r', OPTION_FLAG},
    {"force", NULL, NULL,
     "also append rows that repeat stored ones or have no usable timestamp, "
     "and to a truncated file; write a pipe as it arrives, without conversion",
     FIELD(force), KNOWN_BY(APPEND), 'f', OPTION_FLAG},
    {"force", NULL, NULL,
     "overwrite OUT; also accept rows that repeat those of FILE or of its "
     "directory, or have no usable timestamp",
     FIELD(force), KNOWN_BY(MERGE), 'f', OPTION_FLAG},
    {"force", NULL, NULL, "overwrite existing files", FIELD(force), WRITERS,
     'f', OPTION_FLAG},
    {"force", NULL, NULL,
     "for revoke: accept numbers that are not recorded as issued", FIELD(force),
     KNOWN_BY(CERT), 'f', OPTION_FLAG},
    {"json", NULL, NULL, "print the report as JSON on standard output",
     FIELD(json),
     CODERS | KNOWN_BY(FORECAST) | KNOWN_BY(INFO) | KNOWN_BY(CHECK) |
         KNOWN_BY(VERIFY) | KNOWN_BY(PACKETS) | KNOWN_BY(TRAIN) | DETECTORS |
         KNOWN_BY(PROOF) | KNOWN_BY(PRIVACY) | KNOWN_BY(MERGE),
     0, OPTION_FLAG},
    {"json", NULL, NULL,
     "print one line of JSON per row, or a JSON report with --summary",
     FIELD(json), KNOWN_BY(NEURON), 0, OPTION_FLAG},
    {"json", NULL, NULL,
     "for list, show and train-bottleneck: print the report as JSON",
     FIELD(json), KNOWN_BY(GENE), 0, OPTION_FLAG},
    {"json", NULL, NULL, "for simulate: print the report as JSON", FIELD(json),
     KNOWN_BY(STREAM), 0, OPTION_FLAG},
    {"json", NULL, NULL, "with --influxql: print the JSON response of InfluxDB",
     FIELD(json), KNOWN_BY(QUERY), 0, OPTION_FLAG},
    {"json", NULL, NULL, "for plan: print the report as JSON", FIELD(json),
     KNOWN_BY(UPLINK), 0, OPTION_FLAG},
    {"json", NULL, NULL, "for status and peers: print the report as JSON",
     FIELD(json), KNOWN_BY(NODE), 0, OPTION_FLAG},
    {"json", NULL, NULL, "for list: print the tokens as JSON", FIELD(json),
     KNOWN_BY(TOKEN), 0, OPTION_FLAG},
    {"quiet", NULL, NULL,
     "suppress status messages and reports, but not errors", FIELD(quiet),
     ALL & ~(REPORTERS | KNOWN_BY(HELP)), 'q', OPTION_FLAG},
    {"quiet", NULL, NULL, "has no effect on this command", FIELD(quiet),
     REPORTERS & ~(KNOWN_BY(NODE) | KNOWN_BY(INFO)), 'q', OPTION_FLAG},
    {"quiet", NULL, NULL, "suppress notices and the summary of -r",
     FIELD(quiet), KNOWN_BY(INFO), 'q', OPTION_FLAG},
    {"quiet", NULL, NULL, "with --check: print nothing", FIELD(quiet),
     KNOWN_BY(NODE), 'q', OPTION_FLAG},
    {"help", NULL, NULL, "show this help", FIELD(help), ALL, 'h', OPTION_FLAG},
};

static const struct cli_option_group last_options = {
    last_option_table, sizeof last_option_table / sizeof last_option_table[0]};

static const struct cli_option_group *const option_groups[] = {&swarm_options,
                                                               &last_options};

static bool store_types(struct options *options, const char *value,
                        char message[CLI_MESSAGE_SIZE]) {
    size_t used = strlen(options->column_types);
    size_t room = sizeof options->column_types - used;

    if (value[0] == '\0' ||
        (size_t)snprintf(options->column_types + used, room, "%s%s",
                         used != 0 ? "," : "", value) >= room) {
        (void)snprintf(message, CLI_MESSAGE_SIZE,
                       "invalid --column-types value: expected COLUMN=TYPE, "
                       "and fewer than %d bytes in all",
                       OPTIONS_TYPES_SIZE);
        return false;
    }
    return true;
}

static bool store_limit(struct options *options, const char *option,
                        const char *value, char message[CLI_MESSAGE_SIZE]) {
    if (options->limit_count == OPTIONS_LIMIT_MAX) {
        (void)snprintf(message, CLI_MESSAGE_SIZE,
                       "too many databases and streams; use at most %d",
                       OPTIONS_LIMIT_MAX);
        return false;
    }
    options->limits[options->limit_count].option = option;
    options->limits[options->limit_count++].name = value;
    return true;
}

static bool store_repeated(void *target, const struct cli_option *option,
                           const char *value, char message[CLI_MESSAGE_SIZE]) {
    struct options *options = target;

    if (option->field == FIELD(column_types)) {
        return store_types(options, value, message);
    }
    if (option->field == FIELD(limits)) {
        return store_limit(options, option->name, value, message);
    }
    if (options->where_count == OPTIONS_WHERE_MAX) {
        (void)snprintf(message, CLI_MESSAGE_SIZE,
                       "too many --%s options; use at most %d", option->name,
                       OPTIONS_WHERE_MAX);
        return false;
    }
    options->where[options->where_count++] = value;
    return true;
}

static const struct cli_section help_sections[] = {
    {"Files", "compress decompress cat info verify append merge bench"},
    {"Recorder", "query node token check backup restore"},
    {"Analysis", "anomalies watch forecast neuron"},
    {"Devices", "uplink packets stream train"},
    {"Federated learning", "swarm cert gene privacy proof"},
    {"Other", NULL},
};

static const struct cli_program *const command_actions[COMMAND_COUNT] = {
    [COMMAND_SWARM] = &swarm_program};

/* The nearest names would mislead: that of --for is --force. */
static const char *const removed_options[] = {
    "--for", "omit it and its value, and upgrade the file's readers", "--split",
    "omit it and its value, because firmware splits by default", NULL};

const struct cli_program qres_program = {
    .removed = removed_options,
    .name = "qres",
    .commands = command_table,
    .command_count = COMMAND_COUNT,
    .actions = command_actions,
    .options = option_table,
    .option_count = sizeof option_table / sizeof option_table[0],
    .groups = option_groups,
    .group_count = sizeof option_groups / sizeof option_groups[0],
    .store = store_repeated,
    .sections = help_sections,
    .help_head = "Usage: qres COMMAND [OPTION...] [ARGUMENT...]\n"
                 "\n"
                 "Lossless compression and analysis of sensor time series.\n",
    .help_tail =
        "Run `qres COMMAND --help` for the options and examples of a "
        "command, and\n"
        "`qres --version` for the version. The file name - means "
        "standard input or\n"
        "output.\n"
        "\n"
        "Exit status: 0 success, 1 failed check or incomplete result, "
        "2 usage error,\n"
        "3 I/O error, 4 malformed input, 5 out of memory or internal error.\n",
    .examples = "qres compress weather.csv\n"
                "qres cat weather.qres --from 2016-02-01 --to 2016-02-02\n"
                "qres decompress weather.qres -o restored.csv\n",
    .manual_head = ".TH QRES 1 2026-11-22 \"qres " QRES_VERSION_TEXT
                   "\" \"User Commands\"\n"
                   ".SH NAME\n"
                   "qres \\- lossless compressor for sensor time series\n"
                   ".SH SYNOPSIS\n",
    .manual_description = manual_description,
    .manual_tail = manual_tail,
};

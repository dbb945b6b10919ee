/*
 * option_table.c: the commands and their options.
 *
 * Program: qres.
 */
#include "options.h"

#include "qres/file.h"

#define KNOWN_BY(command) (1u << COMMAND_##command)
#define FIELD(name)       offsetof(struct options, name)

#define CODERS  (KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND) | KNOWN_BY(BENCH))
#define PACKETS KNOWN_BY(PACKETS)
#define NEURON  KNOWN_BY(NEURON)
#define GENES   KNOWN_BY(GENE)
#define STREAM  KNOWN_BY(STREAM)
#define WATCH   KNOWN_BY(WATCH)
#define PRIVACY KNOWN_BY(PRIVACY)
#define WRITERS (KNOWN_BY(COMPRESS) | KNOWN_BY(DECOMPRESS))
#define READERS                                                                \
    (KNOWN_BY(COMPRESS) | KNOWN_BY(DECOMPRESS) | KNOWN_BY(APPEND) |            \
     KNOWN_BY(VERIFY) | KNOWN_BY(CAT) | KNOWN_BY(TRAIN))
#define ALL ((1u << COMMAND_COUNT) - 1)

#define TYPE_CHOICES                                                           \
    "i8=1 i16=2 i32=3 i64=4 u8=5 u16=6 u32=7 u64=8 f32le=9 f64le=10 "          \
    "i16le=2 i32le=3 i64le=4 u16le=6 u32le=7 u64le=8 f32=9 f64=10"

/* 256 * major + minor: QRES_FORMAT. The last is the newest. */
#define FORMAT_CHOICES "0.2=2 1.0=256 1.1=257 1.2=258"
_Static_assert(QRES_FORMAT_NEWEST == 258, "FORMAT_CHOICES lacks a version");

static const struct cli_command command_table[COMMAND_COUNT] = {
    [COMMAND_COMPRESS] =
        {"compress", "IN...", "code files",
         "Each IN becomes a .qres file beside it. All that is written is "
         "decoded and compared, so that the original may be deleted. A CSV "
         "file (separated by , ; | or tab, with or without header) and a "
         "NumPy .npy file are known by their content; other bytes are "
         "little-endian samples, interleaved by channel, and need --type. "
         "A gzip file is taken as what is in it. "
         "Without --level it is archive, which is read fastest; with --prior, "
         "or --for a version that lacks it, edge. "
         "With --join the rows of all IN, in the order given, make one table "
         "in OUT, which decompress gives back instead of the single files: "
         "columns are matched by their names, and a file that does not fit is "
         "named and left out as a whole.",
         1, SIZE_MAX},
    [COMMAND_DECOMPRESS] =
        {"decompress", "IN...", "give the original bytes back",
         "Each IN becomes a .csv, .npy or .raw file beside it, by what it was "
         "made from, identical to the original in every byte. An OUT with "
         "another of these endings is converted to: .csv writes floats with "
         "as many digits as it takes to read them back exactly.",
         1, SIZE_MAX},
    [COMMAND_APPEND] =
        {"append", "FILE IN", "code more rows to the end of a file",
         "IN has the columns of FILE; if it begins with their names again, "
         "these lines are left out. Only the end of FILE changes: a run that "
         "is killed leaves all earlier rows in place. If FILE was cut, what "
         "stands behind its last whole group is dropped first. With --join "
         "the columns of a text table may stand in another order, and some "
         "may be missing.",
         2, 2},
    [COMMAND_INFO] =
        {"info", "FILE...", "say what is in a file",
         "Says which columns tell the time and which line has the names; then "
         "of each column what it means, how its cells are spelled and coded, "
         "within which bound they were rounded, and its size.",
         1, SIZE_MAX},
    [COMMAND_VERIFY] =
        {"verify", "FILE...", "check every checksum and decode every page",
         "The exit code is 1 if a file is damaged or cut; messages say what "
         "is wrong and at which byte.",
         1, SIZE_MAX},
    [COMMAND_CAT] =
        {"cat", "FILE", "print rows and columns",
         "Reads only the groups it needs, through the index of the file; a "
         "file without one, or cut, is read from its start. Rows count from "
         "0; I:J leaves J out, and so does --to. The column of times is "
         "found, unless --time and --time-format name it. A time with a zone "
         "is an instant, one without is what the clock of the rows shows. The "
         "exit code is 1 if rows were left out that may belong to the answer.",
         1, 1},
    [COMMAND_BENCH] =
        {"bench", "FILE...", "measure ratio and speed, against others",
         "Codes as compress does, but for the check of what it writes, then "
         "decodes and compares every byte. A CSV file is taken as interleaved "
         "float32 (or float64), empty and NA cells as NaN, columns that hold "
         "no numbers are left out, and the peers get the bytes of one column "
         "at a time; with --view text all get the file as it is. --summary "
         "FOLDER is about the public sets in FOLDER: every level against the "
         "best published figure of the others.",
         1, SIZE_MAX},
    [COMMAND_PACKETS] =
        {"packets", "encode|decode IN", "rows as packets of a link, and back",
         "encode takes what bench takes, writes to OUT the schema of the link, "
         "then each packet behind its size (u16). Cold packets are decoded "
         "from the schema alone, warm ones go on from the packet before. "
         "decode writes the samples, little-endian, interleaved.",
         2, 2},
    [COMMAND_TRAIN] =
        {"train", "FILE...", "learn the prior of a fleet from its files",
         "A prior says what the coder of levels 1 and 2 expects before it has "
         "seen anything. qres comes with one of many kinds of sensors; one "
         "that is trained on what a fleet sends makes short groups smaller. "
         "Each FILE is what compress takes, or a .qres file. OUT is for "
         "--prior of the other commands; an OUT that ends in .h is a table in "
         "C, for firmware.",
         1, SIZE_MAX},
    [COMMAND_NEURON] =
        {"neuron", "FILE", "show what the model makes of a file",
         "Of each column: bits a sample as the model expects them and as the "
         "coder of level 1 writes them, regimes as a timeline (calm ., "
         "prestorm p, storm S, adapting a, and = where the value stands "
         "still for longer than it ever did; in colour on a terminal unless "
         "NO_COLOR is set), spikes, and the neuron's gene. FILE is what "
         "bench takes. --json prints a row a sample, --svg draws them, both "
         "of one column, the first if none is named; with --summary there "
         "are figures only.",
         1, 1},
    [COMMAND_GENE] =
        {"gene", "ACTION [GENE...]", "models that travel: show, keep, write",
         "list names the genes of a store, import puts files into it, export "
         "writes one out. show explains a gene, dis writes its byte code as "
         "text, asm makes a gene of such a text. train-bottleneck makes one "
         "that codes vectors, rows of FILE, in 22 bytes each; it learns from "
         "two of three and is measured on the others. A GENE is a "
         "file, or 8 or "
         "more digits of the id of one in the store. Every gene is checked "
         "before anything is done with it.",
         1, SIZE_MAX},
    [COMMAND_STREAM] =
        {"stream", "send|receive|simulate FILE",
         "telemetry that is silent while it can be",
         "Sender and receiver hold the same model of every column; a row that "
         "it expects within the bound is not sent. send takes what bench "
         "takes; receive takes what send wrote and writes a line each time "
         "something is known of a row, with a letter a column: e exact, c "
         "confirmed within the bound, p provisional, u unknown. With --udp "
         "frames are datagrams, lost ones are asked for again, and FILE of "
         "receive is the --link that send wrote. simulate runs both ends "
         "over FILE, which is what bench takes, with a link that loses frames "
         "in both directions, and counts bytes and what the receiver knows of "
         "each sample: exact, confirmed within the bound, provisional or "
         "unknown. The exit code is 1 if a sample is not what it is said to "
         "be.",
         2, 2},
    [COMMAND_WATCH] =
        {"watch", "FILE...", "say which sensor lies, stands still or is dead",
         "Compares columns that measure the same: of one table, or of a file a "
         "device, by their times. Says since when a column leaves what its "
         "neighbours read and by how much, since when it repeats itself, and "
         "where it says nothing for six hours or more. Which columns are "
         "neighbours is found; verdicts need ten days, and two neighbours. "
         "FILE is what compress takes, or a .qres file.",
         1, SIZE_MAX},
    [COMMAND_QUERY] =
        {"query", "[STREAM]", "print what qresd recorded",
         "Rows that are safe can be asked for at once, while the recorder goes "
         "on. Its lines that fitted no table are in the stream STREAM.text. "
         "Without STREAM the names of all streams are printed.",
         0, 1},
    [COMMAND_NODE] =
        {"node", "status|peers|leave", "say what recorders are doing",
         "A line a stream of each qresd that runs with this state folder, "
         "below one of its node if it is a member of a swarm. peers tells whom "
         "that speaks with; leave has it say goodbye, while the recorder goes "
         "on. The exit code is 1 if there is none.",
         1, 1},
    [COMMAND_SWARM] =
        {"swarm", "init NAME|roster FOLDER|replace FILE",
         "found a swarm: a file for each machine",
         "Makes a folder NAME with the key of the swarm's authority and a file "
         "for each machine, which holds its secret and the rules that all have "
         "in common. Rules cannot be changed: a fleet that has outgrown them "
         "is founded anew. roster says which machines add up their models "
         "under masks, so that nobody sees one alone: give "
         "FOLDER/masked.roster "
         "to all, and make it anew when machines have come or gone. replace "
         "makes a file for the device that takes the place of the one whose "
         "file is named; authority.key has to be beside it.",
         2, 2},
    [COMMAND_CERT] =
        {"cert", "revoke FOLDER NUMBER... | install FILE...",
         "shut a machine out of its swarm",
         "revoke signs that machines are members no more, with the key of the "
         "authority in FOLDER, which swarm init made. It writes a small file "
         "for each, which is no secret. install gives such files to the "
         "members of this machine; one machine of the swarm is enough, as "
         "members tell each other. There is no way back. The exit code is 1 if "
         "revoke is given a number that was not issued, or if install finds no "
         "member of that swarm in the state directory.",
         2, SIZE_MAX},
    [COMMAND_PROOF] =
        {"proof", "make [FILE] | check FILE...",
         "prove that weights moved little, without showing them",
         "make takes up to 16 weights, in a row or column of text or a .npy "
         "file, and writes to OUT a proof of 1 KB that they moved by at most "
         "--bound, in the sense of the Euclidean norm, from those of --parent. "
         "check wants the same bound, parent and round of each FILE, and says "
         "why one fails; the exit code is 1 if any does. The secret of "
         "--opening shows at an audit what was proved. make --readings takes "
         "no "
         "FILE: the weights are those that the neuron learns. An auditor who "
         "gets secret and readings learns them again.",
         1, SIZE_MAX},
    [COMMAND_PRIVACY] =
        {"privacy", "plan", "say what noise does to the model of a fleet",
         "Members of a swarm can blur what they say, so that nobody learns "
         "much of their samples. plan says how much noise an epsilon takes, "
         "what is left of the merged model, and which numbers would do. The "
         "exit code is 1 if the noise makes the model useless.",
         1, 1},
    [COMMAND_HELP] = {"help", "[COMMAND|man|bash]", "explain a command",
                      "man prints the manual page, bash the shell completion.",
                      0, 1},
};

command_run *const command_runs[COMMAND_COUNT] = {
    [COMMAND_COMPRESS] = run_compress, [COMMAND_DECOMPRESS] = run_decompress,
    [COMMAND_APPEND] = run_append,     [COMMAND_INFO] = run_info,
    [COMMAND_VERIFY] = run_verify,     [COMMAND_CAT] = run_cat,
    [COMMAND_BENCH] = run_bench,       [COMMAND_PACKETS] = run_packets,
    [COMMAND_TRAIN] = run_train,       [COMMAND_NEURON] = run_neuron,
    [COMMAND_GENE] = run_gene,         [COMMAND_STREAM] = run_stream,
    [COMMAND_WATCH] = run_watch,       [COMMAND_QUERY] = run_query,
    [COMMAND_NODE] = run_node,         [COMMAND_SWARM] = run_swarm,
    [COMMAND_CERT] = run_cert,         [COMMAND_PROOF] = run_proof,
    [COMMAND_PRIVACY] = run_privacy,   [COMMAND_HELP] = run_help,
};

static const struct cli_option option_table[] = {
    {"output", "OUT", NULL, "write to OUT; - is standard output", FIELD(output),
     WRITERS | KNOWN_BY(CAT) | PACKETS | STREAM | KNOWN_BY(TRAIN) | GENES |
         KNOWN_BY(QUERY) | KNOWN_BY(PROOF),
     'o', OPTION_TEXT},
    {"level", "LEVEL", "0=0 1=1 2=2 3=3 fast=0 edge=1 best=2 archive=3",
     "0 or fast, 1 or edge, 2 or best, 3 or archive", FIELD(level),
     CODERS | PACKETS, 0, OPTION_CHOICE},
    {"group", "ROWS", NULL, "rows coded together, at most 65536", FIELD(group),
     CODERS, 0, OPTION_COUNT},
    {"threads", "N", NULL,
     "use N threads (default 1); 0: as many as processors", FIELD(threads),
     WRITERS, 0, OPTION_NUMBER},
    {"no-cross", NULL, NULL, "predict each column from its own past alone",
     FIELD(no_cross), CODERS, 0, OPTION_FLAG},
    {"type", "TYPE", TYPE_CHOICES,
     "samples are i8..i64, u8..u64, f32le or f64le", FIELD(type),
     CODERS | PACKETS | KNOWN_BY(TRAIN) | NEURON | STREAM | GENES, 0,
     OPTION_CHOICE},
    {"channels", "N", NULL, "samples of N channels take turns (default 1)",
     FIELD(channels),
     CODERS | PACKETS | KNOWN_BY(TRAIN) | NEURON | STREAM | GENES, 0,
     OPTION_COUNT},
    {"header", "N", NULL, "the names are in line N, from 1; none: no names",
     FIELD(header), KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND), 0, OPTION_TEXT},
    {"skip", "N", NULL, "rows begin below line N", FIELD(skip),
     KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND), 0, OPTION_NUMBER},
    {"prior", "FILE", NULL, "the prior that qres train wrote", FIELD(prior),
     READERS, 0, OPTION_TEXT},
    {"prior-by-digest", NULL, NULL,
     "name the prior in the file, do not put it in", FIELD(prior_by_digest),
     KNOWN_BY(COMPRESS), 0, OPTION_FLAG},
    {"for", "VERSION", FORMAT_CHOICES,
     "for readers of this version (default: the newest)", FIELD(format),
     KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND) | PACKETS | KNOWN_BY(TRAIN) | GENES |
         STREAM,
     0, OPTION_CHOICE},
    {"rows", "N", NULL, "rows a packet (default 256)", FIELD(packet_rows),
     PACKETS, 0, OPTION_COUNT},
    {"cold", NULL, NULL, "every packet is cold", FIELD(cold), PACKETS, 0,
     OPTION_FLAG},
    {"resync", "N", NULL, "one packet of N is cold (default: the first only)",
     FIELD(resync), PACKETS, 0, OPTION_COUNT},
    {"learn", "ROWS", NULL, "learn the starts from these first rows",
     FIELD(learn), PACKETS | STREAM, 0, OPTION_COUNT},
    {"bound", "E,...", NULL,
     "samples may be off by E; one for all columns or one for each; 2r: by "
     "twice the last digit",
     FIELD(bound), STREAM, 0, OPTION_TEXT},
    {"loss", "P", NULL, "share of frames that are lost, 0 to 1", FIELD(loss),
     STREAM, 0, OPTION_TEXT},
    {"heartbeat", "ROWS", NULL,
     "silence of so many rows at most (default 64), in a storm of a 60th",
     FIELD(heartbeat), STREAM, 0, OPTION_COUNT},
    {"period", "SECONDS", NULL, "from row to row: the heartbeat is an hour",
     FIELD(period), STREAM, 0, OPTION_TEXT},
    {"wait", "ROWS", NULL, "rows that one may wait for others in its frame",
     FIELD(wait), STREAM, 0, OPTION_NUMBER},
    {"one-way", NULL, NULL, "nobody can ask: every heartbeat is a key",
     FIELD(one_way), STREAM, 0, OPTION_FLAG},
    {"no-install", NULL, NULL, "learn from what is spoken only",
     FIELD(no_install), STREAM, 0, OPTION_FLAG},
    {"udp", "HOST:PORT", NULL, "send there; receive on this port", FIELD(udp),
     STREAM, 0, OPTION_TEXT},
    {"link", "FILE", NULL, "what the receiver of datagrams must know",
     FIELD(link), STREAM, 0, OPTION_TEXT},
    {"link", "FILE", NULL, "take the link of these packets, do not learn one",
     FIELD(link), PACKETS, 0, OPTION_TEXT},
    {"pace", "MS", NULL, "wait so long between rows (default 0)", FIELD(pace),
     STREAM, 0, OPTION_NUMBER},
    {"seed", "N", NULL, "of the losses (default 0)", FIELD(seed), STREAM, 0,
     OPTION_NUMBER},
    {"join", NULL, NULL, "make one table of all files, in OUT", FIELD(join),
     KNOWN_BY(COMPRESS), 0, OPTION_FLAG},
    {"join", NULL, NULL, "match columns by their names", FIELD(join),
     KNOWN_BY(APPEND), 0, OPTION_FLAG},
    {"source", "NAME", NULL,
     "with --join: add a column NAME, the file of each row", FIELD(source),
     KNOWN_BY(COMPRESS) | KNOWN_BY(APPEND), 0, OPTION_TEXT},
    {"max-error", "E", NULL,
     "round values by at most E; of columns: T=0.01,p=0.5", FIELD(max_error),
     KNOWN_BY(COMPRESS), 0, OPTION_TEXT},
    {"max-error-rel", "R", NULL, "the same, of the range of 99 % of the values",
     FIELD(max_error_rel), KNOWN_BY(COMPRESS), 0, OPTION_TEXT},
    {"columns", "A,B", NULL, "these columns, by name or number from 0",
     FIELD(columns), KNOWN_BY(CAT) | KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"rows", "I:J", NULL, "rows I to J - 1; either may be left out",
     FIELD(rows), KNOWN_BY(CAT), 0, OPTION_TEXT},
    {"from", "TIME", NULL, "rows from this time on (2016-01-31 12:00:00)",
     FIELD(from), KNOWN_BY(CAT) | KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"to", "TIME", NULL, "rows before this time", FIELD(to),
     KNOWN_BY(CAT) | KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"time", "A,B", NULL, "the column of times, or those of day and hour",
     FIELD(time), KNOWN_BY(CAT) | KNOWN_BY(COMPRESS) | WATCH, 0, OPTION_TEXT},
    {"time-format", "FORMAT", NULL, "how times are written (%d/%m/%Y %H:%M)",
     FIELD(time_format), KNOWN_BY(CAT) | KNOWN_BY(COMPRESS) | WATCH, 0,
     OPTION_TEXT},
    {"last", "SPAN", NULL, "rows of the last 90s, 5m, 2h or 7d", FIELD(last),
     KNOWN_BY(QUERY), 0, OPTION_TEXT},
    {"state", "DIR", NULL, "the recorder's folder (default: as qresd has it)",
     FIELD(state), KNOWN_BY(QUERY) | KNOWN_BY(NODE) | KNOWN_BY(CERT), 0,
     OPTION_TEXT},
    {"nodes", "N", NULL, "machines, at most 999", FIELD(nodes), KNOWN_BY(SWARM),
     0, OPTION_COUNT},
    {"nodes", "N", NULL, "members that speak", FIELD(nodes), PRIVACY, 0,
     OPTION_COUNT},
    {"rounds", "R", NULL,
     "rounds in which each tells something new (default 4)", FIELD(releases),
     PRIVACY, 0, OPTION_COUNT},
    {"epsilon", "E", NULL,
     "what all that a member says may tell of its samples (default 8)",
     FIELD(epsilon), PRIVACY, 0, OPTION_TEXT},
    {"delta", "D", NULL, "chance that it tells more (default 1e-6)",
     FIELD(delta), PRIVACY, 0, OPTION_TEXT},
    {"bound", "C", NULL,
     "longest step from the common model, as weights are (default 0.25)",
     FIELD(bound), PRIVACY, 0, OPTION_TEXT},
    {"group", "G", NULL, "members hand in masked sums of groups of G",
     FIELD(group), PRIVACY, 0, OPTION_COUNT},
    {"network", "KIND", "wifi=0 radio=1 bad=2",
     "loses up to 50 % (wifi, default), 70 % (radio), 90 % (bad)",
     FIELD(network), KNOWN_BY(SWARM), 0, OPTION_CHOICE},
    {"round", "SECONDS", NULL,
     "how often members speak, at most 86400 (default 5); neighbours after "
     "whole hours (default 3600); of roster: how often models are added up "
     "(default 86400)",
     FIELD(round), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"audit", "PERCENT", NULL,
     "of roster: models come without proofs, and so many are to be proved when "
     "their sum is known (25 is usual)",
     FIELD(audit), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"neighbours", "LIST", NULL,
     "machines check these columns of each other: NAME[:STEP[@MIDDLE]],...",
     FIELD(neighbours), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"kinds", "LIST", NULL,
     "machines with sensors of one kind, as 6,2: the first 6, the next 2",
     FIELD(kinds), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"contacts", "LIST", NULL,
     "where machines find others: ADDRESS:PORT,..., at most 4", FIELD(contacts),
     KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"bound", "B", NULL, "the norm of a step is at most B (default 1)",
     FIELD(bound), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"parent", "FILE", NULL, "the weights before the step (default: zeros)",
     FIELD(parent), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"round", "N", NULL, "the round of the step (default 0)", FIELD(round),
     KNOWN_BY(PROOF), 0, OPTION_NUMBER},
    {"sender", "NAME", NULL, "the member, by name or key; check: this one only",
     FIELD(sender), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"opening", "FILE", NULL, "the secret that shows the step: make writes it",
     FIELD(opening), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"readings", "FILE", NULL,
     "make: prove what a neuron learns from them; check: learn them again",
     FIELD(readings), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"csv", NULL, NULL, "print as CSV (default)", FIELD(csv),
     KNOWN_BY(CAT) | KNOWN_BY(QUERY), 0, OPTION_FLAG},
    {"npy", NULL, NULL, "print as a NumPy array", FIELD(npy),
     KNOWN_BY(CAT) | KNOWN_BY(QUERY), 0, OPTION_FLAG},
    {"jsonl", NULL, NULL, "print each row as a line of JSON", FIELD(jsonl),
     KNOWN_BY(CAT) | KNOWN_BY(QUERY), 0, OPTION_FLAG},
    {"peers", "LIST", NULL,
     "compare with these: zstd,xz,lz4,brotli,bzip2, or all", FIELD(peers),
     KNOWN_BY(BENCH), 0, OPTION_TEXT},
    {"view", "VIEW", "f32=0 f64=1 text=2",
     "take a CSV as f32 (default), as f64, or as its text", FIELD(view),
     KNOWN_BY(BENCH) | PACKETS | STREAM, 0, OPTION_CHOICE},
    {"svg", "FILE", NULL, "draw ratio against speed into FILE", FIELD(svg),
     KNOWN_BY(BENCH), 0, OPTION_TEXT},
    {"svg", "FILE", NULL, "draw signal, prediction, surprise, regimes",
     FIELD(svg), NEURON, 0, OPTION_TEXT},
    {"svg", "FILE", NULL, "draw the columns over what was expected of them",
     FIELD(svg), WATCH, 0, OPTION_TEXT},
    {"fill", "OUT", NULL, "write the table, and what the dead would have said",
     FIELD(fill), WATCH, 0, OPTION_TEXT},
    {"gene", "GENE", NULL, "predict by this gene: a file, or digits of its id",
     FIELD(gene), NEURON | STREAM, 0, OPTION_TEXT},
    {"column", "A", NULL, "this column alone, by name or number from 0",
     FIELD(column), NEURON, 0, OPTION_TEXT},
    {"summary", NULL, NULL, "totals only", FIELD(summary),
     KNOWN_BY(BENCH) | NEURON, 0, OPTION_FLAG},
    {"published", NULL, NULL, "the series of published figures, from a folder",
     FIELD(published), KNOWN_BY(BENCH), 0, OPTION_FLAG},
    {"store", "FOLDER", NULL, "the store (default swarms_memory)", FIELD(store),
     GENES | NEURON, 0, OPTION_TEXT},
    {"force", NULL, NULL, "replace files that exist", FIELD(force),
     WRITERS | KNOWN_BY(CAT) | KNOWN_BY(BENCH) | PACKETS | KNOWN_BY(TRAIN) |
         NEURON | GENES | STREAM | WATCH | KNOWN_BY(QUERY) | KNOWN_BY(PROOF),
     'f', OPTION_FLAG},
    {"force", NULL, NULL, "revoke numbers that are not known to be issued",
     FIELD(force), KNOWN_BY(CERT), 'f', OPTION_FLAG},
    {"json", NULL, NULL, "report as JSON on standard output", FIELD(json),
     CODERS | KNOWN_BY(NODE) | KNOWN_BY(INFO) | KNOWN_BY(VERIFY) | PACKETS |
         KNOWN_BY(TRAIN) | NEURON | GENES | STREAM | WATCH | KNOWN_BY(PROOF) |
         PRIVACY,
     0, OPTION_FLAG},
    {"quiet", NULL, NULL, "say nothing but errors", FIELD(quiet),
     ALL & ~KNOWN_BY(HELP), 'q', OPTION_FLAG},
    {"help", NULL, NULL, "explain the command", FIELD(help), ALL, 'h',
     OPTION_FLAG},
};

const struct cli_program qres_program = {
    .name = "qres",
    .commands = command_table,
    .command_count = COMMAND_COUNT,
    .options = option_table,
    .option_count = sizeof option_table / sizeof option_table[0],
    .help_head =
        "Usage: qres COMMAND [OPTION...] FILE...\n\n"
        "Compresses telemetry without loss: CSV, NumPy arrays, raw samples.\n",
    .help_tail =
        "A file named - is standard input or output. Exit codes: 0 done, "
        "1 the answer\nis no, 2 usage, 3 input or output, 4 malformed data, "
        "5 internal fault.\n`qres COMMAND --help` explains a command.\n",
    .manual_head = ".TH QRES 1 2026-11-22 \"qres " QRES_VERSION_TEXT
                   "\" \"User Commands\"\n"
                   ".SH NAME\nqres \\- compress telemetry without loss\n"
                   ".SH SYNOPSIS\n",
    .manual_description =
        "Codes tables of measurements (CSV files, NumPy arrays, raw\n"
        "samples) into .qres files, and gives back every byte. A file named\n"
        "\\- is standard input or output. Data goes to standard output,\n"
        "messages to standard error. No file is replaced without \\-f, and\n"
        "a file under its final name is always whole.\n",
    .manual_tail =
        ".SH EXIT STATUS\n"
        ".TP\n0\nDone.\n.TP\n1\nThe answer is no, or it may lack rows.\n"
        ".TP\n2\nThe command line makes no sense.\n"
        ".TP\n3\nA file cannot be read, written or found, or exists.\n"
        ".TP\n4\nThe input is malformed or cut.\n"
        ".TP\n5\nA fault of the program.\n"
        ".SH EXAMPLES\n.nf\nqres compress weather.csv\n"
        "qres cat weather.qres \\-\\-columns T \\-\\-rows 100:200\n"
        "sensor | qres compress \\-\\-type i16 \\-\\-channels 3 \\- "
        "> log.qres\n.fi\n",
};

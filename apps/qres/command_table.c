/*
 * command_table.c: the commands, with their descriptions and examples.
 *
 * Program: qres. tests/cli/test_help.py runs the examples.
 */
#include "options.h"

/* For the commands that tools/portable.txt excludes from Windows builds. */
#ifdef QRES_PORTABLE_ONLY
#define POSIX_ONLY(run) NULL
#define POSIX_NOTE      " (requires Linux or macOS)"
#else
#define POSIX_ONLY(run) run
#define POSIX_NOTE      ""
#endif

/* For those that cmake/platform.cmake excludes from the file tools. */
#ifdef QRES_FILE_TOOLS_ONLY
#define FULL_ONLY(run) NULL
#else
#define FULL_ONLY(run) run
#endif

const struct cli_command command_table[COMMAND_COUNT] = {
    [COMMAND_COMPRESS] =
        {"compress", "IN...", "compress CSV, JSON, NumPy or raw sample files",
         "Writes each IN to a .qres file in the same directory. Compression is "
         "lossless unless you set an error bound. The output is decoded and "
         "compared as it is written, so the original can be deleted "
         "afterwards.\n"
         "Text tables (delimited by comma, semicolon, pipe, tab or spaces, "
         "with or without a header row), JSON Lines, JSON arrays of objects "
         "and NumPy .npy files are "
         "detected by content. A gzip file is unpacked first. Other input is "
         "read as raw little-endian samples and requires --type.\n"
         "With --join, the rows of all inputs form one table, in the order "
         "given, and decompress restores that table rather than the individual "
         "files. Columns are matched by name. An incompatible file is reported "
         "and skipped entirely.",
         1, SIZE_MAX,
         "# Write weather.qres\n"
         "qres compress weather.csv\n"
         "# Allow an error of 0.05 in one column\n"
         "qres compress weather.csv --max-error temp=0.05 -o lossy.qres\n"
         "# Combine daily files into one table\n"
         "qres compress --join day1.csv day2.csv -o days.qres\n"
         "# Compress three channels of 16-bit samples from standard input\n"
         "qres compress --type i16 --channels 3 - < samples.raw > "
         "samples.qres\n"},
    [COMMAND_DECOMPRESS] =
        {"decompress", "IN...", "restore the original files",
         "Writes each IN to a file in the same directory, with the extension "
         "of the original format. The result is byte-identical to the original "
         "unless it was compressed with an error bound or --join.\n"
         "If OUT has the extension of another format (.csv, .jsonl, .npy or "
         ".raw), the data is converted, or the command fails if it cannot be. "
         "CSV includes text that is delimited by semicolons, pipes or tabs. "
         "Floats in CSV have enough digits to be read back exactly.",
         1, SIZE_MAX,
         "qres decompress weather.qres -o restored.csv\n"
         "# Convert to a NumPy array\n"
         "qres decompress weather.qres -o weather.npy\n"},
    [COMMAND_APPEND] =
        {"append", "FILE IN", "append rows to a .qres file",
         "Appends the rows of IN to FILE. Columns are matched by name, and "
         "values get the formats of FILE. Rows that are already stored are "
         "skipped. With --join, some columns may be missing.\n"
         "Only the end of FILE is modified, so existing rows survive a crash. "
         "If FILE is truncated, the data after its last intact row group is "
         "discarded first. A new column (--add-columns) or a new column "
         "type, such as a finer decimal, causes an atomic "
         "rewrite of FILE.",
         2, 2, "qres append weather.qres day2.csv\n"},
    [COMMAND_MERGE] =
        {"merge", "FILE [IN...]", "merge, repack, sort or correct tables",
         "Rewrites FILE with its own rows, followed by those of each IN. "
         "Inputs are .qres files, text tables, directories or quoted patterns. "
         "Columns are matched by name, "
         "and new ones are added. Without IN, repacks a file that has grown by "
         "appends. To delete, replace or update rows, to remove duplicates or "
         "to compact, "
         "FILE may be a directory.\n"
         "Each change is kept for seven days, and can be undone. "
         "After an error or a crash, the file has either its old or its new "
         "content. Lossy values are not rounded again. A message reports if "
         "decompress will no longer restore the original text. Rows that do "
         "not fit into memory are kept in TMPDIR.",
         1, SIZE_MAX,
         "# Repack in place\n"
         "qres merge weather.qres\n"
         "# Combine overlapping files in a new one\n"
         "qres merge weather.qres day2.csv --sort --unique -o all.qres\n"
         "# Replace the period that a corrected file covers\n"
         "qres merge weather.qres day2.csv --replace\n"
         "# Correct single rows; check the effect first\n"
         "qres merge weather.qres day2.csv --update --dry-run\n"
         "# Delete one day\n"
         "qres merge weather.qres --delete --from 2016-02-01 --to 2016-02-02\n"
         "# List the changes, and undo the latest one\n"
         "qres merge weather.qres --history\n"
         "qres merge weather.qres --undo\n"},
    [COMMAND_INFO] =
        {"info", "FILE...", "show the schema and size of .qres files",
         "Shows the number of rows, the timestamp column and the position of "
         "the header row. For each column, shows its logical type, cell "
         "format, encoding, error bound and compressed size. The encodings "
         "of a large file come from a sample of its row groups; only `qres "
         "verify` checks all of them for damage.",
         1, SIZE_MAX,
         "qres info weather.qres\n"
         "qres info --json weather.qres\n"},
    [COMMAND_VERIFY] = {"verify", "FILE...",
                        "check the integrity of .qres files",
                        "Verifies every checksum and decodes every page. If a "
                        "file is corrupt or truncated, reports the problem and "
                        "its byte offset, and exits with status 1.",
                        1, SIZE_MAX, "qres verify weather.qres\n"},
    [COMMAND_CAT] =
        {"cat", "PATH...", "print selected rows and columns of .qres files",
         "Uses the file's index to decode only the row groups that the "
         "selection requires. A file that is truncated or has no index is read "
         "from the start.\n"
         "Unless an option or the extension of OUT selects a format, the rows "
         "of a text file are printed as in the original, and others as CSV. "
         "Selected columns of JSON or space-aligned text are then delimited "
         "by tabs.\n"
         "Several files, a directory or a quoted pattern are read as one "
         "table, which includes text tables and subdirectories. Columns are "
         "matched by name, and values are printed in a uniform format.\n"
         "The timestamp column is detected automatically unless --time and "
         "--time-format specify it. A TIME with a time zone denotes an "
         "instant; one without is compared with the local time written in each "
         "row.\n"
         "Fails if a row that might match the selection is malformed, damaged "
         "or missing, unless --partial is given.",
         1, SIZE_MAX,
         "qres cat weather.qres --columns time,temp --rows 100:200\n"
         "# Export one day as JSON Lines\n"
         "qres cat weather.qres --from 2016-02-01 --to 2016-02-02 -o "
         "day.jsonl\n"},
    [COMMAND_BENCH] =
        {"bench", "FILE...", "measure compression ratio and speed",
         "Compresses each FILE in memory, decompresses it and compares every "
         "byte. The encoding speed excludes the verification that compress "
         "performs.\n"
         "By default, the numeric columns of a table are measured as float32 "
         "samples, with nulls as NaN, and other codecs receive one column at a "
         "time. With --view text, all codecs receive the file unchanged. The "
         "column \"integer ratio\" is the compression ratio relative to the "
         "narrowest integer type that holds the values.\n"
         "With --summary and a directory that contains the public datasets, "
         "compares every level with the best stored result of other codecs.",
         1, SIZE_MAX,
         "qres bench weather.csv\n"
         "# Compare with zstd and xz on the CSV text\n"
         "qres bench weather.csv --view text --peers zstd,xz\n"},
    [COMMAND_UPLINK] =
        {"uplink", "ACTION [ARGUMENT...]",
         "plan, simulate and decode the frames of a battery sensor" POSIX_NOTE,
         "plan FILE\tpropose a schema for the sample data in FILE, replay the "
         "data over a lossy link, and compare bytes, LoRa airtime, delay and "
         "lost rows with CayenneLPP and a packed struct. Also states the "
         "values that fit a packet and the longest silence. FILE may be a "
         ".qres file or a table that compress accepts\n"
         "send FILE\tsimulate a sensor that samples the rows of FILE, and "
         "print the frames that a lossy link delivers. They arrive at the "
         "times in FILE\n"
         "decode [FILE]\tprint the rows of captured events or lines as CSV in "
         "time order, and a summary of each device. Reads standard input by "
         "default. Exits with status 1 if a line or frame could not be used\n"
         "formatter SCHEMA...\tprint a JavaScript payload formatter for The "
         "Things Stack and ChirpStack that decodes the frames of these "
         "schemas\n"
         "SCHEMA is exactly the text that the sensor passes to QRES_UPLINK().",
         1, SIZE_MAX,
         "qres uplink plan weather.csv --payload 51 --loss 0.1\n"
         "# Simulate a sensor on The Things Network\n"
         "qres uplink send weather.csv --schema '10m+3 temp/100' --format ttn "
         ">up.jsonl\n"
         "qres uplink decode up.jsonl --schema '10m+3 temp/100' >received.csv\n"
         "# Write a payload formatter for a LoRaWAN console\n"
         "qres uplink formatter '60s temp/100 hum' > formatter.js\n"},
    [COMMAND_PACKETS] =
        {"packets", "encode|decode IN",
         "encode or decode rows as packets for a radio link",
         "encode\tread the numeric columns of IN and write the link header, "
         "followed by the packets, each prefixed with its 16-bit size. IN may "
         "be a .qres file or any file that compress accepts\n"
         "decode\tread such a file and write its rows as raw samples, "
         "little-endian and interleaved. Exits with status 4 if a packet "
         "cannot be decoded\n"
         "The link header contains the schema and the initial model, which "
         "both ends must have in advance. A cold packet can be decoded with "
         "the link header alone; a warm packet also requires the preceding "
         "packet.",
         2, 2,
         "# 64 rows per packet; every eighth packet is cold\n"
         "qres packets encode weather.csv --rows 64 --resync 8 -o "
         "weather.packets\n"
         "qres packets decode weather.packets -o weather.f32\n"},
    [COMMAND_TRAIN] =
        {"train", "FILE...",
         "train a prior that improves compression of short row groups",
         "A prior is the set of initial probabilities for the entropy coder of "
         "levels edge and best. The built-in prior covers many kinds of "
         "sensor; one trained on your own data makes short row groups "
         "smaller.\n"
         "FILE may be a .qres file or any file that compress accepts. Training "
         "requires at least 4096 samples. Pass the result to other commands "
         "with --prior.",
         1, SIZE_MAX,
         "qres train weather.csv -o fleet.qprior\n"
         "qres compress day1.csv --group 256 --prior fleet.qprior\n"},
    [COMMAND_NEURON] =
        {"neuron", "FILE", "show predictions, anomaly scores and regimes",
         "Runs the NLMS predictor over each numeric column. Reports the "
         "anomaly score (the cost of a sample in bits under the model), the "
         "bits per sample at level edge, spikes, the final weights as a gene, "
         "and a timeline of regimes:\n"
         ".\tcalm: the signal behaves normally\n"
         "p\tprestorm: an anomaly may be starting\n"
         "S\tstorm: a sustained anomaly\n"
         "a\tadapting: the model is learning a new normal\n"
         "=\tstuck: the value has been constant for unusually long\n"
         "On a terminal, the timeline uses colours unless NO_COLOR is set. "
         "FILE may be a .qres file or any file that compress accepts. --svg, "
         "and --json without --summary, cover one column: the first, unless "
         "--column selects another.",
         1, 1,
         "qres neuron weather.csv\n"
         "qres neuron weather.csv --column temp --svg temp.svg\n"},
    [COMMAND_GENE] =
        {"gene", "ACTION [GENE...]",
         "inspect, store and assemble genes (serialised predictors)",
         "A gene is a serialised predictor: a set of weights or a small "
         "bytecode program. GENE is a file, or at least the first 8 hex digits "
         "of the ID of a gene in the model store. Every gene is validated "
         "before use. ACTION is one of:\n"
         "list\tlist the genes in the model store\n"
         "show\tprint the ID, kind, size and fitness of each GENE\n"
         "import\tadd gene files to the model store\n"
         "export\twrite GENE to OUT\n"
         "asm\tassemble a source file into a gene\n"
         "dis\tdisassemble the bytecode of GENE\n"
         "train-bottleneck\ttrain an autoencoder gene for `qresd "
         "--first-estimate`. It encodes each block of up to 40 values in at "
         "most 22 bytes, with loss. The input is a CSV, NumPy or raw i32 file "
         "with one vector per row, or the output of several calls of `qres "
         "swarm model --json`. Two thirds of the vectors are used for training "
         "and the rest for testing",
         1, SIZE_MAX,
         "printf 'level r0\\npredict r0\\n' | qres gene asm - -o level.gene\n"
         "qres gene show level.gene\n"
         "qres gene import level.gene\n"
         "qres gene list\n"},
    [COMMAND_STREAM] =
        {"stream", "send|receive|simulate|link FILE",
         "send or receive rows with predictive suppression" POSIX_NOTE,
         "The sender and the receiver keep the same model of each column. A "
         "row that the model predicts within the error bound is not sent. A "
         "stream has at most 24 columns.\n"
         "send\tsend the numeric columns of FILE to OUT or over UDP. FILE may "
         "be a .qres file or any file that compress accepts\n"
         "receive\tdecode the output of send, and write a CSV line whenever "
         "more is known about a row. With --udp, FILE is the --link file that "
         "send wrote, and lost frames are requested again\n"
         "simulate\trun both ends on FILE over a link that loses frames in "
         "both directions, and report the traffic and the status of the "
         "samples. Exits with status 5 if a reported status is wrong\n"
         "link\twrite only the link header for FILE to OUT, for qresd --link "
         "or for firmware\n"
         "The receiver gives each sample a status: e (exact), c (confirmed "
         "within the error bound), p (provisional: predicted but not yet "
         "confirmed) or u (unknown because frames were lost). The options that "
         "configure the model apply to send, simulate and link.",
         2, 2,
         "# Estimate the traffic with an error bound of 0.1 and 30 % frame "
         "loss\n"
         "qres stream simulate weather.csv --bound 0.1 --loss 0.3\n"
         "qres stream send weather.csv --bound 0.1 -o weather.qst\n"
         "qres stream receive weather.qst -o received.csv\n"},
    [COMMAND_ANOMALIES] =
        {"anomalies", "FILE...", "find unusual readings in each column",
         "Compares each number with the earlier values of its column, and "
         "prints the time, row (from 0), score and reason of each anomaly: an "
         "unusual value or step, a change of level or noise, or a departure "
         "from the daily pattern. The first 150 values are only learned. FILE "
         "may be a .qres file or any table that compress accepts, with or "
         "without timestamps. The output starts with alerts, which group the "
         "strong, simultaneous anomalies of a device and give a reason for "
         "each column.",
         1, SIZE_MAX,
         "qres anomalies stations.csv --summary\n"
         "# Plot only the clear cases\n"
         "qres anomalies stations.csv --sensitivity 0.3 --svg anomalies.svg\n"},
    [COMMAND_WATCH] =
        {"watch", "FILE...", "detect drifting, stuck and offline sensors",
         "Compares columns that measure the same quantity, either in one table "
         "or in one file per device, aligned by timestamp. Correlated columns, "
         "called neighbours, are found automatically and provide an estimate "
         "for each sensor. Each fault has a time range and one of these "
         "kinds:\n"
         "faulty\tthe readings deviate from the estimate (\"suspect\" in "
         "JSON). Detection requires "
         "ten days of readings and two neighbours, or 13 days and a related "
         "column or a daily or weekly pattern. Other columns are listed as "
         "not checked\n"
         "stuck\tthe value has stopped changing (\"still\" in JSON)\n"
         "offline\tthere are no readings for six hours or more (\"missing\" in "
         "JSON)\n"
         "FILE may be a .qres file or any file that compress accepts, with "
         "rows in any order and with a column or a row for each sensor.",
         1, SIZE_MAX,
         "qres watch stations.csv\n"
         "# Impute missing values and plot each column against its estimate\n"
         "qres watch stations.csv --fill filled.csv --svg stations.svg\n"},
    [COMMAND_QUERY] =
        {"query", "[STREAM]", "print rows recorded by qresd" POSIX_NOTE,
         "Prints the rows of STREAM as one table in time order, or lists the "
         "streams if none is given. Tags are columns. Rows can be queried as "
         "soon as they are synced to disk, while the recorder is running. "
         "Lines that the recorder could not parse are in the stream "
         "STREAM.text, and hourly summaries are in STREAM.hours.",
         0, 1,
         "qres query\n"
         "qres query oven --last 2h\n"
         "qres query plugs --where device=plug1 --columns time,power\n"
         "qres query oven --from 2016-02-01 --to 2016-02-02 -o oven.csv\n"
         "qres query --influxql 'SELECT mean(power) FROM plugs GROUP BY "
         "time(1h)'\n"},
    [COMMAND_CHECK] =
        {"check", "",
         "check and repair the state directory of qresd" POSIX_NOTE,
         "Verifies the stored rows of a running or stopped recorder, or of a "
         "backup, and lists damaged files, missing files and earlier losses. "
         "Changes nothing without --repair or --accept-loss. Exits with status "
         "1 if a problem remains.",
         0, 0,
         "qres check --state data\n"
         "qres check --state data --repair\n"},
    [COMMAND_FORECAST] =
        {"forecast", "STREAM|FILE", "forecast the next hours of a column",
         "Prints the expected hourly means of a recorded stream, or of a .qres "
         "or CSV file, with 90 % intervals. Each hour uses the method, or the "
         "combination of methods, that tests best on past data: weights fitted "
         "to this column, the weights of a swarm created with `qres swarm init "
         "--forecast`, the same hour of earlier days or weeks, or persistence "
         "(repeating the last value). Exits with status 1 if there are fewer "
         "than 24 hours of data.",
         1, 1,
         "qres forecast oven --hours 6\n"
         "qres forecast stations.csv --column Dongsi --json\n"},
    [COMMAND_NODE] =
        {"node", "status|peers|leave",
         "show the status of running recorders, or leave a swarm" POSIX_NOTE,
         "Contacts each qresd process that uses the state directory. Exits "
         "with status 1 if no such recorder is running, or, for peers and "
         "leave, if none is in a swarm.\n"
         "status\tprint the status of each stream and of the recorder's swarm "
         "node\n"
         "peers\tlist the peers of the swarm node\n"
         "leave\tleave the swarm; recording continues",
         1, 1,
         "qres node status\n"
         "qres node peers --json\n"},
    [COMMAND_BACKUP] =
        {"backup", "BACKUP",
         "back up a recorder's state directory while it runs" POSIX_NOTE,
         "Copies the state directory to the directory BACKUP, with every row "
         "that was acknowledged before the command began. If BACKUP is an "
         "earlier backup, only changed files are copied, and deleted rows are "
         "kept for 30 days. An interrupted update leaves a backup that can be "
         "restored.\n"
         "Exits with status 1 if the state directory is damaged or has lost "
         "data. An earlier backup then stays unchanged.",
         1, 1, "qres backup --state data copy\n"},
    [COMMAND_RESTORE] =
        {"restore", "BACKUP [MEASUREMENT]",
         "restore a recorder's state directory from a backup" POSIX_NOTE,
         "Verifies every file of BACKUP and copies it to the state directory, "
         "which must be empty or missing. BACKUP is not changed. Exits with "
         "status 1 if a file is damaged or missing.\n"
         "With MEASUREMENT, --database, --from or --to, it instead adds the "
         "selected rows that the state directory lacks, also while the "
         "recorder is running. Existing rows are not changed. MEASUREMENT and "
         "--database also find the deleted rows that BACKUP keeps. Exits with "
         "status 1 if BACKUP has no such rows.",
         1, 2,
         "qres restore --state restored copy\n"
         "qres restore --state data copy oven --from 2016-02-01\n"},
    [COMMAND_TOKEN] =
        {"token", "create NAME | list | revoke NAME",
         "create, list and revoke the HTTP tokens of a recorder" POSIX_NOTE,
         "Changes apply at once, also to a running recorder.\n"
         "create\tprint a new token. Only its hash is stored, so it cannot be "
         "shown again\n"
         "list\tprint the name, role and limits of each token, except those "
         "in token files\n"
         "revoke\tdelete a token, and end its open connections",
         1, 2,
         "qres token create night-shift --role operate --state data\n"
         "qres token create north --role write --database plant --state data\n"
         "qres token list --state data\n"
         "qres token revoke north --state data\n"},
    [COMMAND_SWARM] =
        {"swarm", "ACTION [ARGUMENT...]",
         "train a model on several machines, without a server" POSIX_NOTE,
         "A swarm is a group of recorders that train a model together. To "
         "train your own, use create and then run. The other kinds of swarm, "
         "such as those that check each other's sensors, come from init.",
         1, SIZE_MAX,
         "qres swarm create trial --members 4 --model initial.npz\n"
         "qres swarm run trial -- python train.py\n"},
    [COMMAND_CERT] =
        {"cert", "revoke|renew DIR NUMBER... | install FILE...",
         "revoke or renew the certificates of swarm nodes" POSIX_NOTE,
         "revoke\tsign a revocation for each node NUMBER with the authority "
         "key in DIR, the directory that swarm init created. Writes one "
         "small file per node, which is not secret. Exits with status 1 if a "
         "number was never issued\n"
         "renew\twrite a certificate file, which is not secret, for each node "
         "NUMBER, or for all nodes if none is given. NUMBER may also be the "
         "path of a node's certificate. Exits with status 1 if a node is "
         "revoked, replaced or unknown\n"
         "install\tpass revocation and certificate files to the nodes on this "
         "machine. Install a certificate on its own node, and a revocation on "
         "any node, because nodes forward revocations. Exits with "
         "status 1 if the state directory contains no node of that swarm\n"
         "A revocation cannot be undone.",
         2, SIZE_MAX,
         "qres cert renew greenhouse 1 2 --validity 365d\n"
         "qres cert revoke greenhouse 3\n"
         "# On any machine of the swarm\n"
         "qres cert install greenhouse/node-03.revoked\n"},
    [COMMAND_PROOF] =
        {"proof", "make [FILE] | check FILE...",
         "create or verify a zero-knowledge norm proof" POSIX_NOTE,
         "A norm proof shows that a model update is no longer than --bound, in "
         "the Euclidean norm, without revealing the weights. The update is the "
         "difference from the weights in --parent.\n"
         "make\tread up to 512 weights from FILE (one row or column of text, "
         "or "
         "a .npy file) and write a proof of about 1 KB. With --readings, omit "
         "FILE: the weights are those that the NLMS predictor learns from the "
         "readings\n"
         "check\tverify each proof against --bound, --parent and --round. "
         "Reports why a proof is invalid, and exits with status 1 if any is\n"
         "For an audit, give check the --opening file, which reveals the "
         "update. With --readings as well, check repeats the training.",
         1, SIZE_MAX,
         "echo 0.1 -0.2 0.05 > weights.txt\n"
         "qres proof make weights.txt --bound 0.5 -o update.proof\n"
         "qres proof check update.proof --bound 0.5\n"},
    [COMMAND_PRIVACY] =
        {"privacy", "plan",
         "estimate the cost of differential privacy in a swarm" POSIX_NOTE,
         "Nodes can add noise to their model updates to limit what others "
         "learn about their samples. plan reports the noise that a privacy "
         "budget requires, the error that it adds to the global model, and the "
         "settings at which that model would be useful. Exits with status 1 if "
         "the noise makes the model useless.",
         1, 1,
         "qres privacy plan --nodes 64 --epsilon 8\n"
         "qres privacy plan --nodes 32 --coefficients 128 --masked\n"},
    [COMMAND_HELP] = {"help", "[COMMAND|man|bash]", "show help for a command",
                      "With man, prints the manual page in roff format. With "
                      "bash, prints the bash completion script.",
                      0, 1,
                      "qres help compress\n"
                      "qres help bash > qres.bash\n"},
};

const char manual_description[] =
    ".B qres\n"
    "compresses sensor time series (CSV, JSON Lines, NumPy arrays and raw\n"
    "samples) into .qres files and restores them byte for byte.\n"
    "It also queries compressed files and recordings, detects faulty\n"
    "sensors, and manages swarms of recorders.\n"
    ".PP\n"
    "The file name \\- means standard input or output.\n"
    "Data goes to standard output and messages go to standard error.\n"
    "Existing files are overwritten only with \\-f.\n"
    "An output file receives its final name only when it is complete.\n";

const char manual_tail[] =
    ".SH EXIT STATUS\n"
    ".TP\n0\nSuccess.\n"
    ".TP\n1\nA check failed, or the result may be incomplete.\n"
    ".TP\n2\nThe command line is invalid.\n"
    ".TP\n3\nA file cannot be found, read or written, or already exists.\n"
    ".TP\n4\nThe input is malformed or truncated.\n"
    ".TP\n5\nOut of memory, an internal error, or a feature that this build "
    "does not "
    "include.\n"
    ".SH SEE ALSO\n"
    ".BR qres\\-sim (1),\n"
    ".BR qresd (8)\n";

command_run *const command_runs[COMMAND_COUNT] = {
    [COMMAND_COMPRESS] = run_compress,
    [COMMAND_DECOMPRESS] = run_decompress,
    [COMMAND_APPEND] = run_append,
    [COMMAND_MERGE] = run_merge,
    [COMMAND_INFO] = run_info,
    [COMMAND_VERIFY] = run_verify,
    [COMMAND_CAT] = run_cat,
    [COMMAND_BENCH] = run_bench,
    [COMMAND_PACKETS] = run_packets,
    [COMMAND_TRAIN] = run_train,
    [COMMAND_NEURON] = run_neuron,
    [COMMAND_GENE] = run_gene,
    [COMMAND_STREAM] = POSIX_ONLY(run_stream),
    [COMMAND_WATCH] = run_watch,
    [COMMAND_QUERY] = POSIX_ONLY(run_query),
    [COMMAND_FORECAST] = run_forecast,
    [COMMAND_NODE] = POSIX_ONLY(run_node),
    [COMMAND_BACKUP] = POSIX_ONLY(run_backup),
    [COMMAND_RESTORE] = POSIX_ONLY(run_restore),
    [COMMAND_TOKEN] = FULL_ONLY(run_token),
    [COMMAND_SWARM] = FULL_ONLY(run_swarm),
    [COMMAND_CERT] = FULL_ONLY(run_cert),
    [COMMAND_PROOF] = FULL_ONLY(run_proof),
    [COMMAND_PRIVACY] = POSIX_ONLY(run_privacy),
    [COMMAND_HELP] = run_help,
    [COMMAND_UPLINK] = POSIX_ONLY(run_uplink),
    [COMMAND_ANOMALIES] = run_anomalies,
    [COMMAND_CHECK] = POSIX_ONLY(run_check),
};

/*
 * bench.h: what bench measures, and with whom it compares.
 *
 * Program: qres.
 */
#ifndef QRES_APP_BENCH_H
#define QRES_APP_BENCH_H

#include "options.h"
#include "sample_set.h"

/* The levels of this codec, indexed by enum qres_level. */
struct bench_level {
    uint8_t level;     /* enum qres_level */
    const char *name;  /* in JSON */
    const char *label; /* in tables and charts */
};
extern const struct bench_level bench_levels[];
extern const size_t bench_level_count;
#define BENCH_LEVELS_MAX 6

/*
 * Codes rows through pack(), decodes each column to an array of its own, which
 * is what peers give, and compares; QRES_E_STATE if they differ.
 */
struct bench_coder {
    uint8_t level;
    uint32_t group;
    bool no_cross;
};
int bench_code(const struct sample_set *set, const struct bench_coder *coder,
               struct figures *figures, struct fault *fault);
/* Fills in page_bytes and alone of each series. */
int bench_code_series(struct sample_set *set, const struct bench_coder *coder,
                      struct fault *fault);

/* ---- peers -------------------------------------------------------------- */

struct peer {
    const char *name;
    const char *label; /* with its setting */
};

#ifndef QRES_FILE_TOOLS_ONLY
/* Looks for the program qres-peers, which runs them. Call this first. */
void peers_locate(const struct options *options);
/* NULL if the name is unknown, or if that program is missing. */
const struct peer *peer_find(const char *name, size_t size);
/* Each column of the set on its own, summed. */
int peer_code(const struct peer *peer, const struct sample_set *set,
              struct figures *figures, struct fault *fault);
#else /* they have no such program */
#define peers_locate(options) ((void)0)
#define peer_find(name, size) ((void)(name), (const struct peer *)NULL)
#define peer_code(peer, set, figures, fault)                                   \
    ((void)(set), (void)(fault), QRES_E_FOUND)
#endif

/* ---- the public sets ---------------------------------------------------- */

/* What the best of the others reaches; see bench/peers.csv. */
struct reference {
    const char *peer; /* [peer_size], not terminated */
    int peer_size;
    double ratio;
};
/*
 * `table` as in the file: "whole_f32" ...; `peer` NULL: the best practical
 * one, that is no context mixer below 1 MB/s. False: there is no figure.
 */
bool reference_find(const char *table, const char *peer, const char *set,
                    struct reference *found);

struct public_set {
    const char *name; /* of DATA/name.csv, or of the folder DATA/name */
    bool is_special;  /* the means are told without it, too */
    bool is_sent;     /* there is a figure for its packets */
};
#define PUBLIC_SETS 18
extern const struct public_set public_sets[PUBLIC_SETS];

/* The CSV files of a set in the order of their names. */
struct public_files {
    char **paths;
    size_t count;
};
/* No file is no fault: count is 0. */
int public_files_find(struct public_files *files, const char *folder,
                      const char *name, struct fault *fault);
void public_files_free(struct public_files *files);

/* Cold packets of all columns at level 1, with heads and checksums. */
int bench_packets(const struct sample_set *set, uint32_t rows,
                  struct figures *figures, struct fault *fault);

/* `bench --summary FOLDER`: each level against the best of the others. */
enum exit_code bench_public(const struct options *options);
/* `bench --published FOLDER`: what was said about QRES elsewhere. */
enum exit_code bench_published(const struct options *options);

/* ---- a drawing ---------------------------------------------------------- */

struct bench_point {
    const char *label;
    struct figures figures;
};
int bench_draw(const char *path, bool force, const struct bench_point *points,
               size_t count, const char *title, struct fault *fault);

#endif

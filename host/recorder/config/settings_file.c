/*
 * settings_file.c: parses a configuration file.
 *
 * Module: recorder/config. docs/guides/run-the-recorder.md has the syntax. It
 * is that of inih, which release 0.3 used, without inih's limits on lines and
 * section names.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_cli.h"
#include "recorder_config_private.h"
#include "source_type.h"

#define LINE_SIZE_MAX  (1 << 20)
#define NAME_SHOWN_MAX 400 /* bytes of the file's name in a message */

struct settings_reader {
    struct settings *settings;
    const char *name;     /* of the file, for messages */
    unsigned line;        /* that a message refers to */
    unsigned idle_line;   /* of a [stream NAME] without a source yet; or 0 */
    char *section;        /* NULL above the first one */
    bool is_indented;     /* its heading */
    const char *repeated; /* key that an indented value repeats; or NULL */
    char reason[REASON_SIZE];
};

static bool fail(struct settings_reader *reader, const char *reason) {
    (void)snprintf(reader->reason, REASON_SIZE, "%s", reason);
    return false;
}

static void warn(const struct settings_reader *reader, const char *problem,
                 const char *text, const char *remedy) {
    struct settings *settings = reader->settings;

    if (settings->warning_count < SETTINGS_WARNINGS_MAX) {
        (void)snprintf(settings->warnings[settings->warning_count++],
                       REASON_SIZE, "%.400s:%u: warning: %s \"%.200s\"; %s",
                       reader->name, reader->line, problem, text, remedy);
    }
}

/* ---- text --------------------------------------------------------------- */

static bool is_blank(char letter) {
    return isspace((unsigned char)letter) != 0;
}

static char *trim(char *text) {
    size_t size = strlen(text);

    while (size != 0 && is_blank(text[size - 1])) {
        text[--size] = '\0';
    }
    while (is_blank(*text)) {
        text++;
    }
    return text;
}

static bool starts_comment(const char *text, size_t at) {
    return text[at] == ';' && at != 0 && is_blank(text[at - 1]);
}

/* The first of `marks`, the start of a comment, or the end of the text. */
static char *find_mark(char *text, const char *marks) {
    size_t at = 0;

    while (strchr(marks, text[at]) == NULL && !starts_comment(text, at)) {
        at++;
    }
    return text + at;
}

/* ---- sections ----------------------------------------------------------- */

/* Headings: the keys below them are those that stand above all streams. */
static bool is_topic(const char *section) {
    for (size_t i = 0; i < TOPIC_COUNT; i++) {
        if (setting_topics[i].section != NULL &&
            strcmp(setting_topics[i].section, section) == 0) {
            return true;
        }
    }
    return false;
}

/* Release 0.3 accepted an empty section if it or the next was indented. */
static bool end_section(struct settings_reader *reader) {
    unsigned line = reader->line;

    if (reader->idle_line == 0) {
        return true;
    }
    reader->line = reader->idle_line;
    if (!reader->is_indented) {
        return fail(
            reader,
            "the section has no source: add follow, udp, stdin, post or topic");
    }
    warn(reader, "no source in the section", reader->section,
         "add follow, udp, stdin, post or topic");
    reader->line = line;
    return true;
}

static bool take_section(struct settings_reader *reader, char *text,
                         bool is_indented) {
    char *end = find_mark(text, "]");
    const char *rest;

    if (*end != ']') {
        return fail(reader, "expected ] after the name of the section");
    }
    reader->is_indented |= is_indented;
    if (!end_section(reader)) {
        return false;
    }
    *end = '\0';
    rest = trim(end + 1);
    if (strchr(";#", *rest) == NULL) {
        warn(reader, "ignored the text after the section name:", rest,
             "put each key on its own line");
    }
    free(reader->section);
    reader->section = strdup(text + 1);
    reader->is_indented = is_indented;
    reader->repeated = NULL;
    reader->idle_line = is_topic(text + 1) ? 0 : reader->line;
    return reader->section != NULL || fail(reader, "out of memory");
}

/* ---- keys --------------------------------------------------------------- */

/* Below [privacy], `epsilon` is `privacy` and `days` is `privacy-days`. */
static const char *find_name(const char *section, const char *name) {
    for (const struct setting_key *key = setting_keys;
         section != NULL && key->name != NULL; key++) {
        if (key->alias != NULL && strcmp(key->alias, name) == 0 &&
            strcmp(setting_topics[key->topic].section, section) == 0) {
            return key->name;
        }
    }
    return name;
}

static bool put_key(struct settings_reader *reader, const char *name,
                    const char *value) {
    static const char mark[] = "stream ";
    const char *section = reader->section;
    const char *stream = NULL;

    if (strcmp(name, "separate-databases") == 0) {
        warn(reader, "retired key", name,
             "databases are always kept apart, so remove it");
        return true;
    }
    if (section != NULL && !is_topic(section)) {
        if (strncmp(section, mark, sizeof mark - 1) != 0) {
            (void)snprintf(reader->reason, REASON_SIZE,
                           "unknown section \"%.80s\": expected [stream NAME], "
                           "[privacy] or [security]",
                           section);
            return false;
        }
        stream = section + sizeof mark - 1;
        if (strcmp(name, "by-name") != 0 && strcmp(name, "arrival-time") != 0) {
            reader->idle_line = 0; /* a source, or else it is refused */
        }
    }
    reader->repeated = strcmp(name, "join") == 0 ? "join" : NULL;
    reader->settings->origin =
        (struct setting_origin){.file = reader->name, .line = reader->line};
    return settings_put(reader->settings, stream, find_name(section, name),
                        value, reader->reason);
}

/* Cuts the comment off; returns its text after the semicolon. */
static const char *cut_comment(char *value, bool is_command) {
    size_t first = strspn(value, " \t");
    size_t at = 0;

    while (value[at] != '\0' && !starts_comment(value, at)) {
        size_t size = is_command || at == first ? quoted_size(value, at) : 0;

        at += size != 0 ? size : 1;
    }
    if (value[at] == '\0') {
        return "";
    }
    value[at] = '\0';
    return value + at + 1;
}

/*
 * Quotes are removed only where they protect a semicolon. Elsewhere they are
 * part of the value, as they were in release 0.3.
 */
static char *unquote(char *value) {
    size_t size = strlen(value);

    if (*find_mark(value, "") == '\0' || quoted_size(value, 0) != size) {
        return value;
    }
    value[size - 1] = '\0';
    return value + 1;
}

static bool is_free_text(const struct setting_key *key) {
    return key->check == NULL && key->choices == NULL &&
           (key->kind == SETTING_TEXT || key->kind == SETTING_OTHER ||
            strcmp(key->type, "path") == 0);
}

/* `words` are separated by spaces. Ignores case and quotes. */
static bool is_among(const char *value, const char *words) {
    const char *word = value + strspn(value, "\"'");
    const size_t size = strcspn(word, "\"'");

    for (; *words != '\0'; words += strspn(words, " ")) {
        if (strcspn(words, " ") == size &&
            strncasecmp(words, word, size) == 0) {
            return true;
        }
        words += strcspn(words, " ");
    }
    return false;
}

static bool take_value(struct settings_reader *reader, const char *name,
                       char *value) {
    const struct setting_key *key = setting_key_find(name);
    const struct source_type *type =
        settings_source_type(reader->settings, name);
    bool is_flag = type != NULL && !type->has_place;
    bool is_command = key != NULL && key->is_command;
    /* An argument that is not checked can be any text, such as a path. */
    bool is_text = type != NULL
                       ? !is_flag && type->check == NULL
                       : is_command || (key != NULL && is_free_text(key));
    const char *comment = cut_comment(value, is_command);

    value = trim(value);
    value = is_command ? value : unquote(value);
    if (is_text && *comment != '\0' && !is_blank(*comment)) {
        warn(reader, "the value is cut short by the comment",
             is_command ? "***" : comment,
             "if the semicolon belongs to the value, put the whole value in "
             "quotes");
    }
    if (is_text &&
        (strstr(value, " #") != NULL || strstr(value, "\t#") != NULL)) {
        warn(reader, "# is part of the value", is_command ? "***" : value,
             "a comment after a value starts with a semicolon");
    }
    if (is_flag && is_among(value, "no false off 0")) {
        reader->idle_line = 0; /* the section is disabled, not incomplete */
        return true;
    }
    if (is_flag && *value != '\0' && !is_among(value, "yes true on 1")) {
        return setting_refuse(reader->reason, "invalid value", value,
                              "expected yes or no");
    }
    return put_key(reader, name, value);
}

/* ---- lines -------------------------------------------------------------- */

static bool starts_with_key(const char *text) {
    text += strspn(text, "abcdefghijklmnopqrstuvwxyz-_");
    text += strspn(text, " \t");
    return *text == '=' || *text == ':';
}

static bool take_line(struct settings_reader *reader, char *line) {
    bool has_mark = reader->line == 1 && strncmp(line, "\xef\xbb\xbf", 3) == 0;
    char *text = trim(line + (has_mark ? 3 : 0));
    char *end;

    if (*text == '[') {
        return take_section(reader, text, text != line);
    }
    if (strchr(";#", *text) != NULL) { /* also an empty line */
        return true;
    }
    if (text != line && reader->repeated != NULL && !starts_with_key(text)) {
        return take_value(reader, reader->repeated, text);
    }
    end = find_mark(text, "=:");
    if (*end != '=' && *end != ':') {
        return fail(reader, "syntax error: expected [SECTION] or KEY = VALUE");
    }
    *end = '\0';
    return take_value(reader, trim(text), end + 1);
}

static bool read_line(struct settings_reader *reader, FILE *file, char *line) {
    size_t size = 0;
    int letter;

    reader->line++;
    while ((letter = getc(file)) != EOF && letter != '\n') {
        if (letter == '\0') {
            return fail(reader, "contains a zero byte; save the file as UTF-8");
        }
        if (size == LINE_SIZE_MAX) {
            return fail(reader, "the line is longer than 1 MiB");
        }
        line[size++] = (char)letter;
    }
    line[size] = '\0';
    return !ferror(file) || fail(reader, strerror(errno));
}

/* Messages show the end of a long name. */
static const char *shorten(const char *name) {
    size_t size = strlen(name);

    return size > NAME_SHOWN_MAX ? name + size - NAME_SHOWN_MAX : name;
}

bool settings_take(struct settings *settings, FILE *file, const char *name,
                   char reason[REASON_SIZE]) {
    struct settings_reader reader = {.settings = settings,
                                     .name = shorten(name)};
    char *line = calloc(1, LINE_SIZE_MAX + 1);
    bool is_right = line != NULL || fail(&reader, "out of memory");

    while (is_right && !feof(file)) {
        is_right = read_line(&reader, file, line) && take_line(&reader, line);
    }
    is_right = is_right && end_section(&reader);
    settings->origin = (struct setting_origin){.line = 0};
    if (!is_right) {
        (void)snprintf(reason, REASON_SIZE, "%.400s:%u: %.600s", reader.name,
                       reader.line, reader.reason);
    }
    free(reader.section);
    free(line);
    return is_right;
}

bool settings_read(struct settings *settings, const char *path,
                   char reason[REASON_SIZE]) {
    FILE *file = fopen(path, "re");
    bool is_right;

    if (file == NULL) {
        (void)snprintf(reason, REASON_SIZE, "%.400s: %s", shorten(path),
                       strerror(errno));
        return false;
    }
    is_right = settings_take(settings, file, path, reason);
    (void)fclose(file);
    return is_right;
}

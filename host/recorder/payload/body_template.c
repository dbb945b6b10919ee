/*
 * body_template.c: checks and fills the template of a webhook's body.
 *
 * Module: recorder/payload. Spec: spec/notification-targets.md 3.1. Values are
 * copied from the standard body with their escapes, and never scanned again.
 */
#include "body_template.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "remote_kinds.h"
#include "utf8.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define CHAT_FILTER     "|chat"
#define NESTING_MAX     64

/* Some of them are missing from the standard body unless they have a value. */
static const char *const placeholder_keys[] = {"notification_id",
                                               "alert_id",
                                               "time",
                                               "kind",
                                               "is_end",
                                               "repeat",
                                               "stream",
                                               "series",
                                               "title",
                                               "message",
                                               "body",
                                               "text",
                                               "content",
                                               "site",
                                               "rule",
                                               "rule_priority",
                                               "link",
                                               "alerts",
                                               NULL};

struct placeholder {
    const char *key; /* NULL: unknown */
    size_t size;     /* with its braces */
    bool is_for_chat;
};

static bool starts_placeholder(const char *at,
                               const struct qres_json_quoting *quoting) {
    return at[0] == '{' && at[1] == '{' && !quoting->is_escaped;
}

static struct placeholder parse_placeholder(const char *start) {
    const char *name = start + 2 + strspn(start + 2, " ");
    size_t size = strspn(name, REMOTE_WORD_BYTES);
    const char *at = name + size;
    bool is_for_chat = strncmp(at, CHAT_FILTER, strlen(CHAT_FILTER)) == 0;

    at += is_for_chat ? strlen(CHAT_FILTER) : 0;
    at += strspn(at, " ");
    for (const char *const *key = placeholder_keys; *key != NULL; key++) {
        if (strlen(*key) == size && strncmp(*key, name, size) == 0 &&
            strncmp(at, "}}", 2) == 0) {
            return (struct placeholder){*key, (size_t)(at + 2 - start),
                                        is_for_chat};
        }
    }
    return (struct placeholder){0};
}

/* ---- filling ------------------------------------------------------------ */

static void write_template_value(const struct placeholder *placeholder,
                                 const char *standard, bool is_in_string,
                                 FILE *out) {
    const char *text = json_member(standard, placeholder->key);
    struct json_scanner scanner = {qres_cell_of(text != NULL ? text : "null"),
                                   .at = 0};
    struct json_token value = json_token_value(&scanner);
    const char *at = (const char *)value.span.text;
    const char *end = at + value.span.size;
    bool is_string = value.kind == JSON_TOKEN_STRING;

    if (is_in_string && is_string) {
        at++;
        end--;
    } else if (is_in_string && *at == 'n') {
        return;
    }
    for (; at < end; at++) {
        const char *safe =
            placeholder->is_for_chat ? chat_replace_markup(at) : NULL;

        if (is_in_string && !is_string && (*at == '"' || *at == '\\')) {
            (void)fputc('\\', out);
        }
        (void)(safe != NULL ? fputs(safe, out) : fputc(*at, out));
    }
}

void body_template_write(const char *text, const char *standard, FILE *out) {
    struct qres_json_quoting quoting = {0};

    while (*text != '\0') {
        if (starts_placeholder(text, &quoting)) {
            struct placeholder placeholder = parse_placeholder(text);

            QRES_ASSERT(placeholder.key != NULL);
            write_template_value(&placeholder, standard, quoting.in_string,
                                 out);
            text += placeholder.size;
        } else {
            (void)qres_json_is_quoted(&quoting, (uint8_t)*text);
            (void)fputc(*text++, out);
        }
    }
}

/* ---- checking ----------------------------------------------------------- */

/* The shared tokeniser accepts what devices send, which a service may not. */
struct template_checker {
    const char *at;
    const char *expected; /* at `at`; NULL: a known placeholder */
};

static bool take_symbol(struct template_checker *checker, char symbol) {
    checker->at += strspn(checker->at, " \t\r\n");
    if (*checker->at != symbol) {
        return false;
    }
    checker->at++;
    return true;
}

static bool skip_placeholder(struct template_checker *checker) {
    size_t size = parse_placeholder(checker->at).size;

    checker->at += size;
    checker->expected = NULL;
    return size != 0;
}

/* The size of a character or an escape in a string, or 0 if it is invalid. */
static size_t measure_character(const char *at) {
    if (*at != '\\') {
        return (uint8_t)*at < ' '
                   ? 0
                   : utf8_sequence_size((const uint8_t *)at, strnlen(at, 4));
    }
    if (at[1] == 'u') {
        return strspn(at + 2, "0123456789abcdefABCDEF") >= 4 ? 6 : 0;
    }
    return at[1] != '\0' && strchr("\"\\/bfnrt", at[1]) != NULL ? 2 : 0;
}

/* Starts after the opening quote. */
static bool skip_template_string(struct template_checker *checker) {
    while (*checker->at != '"') {
        size_t size = measure_character(checker->at);

        checker->expected = "UTF-8 text, a valid escape or a closing quote";
        if (strncmp(checker->at, "{{", 2) != 0) {
            checker->at += size;
        } else if (!skip_placeholder(checker)) {
            return false;
        }
        if (size == 0) {
            return false;
        }
    }
    checker->at++;
    return true;
}

static bool skip_template_key(struct template_checker *checker) {
    checker->expected = "a key in double quotes";
    if (!take_symbol(checker, '"') || !skip_template_string(checker)) {
        return false;
    }
    checker->expected = "a colon";
    return take_symbol(checker, ':');
}

static bool skip_template_scalar(struct template_checker *checker) {
    const char *at = checker->at;
    size_t size = strspn(at, REMOTE_WORD_BYTES "+.");

    if (take_symbol(checker, '"')) {
        return skip_template_string(checker);
    }
    if (strncmp(at, "{{", 2) == 0) {
        return skip_placeholder(checker);
    }
    checker->expected = "a value";
    if (!(size == 4 &&
          (strncmp(at, "true", 4) == 0 || strncmp(at, "null", 4) == 0)) &&
        !(size == 5 && strncmp(at, "false", 5) == 0) &&
        !json_is_number((const uint8_t *)at, size)) {
        return false;
    }
    checker->at += size;
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): NESTING_MAX bounds it */
static bool skip_template_value(struct template_checker *checker,
                                unsigned depth) {
    const char *at = checker->at + strspn(checker->at, " \t\r\n");
    bool is_object = at[0] == '{' && at[1] != '{';
    char closer = is_object ? '}' : ']';

    checker->at = at;
    if (!is_object && *at != '[') {
        return skip_template_scalar(checker);
    }
    if (depth == NESTING_MAX) {
        checker->expected = "at most 64 levels";
        return false;
    }
    checker->at++;
    if (take_symbol(checker, closer)) {
        return true;
    }
    do {
        if ((is_object && !skip_template_key(checker)) ||
            !skip_template_value(checker, depth + 1)) {
            return false;
        }
    } while (take_symbol(checker, ','));
    checker->expected = is_object ? "a comma or }" : "a comma or ]";
    return take_symbol(checker, closer);
}

/* A template can contain a token, so an error quotes only a placeholder. */
int body_template_check(const char *text, struct fault *fault) {
    struct template_checker checker = {text, NULL};
    unsigned line = 1;
    size_t size;

    if (skip_template_value(&checker, 0)) {
        checker.at += strspn(checker.at, " \t\r\n");
        checker.expected = "the end of the file";
        if (*checker.at == '\0') {
            return QRES_OK;
        }
    }
    for (; text < checker.at; text++) {
        line += *text == '\n';
    }
    if (checker.expected != NULL) {
        return fault_set(fault, QRES_E_DATA,
                         "line %u: invalid JSON; expected %s", line,
                         checker.expected);
    }
    size = 2 + strspn(text + 2, REMOTE_WORD_BYTES " |.");
    size += strncmp(text + size, "}}", 2) == 0 ? 2 : 0;
    return fault_set(fault, QRES_E_DATA,
                     "line %u: unknown placeholder %.*s; expected a key of the "
                     "standard body, as in {{text}} or {{title|chat}}",
                     line, size < 40 ? (int)size : 40, text);
}

static int read_template(const char *path, char text[BODY_TEMPLATE_MAX + 2],
                         struct fault *fault) {
    FILE *file = fopen(path, "re");
    size_t size =
        file != NULL ? fread(text, 1, BODY_TEMPLATE_MAX + 1, file) : 0;
    int error = file == NULL || ferror(file) ? errno : 0;

    if (file != NULL) {
        (void)fclose(file);
    }
    text[size] = '\0';
    if (error != 0) {
        return fault_set(fault, QRES_E_IO,
                         "%s; check the path and its permissions",
                         strerror(error));
    }
    if (size > BODY_TEMPLATE_MAX || strlen(text) != size) {
        return fault_set(fault, QRES_E_DATA,
                         "expected at most %d bytes of UTF-8 text",
                         BODY_TEMPLATE_MAX);
    }
    return QRES_OK;
}

int body_template_load(const char *path, char **text, struct fault *fault) {
    char content[BODY_TEMPLATE_MAX + 2];
    const char *start = content;

    *text = NULL;
    RETURN_IF_ERROR(read_template(path, content, fault));
    if (strncmp(start, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0) {
        start += strlen(BYTE_ORDER_MARK);
    }
    RETURN_IF_ERROR(body_template_check(start, fault));
    *text = strdup(start);
    return *text != NULL ? QRES_OK : fault_memory(fault);
}

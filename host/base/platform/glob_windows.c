/*
 * glob_windows.c: platform_glob.
 *
 * Module: base/platform. FindFirstFileW's own patterns also match the short
 * names of files, so that *.csv would select a.csv2.
 */
#include "windows_private.h"

struct pattern_search {
    char path[PATH_SIZE];
    int (*add)(void *context, const char *path);
    void *context;
};

/* Returns the pattern after its first element if that matches; or NULL. */
static const wchar_t *match_character(const wchar_t *pattern, wchar_t c) {
    bool is_negated =
        *pattern == '[' && (pattern[1] == '!' || pattern[1] == '^');
    const wchar_t *at = pattern + 1 + is_negated;
    const wchar_t *end =
        *pattern == '[' && *at != 0 ? wcschr(at + 1, ']') : NULL;
    bool is_member = false;

    if (end == NULL) {
        return *pattern == '?' || *pattern == c ? pattern + 1 : NULL;
    }
    for (; at != end; at++) {
        wchar_t first = *at;

        at += at[1] == '-' && at + 2 != end ? 2 : 0;
        is_member |= c >= first && c <= *at;
    }
    return is_member != is_negated ? end + 1 : NULL;
}

/* After a mismatch, the latest star takes one more character. */
static bool match_name(const wchar_t *pattern, const wchar_t *name) {
    const wchar_t *after_star = NULL;
    const wchar_t *resumed = NULL;

    while (*name != 0) {
        if (*pattern == '*') {
            after_star = ++pattern;
            resumed = name;
        } else if ((pattern = match_character(pattern, *name++)) == NULL) {
            if (after_star == NULL) {
                return false;
            }
            pattern = after_star;
            name = ++resumed;
        }
    }
    return pattern[wcsspn(pattern, L"*")] == 0;
}

/* Like the shell, wildcards skip hidden entries such as $RECYCLE.BIN. */
static bool match_entry(const char *pattern, size_t size,
                        WIN32_FIND_DATAW *entry) {
    wchar_t *name = windows_to_upper(entry->cFileName);
    wchar_t wide[PATH_SIZE];

    if (pattern[0] != '.' && (name[0] == '.' || (entry->dwFileAttributes &
                                                 FILE_ATTRIBUTE_HIDDEN) != 0)) {
        return false;
    }
    wide[MultiByteToWideChar(CP_UTF8, 0, pattern, (int)size, wide,
                             PATH_SIZE - 1)] = 0;
    return name[wcsspn(name, L".")] != 0 &&
           match_name(windows_to_upper(wide), name);
}

static int expand(struct pattern_search *search, size_t used,
                  const char *literal, size_t size, const char *pattern);

/* Continues with each entry that matches the pattern's first component. */
static int expand_entries(struct pattern_search *search, size_t used,
                          const char *pattern) {
    struct platform_listing *listing =
        platform_listing_open(used != 0 ? search->path : ".");
    size_t size = strcspn(pattern, "/\\");
    int error = 0;

    if (listing == NULL) {
        return errno == ENOENT || errno == ENOTDIR ? 0 : errno;
    }
    while (error == 0) {
        const char *name = platform_listing_next(listing);

        if (name == NULL) {
            error = errno;
            break;
        }
        if ((pattern[size] == '\0' || (listing->entry.dwFileAttributes &
                                       FILE_ATTRIBUTE_DIRECTORY) != 0) &&
            match_entry(pattern, size, &listing->entry)) {
            error = expand(search, used, name, strlen(name), pattern + size);
        }
    }
    platform_listing_close(listing);
    return error;
}

/*
 * Appends `literal` to `used` bytes of the path and matches `pattern` from
 * there. Returns 0 or an errno value.
 */
static int expand(struct pattern_search *search, size_t used,
                  const char *literal, size_t size, const char *pattern) {
    size_t plain = strcspn(pattern, "*?[");
    bool is_last = pattern[plain] == '\0';

    while (!is_last && plain != 0 &&
           !platform_is_separator(pattern[plain - 1])) {
        plain--;
    }
    if (used + size + plain >= sizeof search->path) {
        return ENAMETOOLONG;
    }
    memcpy(search->path + used, literal, size);
    memcpy(search->path + used + size, pattern, plain);
    used += size + plain;
    search->path[used] = '\0';
    if (!is_last) {
        return expand_entries(search, used, pattern + plain);
    }
    if (used == 0 || (plain != 0 && !platform_exists(search->path))) {
        return 0;
    }
    return search->add(search->context, search->path) == 0 ? 0 : ENOMEM;
}

int platform_glob(const char *directory, const char *pattern,
                  int (*add)(void *context, const char *path), void *context) {
    struct pattern_search search = {.add = add, .context = context};
    size_t size = strlen(directory);
    size_t root = size == 0 ? platform_root_size(pattern) : 0;
    bool has_end = size == 0 || strchr("/\\:", directory[size - 1]) != NULL;
    int error;

    size = (size_t)snprintf(search.path, sizeof search.path, "%s%s", directory,
                            has_end ? "" : "/");
    error = expand(&search, size, pattern, root, pattern + root);
    errno = error == ENOMEM || error == ENAMETOOLONG ? error : EIO;
    return error == 0 ? 0 : -1;
}

/*
 * runtime_windows.c: the threads, process and character sets of
 * base_platform.h.
 *
 * Module: base/platform.
 */
#include "windows_private.h"

#include <float.h>
#include <limits.h>
#include <locale.h>
#include <process.h>

#define STACK_SIZE (8u << 20) /* as on Linux, whatever program loads us */

/* ---- threads ------------------------------------------------------------ */

struct native_thread {
    HANDLE handle;
    void *(*run)(void *context);
    void *context;
};

_Static_assert(sizeof(struct native_thread) <= sizeof(struct platform_thread),
               "enlarge the storage in platform.h");

static unsigned __stdcall run_thread(void *argument) {
    const struct native_thread *thread = argument;

    _fpreset(); /* MinGW's libm requires the x87 precision of the main thread */
    (void)thread->run(thread->context);
    return 0;
}

bool platform_thread_start(struct platform_thread *thread,
                           void *(*run)(void *context), void *context) {
    struct native_thread *native = (void *)thread;

    native->run = run;
    native->context = context;
    native->handle =
        (HANDLE)_beginthreadex(NULL, STACK_SIZE, run_thread, native,
                               STACK_SIZE_PARAM_IS_A_RESERVATION, NULL);
    return native->handle != NULL;
}

void platform_thread_join(struct platform_thread *thread) {
    const struct native_thread *native = (void *)thread;

    (void)WaitForSingleObject(native->handle, INFINITE);
    (void)CloseHandle(native->handle);
}

uint32_t platform_processor_count(void) {
    SYSTEM_INFO system;

    GetSystemInfo(&system);
    return system.dwNumberOfProcessors;
}

void platform_mutex_init(struct platform_mutex *mutex) {
    InitializeSRWLock((void *)mutex);
}

void platform_mutex_destroy(struct platform_mutex *mutex) {
    (void)mutex;
}

void platform_mutex_lock(struct platform_mutex *mutex) {
    AcquireSRWLockExclusive((void *)mutex);
}

void platform_mutex_unlock(struct platform_mutex *mutex) {
    ReleaseSRWLockExclusive((void *)mutex);
}

struct platform_mutex *platform_static_mutex(void) {
    static SRWLOCK mutex = SRWLOCK_INIT;

    return (void *)&mutex;
}

void platform_condition_init(struct platform_condition *condition) {
    InitializeConditionVariable((void *)condition);
}

void platform_condition_destroy(struct platform_condition *condition) {
    (void)condition;
}

void platform_condition_wait(struct platform_condition *condition,
                             struct platform_mutex *mutex) {
    (void)SleepConditionVariableSRW((void *)condition, (void *)mutex, INFINITE,
                                    0);
}

void platform_condition_signal(struct platform_condition *condition) {
    WakeConditionVariable((void *)condition);
}

void platform_condition_broadcast(struct platform_condition *condition) {
    WakeAllConditionVariable((void *)condition);
}

/* ---- the process -------------------------------------------------------- */

uint64_t platform_monotonic_us(void) {
    LARGE_INTEGER ticks;
    LARGE_INTEGER rate;

    (void)QueryPerformanceCounter(&ticks);
    (void)QueryPerformanceFrequency(&rate);
    return (uint64_t)(ticks.QuadPart / rate.QuadPart * 1000000 +
                      ticks.QuadPart % rate.QuadPart * 1000000 / rate.QuadPart);
}

uint64_t platform_thread_cpu_us(void) {
    FILETIME times[4] = {0}; /* creation, exit, kernel and user */
    uint64_t ticks[4];

    (void)GetThreadTimes(GetCurrentThread(), &times[0], &times[1], &times[2],
                         &times[3]);
    memcpy(ticks, times, sizeof ticks);
    return (ticks[2] + ticks[3]) / 10;
}

/* The runtime covers 1970 to 3000, and the calendar repeats every 400 years. */
void platform_sleep_ms(uint32_t duration_ms) {
    Sleep(duration_ms);
}

bool platform_split_time(int64_t seconds, struct tm *date) {
    const int64_t cycle_s = INT64_C(146097) * 86400;
    __time64_t shifted = seconds % cycle_s + cycle_s;
    int64_t year;

    if (_gmtime64_s(date, &shifted) != 0) {
        return false;
    }
    year = date->tm_year + (seconds / cycle_s - 1) * 400;
    date->tm_year = (int)year;
    return year >= INT_MIN && year <= INT_MAX;
}

/* rand_s calls the system's generator and needs no further library. */
int platform_random(void *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        unsigned value;

        if (rand_s(&value) != 0) {
            return -1;
        }
        ((uint8_t *)out)[i] = (uint8_t)value;
    }
    return 0;
}

uint32_t platform_process_id(void) {
    return GetCurrentProcessId();
}

char *windows_to_utf8(const wchar_t *text) {
    size_t size = 3 * wcslen(text) + 1;
    char *out = malloc(size);

    if (out != NULL) {
        (void)WideCharToMultiByte(CP_UTF8, 0, text, -1, out, (int)size, NULL,
                                  NULL);
    }
    return out;
}

/* Keeps one copy of each distinct value until the process ends. */
static const char *intern_value(char *text) {
    static struct kept_value {
        struct kept_value *next;
        char text[];
    } * values;
    static SRWLOCK lock;
    struct kept_value **at = &values;
    const char *kept;

    AcquireSRWLockExclusive(&lock);
    while (*at != NULL && strcmp((*at)->text, text) != 0) {
        at = &(*at)->next;
    }
    if (*at == NULL &&
        (*at = calloc(1, sizeof **at + strlen(text) + 1)) != NULL) {
        memcpy((*at)->text, text, strlen(text));
    }
    kept = *at != NULL ? (*at)->text : NULL;
    ReleaseSRWLockExclusive(&lock);
    free(text);
    return kept;
}

/* The runtime's copy of the environment misses changes by other runtimes. */
const char *platform_getenv(const char *name) {
    wchar_t key[128] = L"";
    wchar_t value[PATH_SIZE] = L"";
    char *text;

    (void)MultiByteToWideChar(CP_UTF8, 0, name, -1, key, ARRAYSIZE(key) - 1);
    SetLastError(0);
    if (GetEnvironmentVariableW(key, value, PATH_SIZE) >= PATH_SIZE ||
        GetLastError() == ERROR_ENVVAR_NOT_FOUND) {
        return strcmp(name, "HOME") == 0 ? platform_getenv("USERPROFILE")
                                         : NULL;
    }
    text = windows_to_utf8(value);
    return text != NULL ? intern_value(text) : NULL;
}

/* ---- locales and character sets ----------------------------------------- */

/*
 * msvcrt.dll, unlike the Universal CRT, has one locale for all threads, which
 * a library must not change. Python and MSVC programs do not share it.
 */
void platform_locale_enter(struct platform_locale *saved) {
    saved->before = NULL;
#if defined(_UCRT)
    const wchar_t *current;

    saved->mode = _configthreadlocale(_ENABLE_PER_THREAD_LOCALE);
    current = _wsetlocale(LC_ALL, NULL);
    if (current != NULL && wcscmp(current, L"C") != 0 &&
        (saved->before = _wcsdup(current)) != NULL) {
        (void)_wsetlocale(LC_ALL, L"C");
    }
#endif
}

void platform_locale_leave(const struct platform_locale *saved) {
    if (saved->before != NULL) {
        (void)_wsetlocale(LC_ALL, saved->before);
        free(saved->before);
    }
#if defined(_UCRT)
    (void)_configthreadlocale(saved->mode);
#endif
}

struct platform_converter {
    UINT from;
    UINT to;
};

enum { ISO_8859_PAGES = 28590 }; /* plus the number of the part */

/* Returns 0 for an unknown name, which is in upper case. */
static UINT find_code_page(const char *name) {
    /* A name that ends in # is followed by a number, which is added. */
    static const struct {
        const char *name;
        UINT page;
    } pages[] = {{"CP#", 0},           {"WINDOWS#", 0},
                 {"IBM#", 0},          {"ISO8859#", ISO_8859_PAGES},
                 {"LATIN2", 28592},    {"LATIN5", 28599},
                 {"LATIN9", 28605},    {"GBK", 936},
                 {"GB2312", 936},      {"EUCCN", 936},
                 {"GB18030", 54936},   {"BIG5", 950},
                 {"EUCKR", 949},       {"UHC", 949},
                 {"EUCJP", 20932},     {"KOI8R", 20866},
                 {"KOI8U", 21866},     {"TIS620", 874},
                 {"MACINTOSH", 10000}, {"UTF7", CP_UTF7}};
    char bare[32] = "";

    for (size_t used = 0; *name != '\0' && used + 1 < sizeof bare; name++) {
        if (*name != '-') {
            bare[used++] = *name;
        }
    }
    for (size_t i = 0; i < ARRAYSIZE(pages); i++) {
        size_t size = strcspn(pages[i].name, "#");
        char *end = bare + size;
        UINT number = pages[i].name[size] == '#' ? strtoul(end, &end, 10) : 0;

        if (strncmp(bare, pages[i].name, size) == 0 && *end == '\0') {
            return pages[i].page + number;
        }
    }
    return 0;
}

struct platform_converter *platform_converter_open(const char *name,
                                                   bool to_utf8) {
    UINT page = find_code_page(name);
    struct platform_converter *converter =
        page > CP_THREAD_ACP && IsValidCodePage(page)
            ? malloc(sizeof *converter)
            : NULL;

    if (converter != NULL) {
        converter->from = to_utf8 ? page : CP_UTF8;
        converter->to = to_utf8 ? CP_UTF8 : page;
    }
    return converter;
}

/*
 * Decodes one character into `wide`; returns its size in bytes, or 0.
 * Windows maps unassigned bytes to control or private codes; iconv does not.
 */
static int decode_character(UINT page, const void *text, size_t size,
                            wchar_t wide[2]) {
    for (int used = 1; used <= 4 && (size_t)used <= size; used++) {
        wide[0] = wide[1] = 0;
        if (MultiByteToWideChar(page, MB_ERR_INVALID_CHARS, text, used, wide,
                                2) != 0) {
            bool is_control = wide[0] >= 0x80 && wide[0] < 0xa0;
            bool is_private = wide[0] >= 0xe000 && wide[0] < 0xf8ff;

            return used == 1 &&
                           (is_private || (is_control && page < ISO_8859_PAGES))
                       ? 0
                       : used;
        }
    }
    return 0;
}

bool platform_convert(struct platform_converter *converter,
                      const uint8_t **text, size_t *size, char *out,
                      size_t *out_size) {
    const int character_max = 8;
    size_t limit = *out_size - (size_t)character_max;

    for (*out_size = 0; *out_size <= limit;) {
        char *to = out + *out_size;
        wchar_t wide[2];
        wchar_t back[2];
        int used = decode_character(converter->from, *text, *size, wide);
        int made = used == 0 ? 0
                             : WideCharToMultiByte(converter->to, 0, wide,
                                                   wide[1] != 0 ? 2 : 1, to,
                                                   character_max, NULL, NULL);

        /* Windows substitutes a similar character for a missing one. */
        if (decode_character(converter->to, to, (size_t)made, back) == 0 ||
            wmemcmp(wide, back, 2) != 0) {
            return false;
        }
        *text += used;
        *size -= (size_t)used;
        *out_size += (size_t)made;
    }
    return true;
}

void platform_converter_close(struct platform_converter *converter) {
    free(converter);
}

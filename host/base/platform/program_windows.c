/*
 * program_windows.c: base_platform.h for Windows.
 *
 * Module: base/platform.
 */
#include "windows_private.h"

#include <fcntl.h>
#include <io.h>

#include "base_platform.h"
#include "program_threads.h"

#define BROKEN_PIPE_STATUS 141 /* what POSIX shells report after SIGPIPE */
#define STREAM_BUFFER_SIZE 16384

/* The console outlives the program, so its settings must be restored. */
static struct {
    HANDLE screen; /* or NULL */
    DWORD mode;
    UINT page;
} console;

static SRWLOCK temporary_lock;
static void (*interrupt_clean_up)(void);
static _Atomic(HANDLE) stop_event;
static _Atomic unsigned interrupt_count;

/* ---- ending ------------------------------------------------------------- */

static void restore_console(void) {
    if (console.screen != NULL) {
        (void)SetConsoleOutputCP(console.page);
        (void)SetConsoleMode(console.screen, console.mode);
    }
}

static void on_normal_exit(void) {
    (void)fflush(NULL);
    restore_console();
}

static void terminate_program(UINT status) {
    AcquireSRWLockExclusive(&temporary_lock);
    if (interrupt_clean_up != NULL) {
        interrupt_clean_up();
    }
    restore_console();
    (void)TerminateProcess(GetCurrentProcess(), status);
}

static void on_broken_pipe(void) {
    terminate_program(BROKEN_PIPE_STATUS);
}

/* Runs on a thread of its own, while the program continues. */
static BOOL WINAPI on_interrupt(DWORD kind) {
    (void)kind;
    if (stop_event == NULL || ++interrupt_count > 2) {
        terminate_program(CONTROL_C_EXIT);
    }
    (void)SetEvent(stop_event);
    /*
     * The read may not have begun yet. Also, if the window is being closed,
     * returning would end the process before it has finished its file.
     */
    for (unsigned i = 0; i < 100; i++) {
        (void)CancelIoEx(windows_awaited_input, NULL);
        Sleep(50);
    }
    return TRUE;
}

void platform_hold_interrupts(void (*clean_up)(void)) {
    AcquireSRWLockExclusive(&temporary_lock);
    interrupt_clean_up = clean_up;
}

void platform_release_interrupts(void) {
    ReleaseSRWLockExclusive(&temporary_lock);
}

int platform_catch_interrupts(void) {
    stop_event = CreateEventW(NULL, TRUE, FALSE, NULL);
    return HandleToLong(stop_event);
}

bool platform_was_interrupted(void) {
    return interrupt_count != 0;
}

/* ---- starting ----------------------------------------------------------- */

/* The C runtime's parser. CommandLineToArgvW would load the shell's DLLs. */
__declspec(dllimport) int __wgetmainargs(int *argc, wchar_t ***argv,
                                         wchar_t ***environment,
                                         int expands_patterns, int *new_mode);

static bool convert_arguments(int *argc, const char ***argv) {
    wchar_t **wide = NULL;
    wchar_t **environment;
    int new_mode = 0;
    bool is_done;

    (void)__wgetmainargs(argc, &wide, &environment, 0, &new_mode);
    *argv = calloc((size_t)*argc + 1, sizeof **argv);
    is_done = wide != NULL && *argv != NULL;
    for (int i = 0; is_done && i < *argc; i++) {
        (*argv)[i] = windows_to_utf8(wide[i]);
        is_done = (*argv)[i] != NULL;
    }
    return is_done;
}

/* A handle of our own stays valid when stdout is closed. */
static void prepare_console(void) {
    int fd = platform_is_terminal(PLATFORM_STDOUT) ? PLATFORM_STDOUT
                                                   : PLATFORM_STDERR;

    if (platform_is_terminal(fd)) {
        console.screen = LongToHandle(platform_duplicate(fd));
        console.page = GetConsoleOutputCP();
        (void)GetConsoleMode(console.screen, &console.mode);
        (void)SetConsoleOutputCP(CP_UTF8);
        (void)SetConsoleMode(console.screen,
                             console.mode | ENABLE_PROCESSED_OUTPUT |
                                 ENABLE_VIRTUAL_TERMINAL_PROCESSING);
    }
}

void platform_program_start(int *argc, const char ***argv) {
    if (!convert_arguments(argc, argv)) {
        (void)fputs("out of memory\n", stderr);
        exit(EXIT_FAILURE);
    }
    (void)_setmode(_fileno(stdin), _O_BINARY);
    (void)_setmode(_fileno(stdout), _O_BINARY);
    (void)_setmode(_fileno(stderr), _O_BINARY);
    /* Otherwise printf writes the bytes of a character separately. */
    (void)setvbuf(stdout, NULL, _IOFBF, STREAM_BUFFER_SIZE);
    (void)setvbuf(stderr, NULL, _IOFBF, STREAM_BUFFER_SIZE);
    /* An empty card reader is an error, not a dialog. */
    (void)SetErrorMode(GetErrorMode() | SEM_FAILCRITICALERRORS);
    prepare_console();
    (void)atexit(on_normal_exit);
    (void)SetConsoleCtrlHandler(on_interrupt, TRUE);
    windows_on_broken_pipe = on_broken_pipe;
}

void platform_block_streams(void) {
}

bool platform_shell_expands_patterns(void) {
    return false;
}

double platform_benchmark_seconds(void) {
    LARGE_INTEGER count;
    LARGE_INTEGER frequency;

    (void)QueryPerformanceCounter(&count);
    (void)QueryPerformanceFrequency(&frequency);
    return (double)count.QuadPart / (double)frequency.QuadPart;
}

/* The C runtime reports a closed pipe as EINVAL. */
bool platform_flush_stdout(void) {
    bool is_written = fflush(stdout) == 0 && ferror(stdout) == 0;

    if (!is_written && windows_on_broken_pipe != NULL &&
        GetFileType(GetStdHandle(STD_OUTPUT_HANDLE)) == FILE_TYPE_PIPE) {
        on_broken_pipe();
    }
    return is_written;
}

void platform_discard_stdout(void) {
    (void)!freopen("NUL", "wb", stdout);
}

void platform_ignore_closed_pipes(void) {
    windows_on_broken_pipe = NULL;
}

/* Windows has no wcwidth. These are the large East Asian and emoji blocks. */
int platform_character_width(uint32_t code) {
    static const uint32_t wide[][2] = {
        {0x1100, 0x115f}, {0x2e80, 0xa4cf},   {0xac00, 0xd7a3},
        {0xf900, 0xfaff}, {0xfe30, 0xfe6f},   {0xff01, 0xff60},
        {0xffe0, 0xffe6}, {0x1f300, 0x1faff}, {0x20000, 0x3ffff}};
    const wchar_t unit = (wchar_t)code;
    WORD type = 0;

    /* Precomposed letters are also marked as non-spacing. */
    if (code >= 0x300 && code == unit &&
        GetStringTypeW(CT_CTYPE3, &unit, 1, &type) &&
        (type & (C3_NONSPACING | C3_ALPHA)) == C3_NONSPACING) {
        return 0;
    }
    for (size_t i = 0; i < ARRAYSIZE(wide); i++) {
        if (code >= wide[i][0] && code <= wide[i][1]) {
            return 2;
        }
    }
    return 1;
}

/* ---- resource limits ---------------------------------------------------- */

struct platform_limits platform_program_limits(void) {
    struct platform_limits limits = {platform_processor_count(), UINT64_MAX,
                                     UINT64_MAX};
    MEMORYSTATUSEX memory = {.dwLength = sizeof memory};
    DWORD_PTR allowed;
    DWORD_PTR all;

    if (GetProcessAffinityMask(GetCurrentProcess(), &allowed, &all) &&
        allowed != 0) {
        for (limits.processors = 0; allowed != 0; allowed &= allowed - 1) {
            limits.processors++;
        }
    }
    if (GlobalMemoryStatusEx(&memory)) {
        limits.memory = memory.ullTotalPhys < memory.ullTotalVirtual
                            ? memory.ullTotalPhys
                            : memory.ullTotalVirtual;
    }
    return limits;
}

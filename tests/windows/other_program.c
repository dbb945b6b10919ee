/*
 * other_program.c: the Windows programs that qres.exe meets in the tests.
 *
 *   other_program hold FILE SHARE  keeps FILE open with this sharing mode until
 *                                  standard input ends
 *   other_program console COMMAND  runs a command line in a new console, and
 *                                  prints its code page and its screen in UTF-8
 */
#include <stdio.h>
#include <stdlib.h>
#include <wchar.h>
#include <windows.h>

#define LEGACY_CODE_PAGE 437
#define COLUMNS_MAX      512

static void require(BOOL is_done, const char *step) {
    if (!is_done) {
        (void)printf("cannot %s: error %lu\n", step, GetLastError());
        exit(100);
    }
}

static HANDLE open_existing(const wchar_t *path, DWORD access, DWORD share) {
    SECURITY_ATTRIBUTES inherited = {sizeof inherited, NULL, TRUE};
    HANDLE file =
        CreateFileW(path, access, share, &inherited, OPEN_EXISTING, 0, NULL);

    require(file != INVALID_HANDLE_VALUE, "open the file");
    return file;
}

static int hold_file(const wchar_t *path, DWORD share) {
    (void)open_existing(path, GENERIC_READ, share);
    (void)puts("open");
    (void)fflush(stdout);
    return getchar() != EOF;
}

static int run_process(wchar_t *command, DWORD flags, HANDLE output) {
    STARTUPINFOW startup = {.cb = sizeof startup,
                            .dwFlags = STARTF_USESTDHANDLES,
                            .hStdInput = GetStdHandle(STD_INPUT_HANDLE),
                            .hStdOutput = output,
                            .hStdError = output};
    PROCESS_INFORMATION process;
    DWORD status;

    require(CreateProcessW(NULL, command, NULL, NULL, TRUE, flags, NULL, NULL,
                           &startup, &process),
            "start the process");
    (void)WaitForSingleObject(process.hProcess, INFINITE);
    require(GetExitCodeProcess(process.hProcess, &status), "get the status");
    return (int)status;
}

static void print_screen(HANDLE screen) {
    CONSOLE_SCREEN_BUFFER_INFO info;

    require(GetConsoleScreenBufferInfo(screen, &info) &&
                info.dwSize.X <= COLUMNS_MAX,
            "measure the screen");
    for (COORD at = {0, 0}; at.Y <= info.dwCursorPosition.Y; at.Y++) {
        wchar_t cells[COLUMNS_MAX];
        char text[3 * COLUMNS_MAX];
        DWORD count;
        int size;

        require(ReadConsoleOutputCharacterW(screen, cells, (DWORD)info.dwSize.X,
                                            at, &count),
                "read the screen");
        size = WideCharToMultiByte(CP_UTF8, 0, cells, (int)count, text,
                                   sizeof text, NULL, NULL);
        (void)printf("%.*s\n", size, text);
    }
}

static int run_in_console(wchar_t *command) {
    HANDLE screen;
    int status;

    /* Only a new process can get a console without a window. */
    if (GetEnvironmentVariableW(L"HAS_CONSOLE", NULL, 0) == 0) {
        (void)SetEnvironmentVariableW(L"HAS_CONSOLE", L"1");
        return run_process(GetCommandLineW(), CREATE_NO_WINDOW,
                           GetStdHandle(STD_OUTPUT_HANDLE));
    }
    screen = open_existing(L"CONOUT$", GENERIC_READ | GENERIC_WRITE,
                           FILE_SHARE_READ | FILE_SHARE_WRITE);
    require(SetConsoleOutputCP(LEGACY_CODE_PAGE), "set the code page");
    status = run_process(command, 0, screen);
    (void)printf("code page %u\n", GetConsoleOutputCP());
    print_screen(screen);
    return status;
}

int wmain(int count, wchar_t **words);
int wmain(int count, wchar_t **words) {
    if (count == 4 && wcscmp(words[1], L"hold") == 0) {
        return hold_file(words[2], wcstoul(words[3], NULL, 10));
    }
    require(count == 3 && wcscmp(words[1], L"console") == 0,
            "parse the arguments");
    return run_in_console(words[2]);
}

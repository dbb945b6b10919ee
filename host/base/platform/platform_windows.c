/*
 * platform_windows.c: the paths, files and directories of base_platform.h.
 *
 * Module: base/platform. A descriptor is a kernel handle, which has 32
 * significant bits and is never 0, 1 or 2. This avoids the C runtime's text
 * mode and its limit on open files.
 */
#include "windows_private.h"

#include <ctype.h>

#define NAME_SIZE_MAX     255
#define SHORT_PATH_MAX    200 /* MAX_PATH, less room for a temporary name */
#define TRANSFER_SIZE_MAX ((DWORD)16 << 20)
#define BUSY_DELAY_MAX_MS 512 /* doubled from 1: a second in total */

#define SHARE_ALL (FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE)

/* File times count units of 100 ns since 1601. */
#define TICKS_PER_SECOND 10000000
#define UNIX_EPOCH_S     INT64_C(11644473600)

/* FileDispositionInfoEx and FileRenameInfoEx, which older headers lack. */
#define POSIX_DELETE_CLASS ((FILE_INFO_BY_HANDLE_CLASS)21)
#define POSIX_RENAME_CLASS ((FILE_INFO_BY_HANDLE_CLASS)22)
#define POSIX_FLAGS        3 /* delete or replace, with POSIX semantics */

/* Has room for a prefix and a temporary name. */
typedef wchar_t wide_path[PATH_SIZE + 32];

void (*windows_on_broken_pipe)(void);
_Atomic(HANDLE) windows_awaited_input;

/* ---- errors ------------------------------------------------------------- */

const char *platform_error_text(int error) {
    return error == EBUSY ? "the file is in use by another program; close it "
                            "there and try again"
           : error == EILSEQ
               ? "invalid file name; Windows does not allow < > : \" | ? *"
           : error == ENAMETOOLONG ? "File name too long"
           : error == ELOOP        ? "Too many levels of symbolic links"
           : error == ENOTSUP      ? "Operation not supported"
                                   : strerror(error);
}

static int fail_with(int error) {
    errno = error;
    return -1;
}

/* Returns 0, or -1 with the last system error in errno. */
static int check(BOOL is_done) {
    static const struct {
        int error;
        WORD codes[8];
    } errors[] = {
        {ENOENT,
         {ERROR_FILE_NOT_FOUND, ERROR_PATH_NOT_FOUND, ERROR_INVALID_NAME,
          ERROR_BAD_PATHNAME, ERROR_INVALID_DRIVE, ERROR_BAD_NETPATH,
          ERROR_BAD_NET_NAME, ERROR_DELETE_PENDING}},
        {EACCES,
         {ERROR_ACCESS_DENIED, ERROR_NETWORK_ACCESS_DENIED, ERROR_LOGON_FAILURE,
          ERROR_CANT_ACCESS_FILE}},
        {EBUSY,
         {ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION, ERROR_USER_MAPPED_FILE,
          ERROR_PIPE_BUSY}},
        {EEXIST, {ERROR_FILE_EXISTS, ERROR_ALREADY_EXISTS}},
        {ENOSPC, {ERROR_DISK_FULL, ERROR_HANDLE_DISK_FULL}},
        {ENOMEM, {ERROR_NOT_ENOUGH_MEMORY, ERROR_OUTOFMEMORY}},
        {EPIPE, {ERROR_BROKEN_PIPE, ERROR_NO_DATA, ERROR_PIPE_NOT_CONNECTED}},
        {EINVAL,
         {ERROR_INVALID_PARAMETER, ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED,
          ERROR_CALL_NOT_IMPLEMENTED, ERROR_NEGATIVE_SEEK}},
        {EBADF, {ERROR_INVALID_HANDLE}},
        {EFBIG, {ERROR_FILE_TOO_LARGE}},
        {EINTR, {ERROR_OPERATION_ABORTED}},
        {ELOOP, {ERROR_CANT_RESOLVE_FILENAME}},
        {EMFILE, {ERROR_TOO_MANY_OPEN_FILES}},
        {ENAMETOOLONG, {ERROR_FILENAME_EXCED_RANGE}},
        {ENODEV, {ERROR_NOT_READY}},
        {ENOTDIR, {ERROR_DIRECTORY}},
        {ENOTEMPTY, {ERROR_DIR_NOT_EMPTY}},
        {EROFS, {ERROR_WRITE_PROTECT}},
        {EXDEV, {ERROR_NOT_SAME_DEVICE}}};
    DWORD code = is_done ? 0 : GetLastError();

    for (size_t i = 0; code != 0 && i < ARRAYSIZE(errors); i++) {
        for (size_t k = 0; k < ARRAYSIZE(errors[i].codes); k++) {
            if (errors[i].codes[k] == code) {
                return fail_with(errors[i].error);
            }
        }
    }
    return is_done ? 0 : fail_with(EIO);
}

/* Virus scanners and indexers hold new files open for a moment. */
static bool wait_if_busy(DWORD *delay_ms) {
    if (errno != EBUSY || *delay_ms > BUSY_DELAY_MAX_MS) {
        return false;
    }
    Sleep(*delay_ms);
    *delay_ms *= 2;
    return true;
}

/* ---- paths -------------------------------------------------------------- */

bool platform_is_separator(char c) {
    return c == '/' || c == '\\';
}

/* "\\?\C:\" has the form of a share; "\\?\UNC\" precedes one. */
size_t platform_root_size(const char *path) {
    unsigned names = 2;
    size_t size = 2;

    if (isalpha((unsigned char)path[0]) && path[1] == ':') {
        return platform_is_separator(path[2]) ? 3 : 2;
    }
    if (!platform_is_separator(path[0]) || !platform_is_separator(path[1])) {
        return platform_is_separator(path[0]);
    }
    if (path[2] == '?' && path[3] != '\0' &&
        _strnicmp(path + 4, "UNC", 3) == 0) {
        names = 4;
    }
    for (; names != 0 && path[size] != '\0'; size++) {
        names -= platform_is_separator(path[size]);
    }
    return size;
}

const char *platform_base_name(const char *path) {
    const char *name = path + platform_root_size(path);

    for (const char *at = name; *at != '\0'; at++) {
        name = platform_is_separator(*at) ? at + 1 : name;
    }
    return name;
}

char *platform_use_slashes(char *path) {
    for (char *at = path; at != NULL && *at != '\0'; at++) {
        *at = *at == '\\' ? '/' : *at;
    }
    return path;
}

size_t platform_path_limit(void) {
    return PATH_SIZE;
}

char platform_shell_quote(void) {
    return '"';
}

/* A colon would select a hidden data stream of another file. */
static bool has_reserved_character(const char *path) {
    return strpbrk(path + platform_root_size(path), "<>:\"|?*") != NULL;
}

/* Makes a path absolute, with the prefix that lifts MAX_PATH if necessary. */
static int widen_path(const char *path, wide_path out) {
    wchar_t given[PATH_SIZE];
    size_t size = 0;

    if (MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, path, -1, given,
                            PATH_SIZE) == 0) {
        return fail_with(strlen(path) >= PATH_SIZE ? ENAMETOOLONG : ENOENT);
    }
    for (wchar_t *at = given; *at != 0; at++) {
        *at = *at == '/' ? L'\\' : *at; /* Wine reads /a as a Unix path */
        size = *at == '\\' ? 0 : size + 1;
        if (size > NAME_SIZE_MAX) {
            return fail_with(ENAMETOOLONG);
        }
    }
    size = has_reserved_character(path)
               ? 0
               : GetFullPathNameW(given, PATH_SIZE, out, NULL);
    if (size == 0 || size >= PATH_SIZE) {
        return fail_with(size == 0 ? ENOENT : ENAMETOOLONG);
    }
    if (size > SHORT_PATH_MAX && out[2] != '?' && out[2] != '.') {
        size_t skipped = out[0] == '\\';
        const wchar_t *prefix = skipped != 0 ? L"\\\\?\\UNC" : L"\\\\?\\";

        wmemmove(out + wcslen(prefix), out + skipped, size + 1 - skipped);
        wmemcpy(out, prefix, wcslen(prefix));
    }
    return 0;
}

/* An invalid name is absent for a reader, and a mistake for a writer. */
static int widen_new_path(const char *path, wide_path out) {
    return has_reserved_character(path) && strstr(path, "://") == NULL
               ? fail_with(EILSEQ)
               : widen_path(path, out);
}

static bool has_attribute(const wchar_t *path, DWORD wanted) {
    DWORD attributes = GetFileAttributesW(path);

    return attributes != INVALID_FILE_ATTRIBUTES && (attributes & wanted) != 0;
}

static HANDLE handle_of(int fd) {
    static const DWORD streams[] = {STD_INPUT_HANDLE, STD_OUTPUT_HANDLE,
                                    STD_ERROR_HANDLE};
    HANDLE handle = fd >= 0 && fd <= PLATFORM_STDERR ? GetStdHandle(streams[fd])
                                                     : LongToHandle(fd);

    /* Negative handles stand for the current process and thread. */
    return (intptr_t)handle < 0 ? NULL : handle;
}

static int open_wide(const wchar_t *path, DWORD access, DWORD creation,
                     DWORD flags) {
    DWORD delay_ms = 1;
    HANDLE handle;

    do {
        handle =
            CreateFileW(path, access, SHARE_ALL, NULL, creation, flags, NULL);
    } while (check(handle != INVALID_HANDLE_VALUE) != 0 &&
             wait_if_busy(&delay_ms));
    return HandleToLong(handle);
}

/* Opens a file or directory, even one that another program does not share. */
static int open_attributes(const wchar_t *path, DWORD flags) {
    return open_wide(path, FILE_READ_ATTRIBUTES, OPEN_EXISTING,
                     flags | FILE_FLAG_BACKUP_SEMANTICS);
}

/* Returns `result`, with errno unchanged. */
static int close_after(int fd, int result) {
    (void)CloseHandle(handle_of(fd));
    return result;
}

static char *export_path(wchar_t *path) {
    if (wcsncmp(path, L"\\\\?\\UNC\\", 8) == 0) {
        path += 6;
        path[0] = '\\';
    } else if (wcsncmp(path, L"\\\\?\\", 4) == 0 && path[5] == ':') {
        path += 4;
    }
    return platform_use_slashes(windows_to_utf8(path));
}

char *platform_current_directory(void) {
    wide_path wide;

    return widen_path(".", wide) == 0 ? export_path(wide) : NULL;
}

char *platform_real_path(const char *path) {
    wide_path wide;
    wide_path real;
    int fd = widen_path(path, wide) == 0 ? open_attributes(wide, 0) : -1;
    DWORD size;

    if (fd < 0) {
        return NULL;
    }
    size = GetFinalPathNameByHandleW(handle_of(fd), real, PATH_SIZE, 0);
    (void)platform_close(fd);
    /* Some RAM disks and cloud drives do not support the request. */
    return export_path(size != 0 && size < PATH_SIZE ? real : wide);
}

char *platform_follow_links(const char *path) {
    struct platform_status status;

    (void)platform_lstat(path, &status);
    return status.kind == PLATFORM_LINK ? platform_real_path(path)
                                        : _strdup(path);
}

/* ---- open files --------------------------------------------------------- */

int platform_open(const char *path, unsigned flags) {
    bool writes = (flags & PLATFORM_WRITE) != 0;
    bool creates = (flags & PLATFORM_CREATE) != 0;
    struct platform_status status;
    wide_path wide;
    int fd;

    if ((creates ? widen_new_path : widen_path)(path, wide) != 0) {
        return -1;
    }
    if ((flags & PLATFORM_NO_FOLLOW) != 0 &&
        platform_lstat(path, &status) == 0 && status.kind == PLATFORM_LINK) {
        return fail_with(ELOOP);
    }
    fd = open_wide(wide,
                   ((flags & PLATFORM_READ) != 0 ? GENERIC_READ : 0) |
                       (writes ? GENERIC_WRITE : 0),
                   !creates                            ? OPEN_EXISTING
                   : (flags & PLATFORM_EXCLUSIVE) != 0 ? CREATE_NEW
                                                       : OPEN_ALWAYS,
                   writes ? FILE_ATTRIBUTE_NORMAL : FILE_FLAG_BACKUP_SEMANTICS);
    return fd < 0 && writes && has_attribute(wide, FILE_ATTRIBUTE_DIRECTORY)
               ? fail_with(EISDIR)
               : fd;
}

static char random_letter(void) {
    uint8_t byte = 0;

    (void)platform_random(&byte, 1);
    return "abcdefghijklmnopqrstuvwxyz234567"[byte % 32];
}

/* Replaces the last component by an unused name that starts with a dot. */
static void name_sibling(wchar_t *path) {
    wchar_t *name = wcsrchr(path, '\\') + 1;

    for (const char *at = ".qres~XXXXXXXXXXXXXXXX"; *at != '\0'; at++) {
        *name++ = (wchar_t)(*at == 'X' ? random_letter() : *at);
    }
    *name = 0;
}

int platform_open_unique(char *path) {
    int fd = fail_with(EEXIST);

    for (unsigned i = 0; i < 100 && fd < 0 && errno == EEXIST; i++) {
        for (char *at = path + strlen(path) - 6; *at != '\0'; at++) {
            *at = random_letter();
        }
        fd = platform_open(path, PLATFORM_READ_WRITE | PLATFORM_CREATE |
                                     PLATFORM_EXCLUSIVE);
    }
    return fd;
}

int platform_open_scratch(void) {
    const char *directory = platform_getenv("TMPDIR");
    wide_path wide;

    /* A value such as /tmp may be inherited from a POSIX environment. */
    if (directory != NULL && *directory != '\0' &&
        (*directory != '/' || platform_exists(directory))) {
        char path[PATH_SIZE + 1];

        (void)snprintf(path, sizeof path, "%s/", directory);
        if (widen_path(path, wide) != 0) {
            return -1;
        }
    } else if (check(GetTempPathW(PATH_SIZE, wide) != 0) != 0) {
        return -1;
    }
    name_sibling(wide);
    return open_wide(wide, GENERIC_READ | GENERIC_WRITE, CREATE_NEW,
                     FILE_ATTRIBUTE_TEMPORARY | FILE_FLAG_DELETE_ON_CLOSE);
}

int platform_duplicate(int fd) {
    HANDLE self = GetCurrentProcess();
    HANDLE copy;

    return check(DuplicateHandle(self, handle_of(fd), self, &copy, 0, FALSE,
                                 DUPLICATE_SAME_ACCESS)) == 0
               ? HandleToLong(copy)
               : -1;
}

int platform_close(int fd) {
    return check(CloseHandle(handle_of(fd)));
}

/* Reads into `out`, or writes `bytes` if `out` is NULL. */
static ptrdiff_t transfer(int fd, void *out, const void *bytes, size_t size,
                          OVERLAPPED *at) {
    DWORD count = size < TRANSFER_SIZE_MAX ? (DWORD)size : TRANSFER_SIZE_MAX;

    if (check(out != NULL
                  ? ReadFile(handle_of(fd), out, count, &count, at)
                  : WriteFile(handle_of(fd), bytes, count, &count, at)) == 0) {
        return count;
    }
    return GetLastError() == ERROR_HANDLE_EOF ? 0 : -1;
}

ptrdiff_t platform_read(int fd, void *out, size_t size) {
    ptrdiff_t count;

    /* An empty write to a pipe is not its end; only a broken pipe is. */
    do {
        SetLastError(0);
        count = transfer(fd, out, NULL, size, NULL);
    } while (count == 0 && size != 0 && GetLastError() == 0 &&
             GetFileType(handle_of(fd)) == FILE_TYPE_PIPE &&
             PeekNamedPipe(handle_of(fd), NULL, 0, NULL, NULL, NULL));
    return count < 0 && errno == EPIPE ? 0 : count;
}

ptrdiff_t platform_write(int fd, const void *bytes, size_t size) {
    ptrdiff_t count = transfer(fd, NULL, bytes, size, NULL);

    if (count < 0 && errno == EPIPE && windows_on_broken_pipe != NULL) {
        windows_on_broken_pipe();
    }
    return count;
}

/*
 * A transfer at an offset moves the file's position. The lock for restoring it
 * costs no parallelism, because the kernel serialises a handle's requests.
 */
static ptrdiff_t transfer_at(int fd, void *out, const void *bytes, size_t size,
                             uint64_t offset) {
    static SRWLOCK locks[64];
    SRWLOCK *lock = &locks[(unsigned)fd / 4 % ARRAYSIZE(locks)];
    OVERLAPPED at = {.Offset = (DWORD)offset,
                     .OffsetHigh = (DWORD)(offset >> 32)};
    LARGE_INTEGER position = {.QuadPart = 0};
    ptrdiff_t count = -1;

    if (offset > INT64_MAX) { /* -1 and -2 have special meanings */
        return fail_with(EINVAL);
    }
    AcquireSRWLockExclusive(lock);
    if (check(SetFilePointerEx(handle_of(fd), position, &position,
                               FILE_CURRENT)) == 0) {
        count = transfer(fd, out, bytes, size, &at);
        (void)SetFilePointerEx(handle_of(fd), position, NULL, FILE_BEGIN);
    }
    ReleaseSRWLockExclusive(lock);
    return count;
}

ptrdiff_t platform_read_at(int fd, void *out, size_t size, uint64_t offset) {
    return transfer_at(fd, out, NULL, size, offset);
}

ptrdiff_t platform_write_at(int fd, const void *bytes, size_t size,
                            uint64_t offset) {
    return transfer_at(fd, NULL, bytes, size, offset);
}

static bool is_pipe_or_device(int fd) {
    DWORD type = GetFileType(handle_of(fd));

    return type == FILE_TYPE_PIPE || type == FILE_TYPE_CHAR;
}

int64_t platform_seek(int fd, int64_t offset, int origin) {
    LARGE_INTEGER position = {.QuadPart = offset};

    if (is_pipe_or_device(fd)) {
        return fail_with(ESPIPE);
    }
    return check(SetFilePointerEx(handle_of(fd), position, &position,
                                  (DWORD)origin)) == 0
               ? position.QuadPart
               : -1;
}

static int set_information(int fd, FILE_INFO_BY_HANDLE_CLASS kind, void *value,
                           DWORD size) {
    return check(SetFileInformationByHandle(handle_of(fd), kind, value, size));
}

int platform_truncate(int fd, uint64_t size) {
    FILE_END_OF_FILE_INFO end = {.EndOfFile.QuadPart = (int64_t)size};

    return set_information(fd, FileEndOfFileInfo, &end, sizeof end);
}

bool platform_is_terminal(int fd) {
    DWORD mode;

    return GetConsoleMode(handle_of(fd), &mode);
}

bool platform_await_retry(int fd, unsigned direction) {
    (void)fd, (void)direction;
    return errno == EINTR;
}

/* Anonymous pipes cannot be waited for, so the read blocks until cancelled. */
bool platform_await_input(int fd, int stop) {
    windows_awaited_input = handle_of(fd);
    return WaitForSingleObject(handle_of(stop), 0) != WAIT_OBJECT_0;
}

/* ---- durability and hints ----------------------------------------------- */

int platform_sync(int fd) {
    return is_pipe_or_device(fd) ? fail_with(EINVAL)
                                 : check(FlushFileBuffers(handle_of(fd)));
}

int platform_sync_data(int fd) {
    return platform_sync(fd);
}

/* Windows does not promise that a directory can be flushed. */
int platform_sync_directory(const char *path) {
    wide_path wide;
    HANDLE directory =
        widen_path(path, wide) == 0
            ? CreateFileW(wide, GENERIC_WRITE, SHARE_ALL, NULL, OPEN_EXISTING,
                          FILE_FLAG_BACKUP_SEMANTICS, NULL)
            : INVALID_HANDLE_VALUE;

    if (directory != INVALID_HANDLE_VALUE) {
        (void)FlushFileBuffers(directory);
        (void)CloseHandle(directory);
    }
    return 0;
}

void platform_hint_writeback(int fd, uint64_t offset, uint64_t size) {
    (void)fd, (void)offset, (void)size;
}

void platform_hint_random_reads(int fd) {
    (void)fd;
}

bool platform_hint_unused(void *buffer, size_t size) {
    (void)buffer, (void)size;
    return false;
}

void platform_hint_filling(void *buffer, size_t size) {
    (void)buffer, (void)size;
}

void platform_hint_huge_pages(void *buffer, size_t size) {
    (void)buffer, (void)size;
}

/* ---- locks -------------------------------------------------------------- */

/* A locked byte cannot be read, so each kind locks one far beyond the data. */
int platform_lock(int fd, enum platform_lock kind) {
    OVERLAPPED at = {.Offset = kind == PLATFORM_LOCK_TRY_RECORD,
                     .OffsetHigh = 1u << 30};
    DWORD flags = kind == PLATFORM_LOCK_WAIT ? 0 : LOCKFILE_FAIL_IMMEDIATELY;

    flags |= kind == PLATFORM_LOCK_TRY_SHARED ? 0 : LOCKFILE_EXCLUSIVE_LOCK;
    return check(LockFileEx(handle_of(fd), flags, 0, 1, 0, &at)) == 0
               ? 0
               : fail_with(errno == EBUSY ? EAGAIN : errno);
}

/*
 * Directories cannot be locked. The lock belongs to the creator of a named
 * event, which disappears with its last handle, even after a crash.
 */
int platform_lock_directory(const char *path, enum platform_lock kind) {
    struct platform_status status;
    char name[64];

    if (platform_stat(path, &status) != 0) {
        return -1;
    }
    (void)snprintf(name, sizeof name, "Global\\qres-%llx-%llx",
                   (unsigned long long)status.device,
                   (unsigned long long)status.inode);
    for (;;) {
        HANDLE event;

        SetLastError(0);
        event = CreateEventA(NULL, TRUE, FALSE, name);
        if (event != NULL && GetLastError() != ERROR_ALREADY_EXISTS) {
            return HandleToLong(event);
        }
        if (event != NULL) {
            (void)CloseHandle(event);
        } else if (GetLastError() != ERROR_ACCESS_DENIED) { /* another user's */
            return check(FALSE);
        }
        if (kind != PLATFORM_LOCK_WAIT) {
            return fail_with(EAGAIN);
        }
        Sleep(1 + (DWORD)random_letter() % 32);
    }
}

/* ---- file status -------------------------------------------------------- */

static struct platform_time convert_time(LARGE_INTEGER ticks) {
    return (struct platform_time){
        ticks.QuadPart / TICKS_PER_SECOND - UNIX_EPOCH_S,
        (uint32_t)(ticks.QuadPart % TICKS_PER_SECOND) * 100};
}

/* ReFS has identifiers of 128 bits, and some network drives have none. */
static void identify_file(HANDLE handle, struct platform_status *status) {
    const uint64_t multiplier = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t id[3]; /* FILE_ID_INFO */
    BY_HANDLE_FILE_INFORMATION file;
    uint64_t index = 0;

    if (GetFileInformationByHandleEx(handle, FileIdInfo, id, sizeof id)) {
        index = id[1] + id[2] * multiplier;
        status->device = id[0];
    } else if (GetFileInformationByHandle(handle, &file)) {
        index = (uint64_t)file.nFileIndexHigh << 32 | file.nFileIndexLow;
        status->device = file.dwVolumeSerialNumber;
    }
    if (index == 0 || index == UINT64_MAX) {
        wide_path name;
        DWORD size = GetFinalPathNameByHandleW(
            handle, name, PATH_SIZE, FILE_NAME_OPENED | VOLUME_NAME_NT);

        index = 0;
        name[size < PATH_SIZE ? size : 0] = 0;
        for (const wchar_t *at = windows_to_upper(name); *at != 0; at++) {
            index = (index ^ *at) * multiplier;
        }
    }
    status->inode = index;
}

int platform_fstat(int fd, struct platform_status *status) {
    HANDLE handle = handle_of(fd);
    FILE_STANDARD_INFO file;
    FILE_BASIC_INFO basic;
    FILE_ATTRIBUTE_TAG_INFO tag = {0};

    memset(status, 0, sizeof *status);
    if (is_pipe_or_device(fd)) {
        status->kind = PLATFORM_SPECIAL;
        return 0;
    }
    if (!GetFileInformationByHandleEx(handle, FileStandardInfo, &file,
                                      sizeof file) ||
        !GetFileInformationByHandleEx(handle, FileBasicInfo, &basic,
                                      sizeof basic)) {
        return check(FALSE);
    }
    /* Files of cloud drives are reparse points too, but are not links. */
    if ((basic.FileAttributes & FILE_ATTRIBUTE_REPARSE_POINT) != 0) {
        (void)GetFileInformationByHandleEx(handle, FileAttributeTagInfo, &tag,
                                           sizeof tag);
    }
    status->kind = tag.ReparseTag == IO_REPARSE_TAG_SYMLINK ? PLATFORM_LINK
                   : (basic.FileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0
                       ? PLATFORM_DIRECTORY
                       : PLATFORM_REGULAR;
    status->mode =
        (basic.FileAttributes & FILE_ATTRIBUTE_READONLY) != 0 ? 0400 : 0600;
    status->size = (uint64_t)file.EndOfFile.QuadPart;
    status->link_count = file.NumberOfLinks;
    identify_file(handle, status);
    status->modified = convert_time(basic.LastWriteTime);
    status->changed = convert_time(basic.ChangeTime);
    return 0;
}

static int stat_path(const char *path, DWORD flags,
                     struct platform_status *status) {
    wide_path wide;
    int fd;

    memset(status, 0, sizeof *status);
    if (widen_path(path, wide) != 0) {
        return -1;
    }
    /* NUL, CON or a named pipe, which would lose a connection if opened. */
    if (wcsncmp(wide, L"\\\\.\\", 4) == 0 && wcschr(wide, ':') == NULL) {
        status->kind = PLATFORM_SPECIAL;
        return 0;
    }
    fd = open_attributes(wide, flags);
    return fd >= 0 ? close_after(fd, platform_fstat(fd, status)) : -1;
}

int platform_stat(const char *path, struct platform_status *status) {
    return stat_path(path, 0, status);
}

int platform_lstat(const char *path, struct platform_status *status) {
    return stat_path(path, FILE_FLAG_OPEN_REPARSE_POINT, status);
}

bool platform_exists(const char *path) {
    struct platform_status status;

    return platform_stat(path, &status) == 0;
}

bool platform_is_writable(const char *path) {
    struct platform_status status;

    return platform_stat(path, &status) == 0 &&
           (status.kind != PLATFORM_REGULAR || status.mode == 0600 ||
            fail_with(EACCES) == 0);
}

int platform_set_owner(int fd, uint32_t owner, uint32_t group) {
    (void)fd, (void)owner, (void)group;
    return 0;
}

int platform_set_mode(int fd, uint32_t mode) {
    (void)fd, (void)mode;
    return 0;
}

bool platform_get_umask(uint32_t *mask) {
    *mask = 0;
    return true;
}

int platform_set_time(int fd, struct platform_time time) {
    uint64_t ticks =
        (uint64_t)(time.seconds + UNIX_EPOCH_S) * TICKS_PER_SECOND +
        time.nanoseconds / 100;
    const FILETIME native = {(DWORD)ticks, (DWORD)(ticks >> 32)};

    return check(SetFileTime(handle_of(fd), NULL, &native, &native));
}

int64_t platform_real_time_us(void) {
    FILETIME now;

    GetSystemTimePreciseAsFileTime(&now);
    return ((int64_t)now.dwHighDateTime << 32 | now.dwLowDateTime) / 10 -
           UNIX_EPOCH_S * 1000000;
}

/* ---- names -------------------------------------------------------------- */

/* Keeps the clean-up after Ctrl-C from deleting a file that is renamed. */
static SRWLOCK naming_lock;

/* Fails with EBUSY unless every program that has the file open permits this. */
static int open_for_removal(const wchar_t *path) {
    return has_attribute(path, FILE_ATTRIBUTE_READONLY)
               ? fail_with(EACCES)
               : open_wide(path, DELETE, OPEN_EXISTING,
                           FILE_FLAG_OPEN_REPARSE_POINT);
}

static int move_file(const wchar_t *from, const wchar_t *to, DWORD flags) {
    return check(MoveFileExW(from, to, flags | MOVEFILE_WRITE_THROUGH));
}

/*
 * Without POSIX semantics, as on FAT and network drives, an open file keeps its
 * name until it is closed, but it can be renamed. Deletes `path` in that way,
 * and gives its name to `successor` unless that is NULL.
 */
static int displace_file(const wchar_t *path, const wchar_t *successor) {
    wide_path aside;
    int result;

    name_sibling(wmemcpy(aside, path, wcslen(path) + 1));
    if (move_file(path, aside, 0) != 0) {
        return successor != NULL ? -1 : check(DeleteFileW(path));
    }
    result = successor != NULL ? move_file(successor, path, 0)
                               : check(DeleteFileW(aside));
    if (result != 0) {
        (void)MoveFileExW(aside, path, MOVEFILE_WRITE_THROUGH);
    } else if (successor != NULL) {
        (void)DeleteFileW(aside);
    }
    return result;
}

static int replace_open_file(const wchar_t *from, const wchar_t *to) {
    struct {
        DWORD flags;
        HANDLE directory;
        DWORD name_size;
        wide_path name;
    } request = {POSIX_FLAGS, NULL, (DWORD)(wcslen(to) * sizeof *to), {0}};
    int fd = open_for_removal(from);

    if (fd < 0) {
        return -1;
    }
    wmemcpy(request.name, to, wcslen(to));
    if (close_after(fd, set_information(fd, POSIX_RENAME_CLASS, &request,
                                        sizeof request)) == 0) {
        return 0;
    }
    return errno == EINVAL ? displace_file(to, from) : -1;
}

int platform_rename(const char *from, const char *to) {
    wide_path source;
    wide_path target;
    DWORD delay_ms = 1;
    int result;
    int old;

    if (widen_path(from, source) != 0 || widen_new_path(to, target) != 0) {
        return -1;
    }
    do {
        AcquireSRWLockExclusive(&naming_lock);
        result = move_file(source, target, MOVEFILE_REPLACE_EXISTING);
        ReleaseSRWLockExclusive(&naming_lock);
    } while (result != 0 && wait_if_busy(&delay_ms));
    if (result == 0 || errno != EACCES) {
        return result;
    }
    /* MoveFileExW also reports an open target as a lack of permission. */
    old = open_for_removal(target);
    if (old < 0) {
        return fail_with(errno == ENOENT ? EACCES : errno);
    }
    AcquireSRWLockExclusive(&naming_lock);
    result = replace_open_file(source, target);
    ReleaseSRWLockExclusive(&naming_lock);
    return close_after(old, result);
}

/* Refuses a link that could not be deleted again. */
int platform_link(const char *from, const char *to) {
    wide_path source;
    wide_path target;
    int fd;

    if (widen_path(from, source) != 0 || widen_new_path(to, target) != 0) {
        return -1;
    }
    fd = platform_exists(to) ? fail_with(EEXIST) : open_for_removal(source);
    if (fd < 0) {
        return -1;
    }
    (void)platform_close(fd);
    return check(CreateHardLinkW(target, source, NULL));
}

int platform_unlink(const char *path) {
    DWORD flags = POSIX_FLAGS;
    wide_path wide;
    int result = -1;
    int fd;

    if (widen_path(path, wide) != 0) {
        return -1;
    }
    AcquireSRWLockExclusive(&naming_lock);
    fd = open_for_removal(wide);
    if (fd >= 0) {
        result = close_after(
            fd, set_information(fd, POSIX_DELETE_CLASS, &flags, sizeof flags));
        result = result == 0 ? 0 : displace_file(wide, NULL);
    }
    ReleaseSRWLockExclusive(&naming_lock);
    return result;
}

/* ---- directories -------------------------------------------------------- */

int platform_mkdir(const char *path, uint32_t mode) {
    wide_path wide;

    (void)mode;
    return widen_new_path(path, wide) == 0 ? check(CreateDirectoryW(wide, NULL))
                                           : -1;
}

int platform_rmdir(const char *path) {
    wide_path wide;

    return widen_path(path, wide) == 0 ? check(RemoveDirectoryW(wide)) : -1;
}

struct platform_listing *platform_listing_open(const char *path) {
    struct platform_listing *listing;
    struct platform_status status;
    wide_path wide;
    size_t size;

    if (platform_stat(path, &status) != 0 ||
        (status.kind == PLATFORM_DIRECTORY ? widen_path(path, wide)
                                           : fail_with(ENOTDIR)) != 0) {
        return NULL;
    }
    listing = calloc(1, sizeof *listing);
    if (listing == NULL) {
        return NULL;
    }
    listing->path = windows_to_utf8(wide);
    size = wcslen(wide);
    wmemcpy(wide + size - (wide[size - 1] == '\\'), L"\\*", 3);
    listing->search = FindFirstFileW(wide, &listing->entry);
    if (listing->path == NULL ||
        check(listing->search != INVALID_HANDLE_VALUE ||
              GetLastError() == ERROR_FILE_NOT_FOUND) != 0) {
        platform_listing_close(listing);
        return NULL;
    }
    return listing;
}

const char *platform_listing_next(struct platform_listing *listing) {
    errno = 0;
    if (listing->search == INVALID_HANDLE_VALUE) {
        return NULL;
    }
    if (listing->name[0] != '\0' &&
        !FindNextFileW(listing->search, &listing->entry)) {
        (void)check(GetLastError() == ERROR_NO_MORE_FILES);
        return NULL;
    }
    (void)WideCharToMultiByte(CP_UTF8, 0, listing->entry.cFileName, -1,
                              listing->name, sizeof listing->name, NULL, NULL);
    return listing->name;
}

int platform_listing_stat(struct platform_listing *listing, const char *name,
                          struct platform_status *status) {
    char path[4 * PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s\\%s", listing->path, name);
    return platform_stat(path, status);
}

int platform_listing_unlink(struct platform_listing *listing,
                            const char *name) {
    char path[4 * PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s\\%s", listing->path, name);
    return platform_unlink(path);
}

void platform_listing_close(struct platform_listing *listing) {
    if (listing->search != INVALID_HANDLE_VALUE) {
        (void)FindClose(listing->search);
    }
    free(listing->path);
    free(listing);
}

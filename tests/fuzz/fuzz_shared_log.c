/*
 * fuzz_shared_log.c: records and other bytes in any order as a recorder's log.
 *
 * Tests: fuzz of host/file/wal. The input is a list of operations on the file,
 * because random bytes never have the right checksums.
 */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file_wal_private.h"
#include "fuzz.h"

#define FILE_SIZE (SHARED_LOG_RING_OFFSET + 0x10000 + 1024)
#define SALT      0x01020384u
#define LINK      1

static char state[256];
static char directory[300];
static char path[320];

static void remove_state(void) {
    (void)unlink(path);
    (void)rmdir(directory);
    (void)rmdir(state);
}

static void make_state(void) {
    const char *scratch = getenv("TMPDIR");

    (void)snprintf(state, sizeof state, "%s/log-XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    FUZZ_REQUIRE(mkdtemp(state) != NULL);
    (void)snprintf(directory, sizeof directory, "%s/wal", state);
    (void)snprintf(path, sizeof path, "%s/0.wal", directory);
    FUZZ_REQUIRE(mkdir(directory, 0777) == 0 && atexit(remove_state) == 0);
}

/* Small numbers, or the largest ones. */
static uint64_t choose_number(struct dice *dice) {
    uint8_t byte = dice_u8(dice);

    return byte < 248 ? byte : UINT64_MAX - (255u - byte);
}

static void put_record(struct dice *dice, uint8_t *out) {
    uint64_t number = choose_number(dice);
    uint32_t index = dice_u8(dice);
    uint64_t position = choose_number(dice);
    struct dice text = dice_part(dice, 512);
    const struct shared_log_record record = {SHARED_LOG_TABLE,
                                             "s/f 0000000000000001",
                                             position,
                                             {text.data, text.size}};

    if (text.size != 0) {
        shared_log_record_put(&record, SALT, number, index, out);
    }
}

static size_t make_file(struct dice *dice, uint8_t *file) {
    size_t size = FILE_SIZE;

    while (dice->size != 0) {
        unsigned operation = dice_u8(dice) % 4;
        size_t offset = dice_u16(dice);

        if (operation == 0) {
            const struct shared_log_header header = {SALT, choose_number(dice)};

            shared_log_header_put(&header,
                                  file + offset % 2 * SHARED_LOG_PAGE_SIZE);
        } else if (operation == 1) {
            put_record(dice, file + SHARED_LOG_RING_OFFSET + offset);
        } else if (operation == 2) {
            struct dice bytes = dice_part(dice, 512);

            memcpy(file + offset, bytes.data, bytes.size);
        } else if (offset % 4 == 1) {
            shared_log_extent_put(
                (struct shared_log_extent){(uint32_t)offset, dice_u16(dice)},
                file + SHARED_LOG_HEADER_SIZE);
        } else {
            size = offset;
        }
    }
    return size;
}

static int add_size(void *context, const struct shared_log_record *record,
                    struct fault *fault) {
    (void)fault;
    *(size_t *)context += record->payload.size;
    return QRES_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static uint8_t file[FILE_SIZE];
    struct dice dice = {data, size};
    struct qres_buffer records = {0};
    struct qres_buffer text = {0};
    struct shared_log_selection all = {0};
    struct fault fault = {0};
    char tail[320];
    size_t total = 0;
    int result;
    int fd;

    if (state[0] == '\0') {
        make_state();
    }
    memset(file, 0, sizeof file);
    size = make_file(&dice, file);
    fd = open(path, O_WRONLY | O_CREAT, 0666);
    FUZZ_REQUIRE(write(fd, file, size) == (ssize_t)size);
    FUZZ_REQUIRE(ftruncate(fd, (off_t)size) == 0 && close(fd) == 0);
    result = shared_log_select(state, &all, add_size, &total, &fault);
    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_VERSION);
    FUZZ_REQUIRE(total <= size);
    (void)snprintf(tail, sizeof tail, "%s/archive/s/f", state);
    FUZZ_REQUIRE(tail_link_collect(tail, LINK, &records, &fault) == result);
    FUZZ_REQUIRE(tail_link_apply(&records, &text, &total) != QRES_E_MEMORY);
    FUZZ_REQUIRE(total <= text.size && text.size <= size);
    qres_buffer_free(&records);
    qres_buffer_free(&text);
    return 0;
}

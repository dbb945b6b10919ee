/*
 * column_role.c: classifies column names by the words in them.
 *
 * Module: text/codec. A pattern matches anywhere in " lower case words ", so
 * its spaces mark where a word has to begin or end.
 */
#include "column_role.h"
#include "text_table.h"

#include <string.h>

static const char certain_times[] =
    "stamp|stempel| epoch| unix|posix | created on | updated on |";
/*
 * "run_time" and "cpu.time" are durations, which grow like any counter.
 * So are Sea-Bird's "timeK" and "timeQ", which count from the year 2000.
 */
static const char durations[] =
    " time k | time q |"
    " up | run | running | on | elapsed | total | sum | cpu | idle | busy "
    "| operating | duration | count| boot |uptime|runtime|lifetime| ontime"
    "|downtime|cputime|airtime|laufzeit|betriebs|dauer|";
static const char likely_times[] =
    "time | ts | date | utc| gmt | last seen | last updated | sunrise "
    "| sunset |zeit | zeitpunkt |datum | fecha | hora | tiempo | temps | heure "
    "| horodat| tempo | ora | orario | tijd| tid | tidpunkt | tidspunkt | dato "
    "| aika| czas | cas |čas|Čas| zaman | tarih | waktu | idő|время|Время|дата"
    "|Дата|時間|時刻|日時|日付|时间|时刻|日期|タイムスタンプ|시간|시각|일시|"
    "날짜|";
/* These count only as the whole name: "bytes_received" is a counter. */
static const char whole_times[] =
    "| t | t s | t ms | t us | t ns | dt | tst | when | clock | received "
    "| created | updated | modified | expires | start | end |";
static const char subseconds[] =
    " ms | msec | milli| us | usec | micro| ns | nano|";
static const char codes[] =
    " id | ids | uid | uuid | sn | serial| ean | gtin | imei | imsi | iccid "
    "| mac | mpan | mprn | pod | cups | no | nr | num |number |nummer |code "
    "|codes | account | barcode | hash | crc | checksum | address | addr | seq "
    "| sequence |status | state | mode | flag| alarm| error | err | fault "
    "| quality | qc | class | type | category | event | zustand | fehler"
    "| modus | estado | etat |état | stato |";
static const char coordinates[] =
    " lat | lon | lng |latitud|longitud| easting | northing | breitengrad "
    "|ngengrad |緯度|経度|纬度|经度|";
static const char quantities[] =
    "energ| wh | kwh | mwh | wmh | varh | kvarh | vah | kvah | j | kj | l "
    "|meter|metre|reading | register | import| export| consum| yield |volum"
    "| litre| liter| gas | water | pulse| impuls| tick| cycle| step| byte"
    "| octet| packet| bits | size | rx | tx | value | val | wert | amount "
    "| price | cost | power | freq| hz | pressure | pa | distance | position "
    "| raw | adc | mem| free | used |zähler|Zähler|zaehler|stand |verbrauch"
    "|ertrag |bezug | compteur | contador | contatore | lectura | teller|";

static bool is_upper(uint8_t byte) {
    return (uint8_t)(byte - 'A') < 26;
}

static bool is_lower(uint8_t byte) {
    return (uint8_t)(byte - 'a') < 26;
}

size_t qres_column_words(struct qres_cell name,
                         char words[QRES_COLUMN_WORDS_SIZE]) {
    size_t size = 1;

    words[0] = ' ';
    for (size_t i = 0; i < name.size && size + 4 < QRES_COLUMN_WORDS_SIZE;
         i++) {
        uint8_t byte = name.text[i];
        bool is_letter = is_upper(byte) || is_lower(byte) || byte >= 0x80;
        bool is_break = !is_letter || (i != 0 && is_upper(byte) &&
                                       is_lower(name.text[i - 1]));

        if (is_break && words[size - 1] != ' ') {
            words[size++] = ' ';
        }
        if (is_letter) {
            words[size++] = (char)(is_upper(byte) ? byte | 0x20 : byte);
        }
    }
    if (words[size - 1] != ' ') {
        words[size++] = ' ';
    }
    words[size] = '\0';
    return size;
}

/* Each pattern ends in '|'. */
static bool has_any(const char *words, const char *patterns) {
    char pattern[32];

    while (*patterns != '\0') {
        size_t size = (size_t)(strchr(patterns, '|') - patterns);

        QRES_ASSERT(size < sizeof pattern);
        memcpy(pattern, patterns, size);
        pattern[size] = '\0';
        if (strstr(words, pattern) != NULL) {
            return true;
        }
        patterns += size + 1;
    }
    return false;
}

static bool ends_in(const char *words, size_t size, const char *last) {
    return size >= strlen(last) &&
           strcmp(words + size - strlen(last), last) == 0;
}

static bool is_time_name(const char *words, size_t size) {
    char whole[QRES_COLUMN_WORDS_SIZE + 2] = "|";

    memcpy(whole + 1, words, size);
    whole[size + 1] = '|';
    return has_any(words, certain_times) ||
           strstr(whole_times, whole) != NULL || ends_in(words, size, " at ") ||
           (has_any(words, likely_times) && !has_any(words, durations) &&
            !ends_in(words, size, " id "));
}

enum qres_column_role qres_column_role(struct qres_cell name,
                                       bool counts_seconds) {
    char words[QRES_COLUMN_WORDS_SIZE];
    size_t size = qres_column_words(name, words);

    if (is_time_name(words, size)) {
        return counts_seconds && has_any(words, subseconds) ? QRES_ROLE_QUANTITY
                                                            : QRES_ROLE_TIME;
    }
    if (has_any(words, coordinates) || strcmp(words, " long ") == 0) {
        return QRES_ROLE_COORDINATE;
    }
    if (has_any(words, codes)) {
        return QRES_ROLE_CODE;
    }
    return has_any(words, quantities) || has_any(words, durations)
               ? QRES_ROLE_QUANTITY
               : QRES_ROLE_NEUTRAL;
}

bool qres_column_is_identifier(struct qres_cell name) {
    /* Only the last word counts, and "NO2" has the words of "No". */
    static const char *const last_words[] = {
        " id ",     " uid ",  " sn ",      " serial ", " code ",  " number ",
        " nr ",     " zip ",  " plz ",     " phone ",  " ean ",   " imei ",
        " device ", " node ", " station ", " site ",   " logger "};
    char words[QRES_COLUMN_WORDS_SIZE];
    size_t size = qres_column_words(name, words);

    for (size_t i = 0; i < sizeof last_words / sizeof last_words[0]; i++) {
        if (ends_in(words, size, last_words[i])) {
            return true;
        }
    }
    return size > strlen(" no ") && ends_in(words, size, " no ") &&
           !is_ascii_digit(name.text[name.size - 1]);
}

bool qres_column_may_be_label(struct qres_cell name) {
    static const char labels[] =
        " id |code | cd | key |serial|stationid|deviceid|sensorid| hhmm| zip "
        "| fips | account | parameter |";
    char words[QRES_COLUMN_WORDS_SIZE];

    (void)qres_column_words(name, words);
    return has_any(words, labels) || scalar_is_word(name, "sensor") ||
           scalar_is_word(name, "meter");
}

enum qres_column_role qres_column_role_in(const struct qres_dialect *dialect,
                                          uint32_t column,
                                          bool counts_seconds) {
    struct qres_cell name = {NULL, 0};

    name.text = qres_dialect_name(dialect, column, &name.size);
    return qres_column_role(name, counts_seconds);
}

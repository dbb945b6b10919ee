/*
 * uplink_arguments.h: the arguments that the actions of `qres uplink` share.
 *
 * Program: qres. Each function reports its errors.
 */
#ifndef QRES_APP_UPLINK_ARGUMENTS_H
#define QRES_APP_UPLINK_ARGUMENTS_H

#include "options.h"
#include "planner.h"

#define UPLINK_LOAD_ADVICE                                                     \
    "use a longer period, coarser steps, fewer columns, less parity or a "     \
    "larger --ring"

/* Parses --schema, which must be present. */
enum exit_code uplink_argument_schema(const struct options *options,
                                      struct uplink_schema *schema);
/* Without --loss, `loss` keeps its value. */
enum exit_code uplink_argument_loss(const struct options *options,
                                    double *loss);
/*
 * Reads --payload, --wait, --ring and --region. `schema` may be NULL. Without
 * --region, `region` applies.
 */
enum exit_code uplink_argument_firmware(const struct options *options,
                                        enum planner_region region,
                                        const struct uplink_schema *schema,
                                        size_t column_count,
                                        struct planner_firmware *firmware);
/* Warns if the firmware can be silent for longer than its schema states. */
void uplink_say_silence(const struct uplink_schema *schema,
                        struct planner_firmware firmware);
/*
 * Reads the operand FILE into a zeroed table, with the columns of `schema`
 * unless that is NULL. Free the table in either case.
 */
enum exit_code uplink_argument_table(const struct options *options,
                                     const struct uplink_schema *schema,
                                     struct planner_table *table);
/* Reports a fault that concerns FILE. */
enum exit_code uplink_say_fault(const struct options *options,
                                const struct fault *fault);

#endif

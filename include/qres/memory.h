/*
 * qres/memory.h: serialises a predictor for persistent storage.
 *
 * Module: model (layer 2). Spec: spec/store.md 5.
 *
 * Neither function allocates, and both are thread-safe for distinct outputs.
 */
#ifndef QRES_MEMORY_H
#define QRES_MEMORY_H

#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_MODEL_SIZE 128u /* bytes of a packed model */

/* Serialises the state of a model. */
QRES_API void qres_model_pack(const struct qres_model *model,
                              uint8_t bytes[QRES_MODEL_SIZE]);

/*
 * Restores a model bit for bit. Returns 0, or QRES_E_DATA, with `model`
 * unchanged, if the bytes are not a valid state.
 */
QRES_MUST_CHECK QRES_API int
qres_model_unpack(struct qres_model *model,
                  const uint8_t bytes[QRES_MODEL_SIZE]);

#ifdef __cplusplus
}
#endif

#endif

/*
 * process_prng.c: bcryptprimitives.dll, which polars imports and Wine 8 lacks.
 */
#include <windows.h>

#include <ntsecapi.h>

__declspec(dllexport) BOOL WINAPI ProcessPrng(BYTE *out, SIZE_T size) {
    return RtlGenRandom(out, (ULONG)size);
}

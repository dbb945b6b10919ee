/*
 * pyconfig.h: the settings that Python's stable ABI requires in a cross build.
 *
 * It replaces the file of the build machine's interpreter.
 */
#ifndef QRES_PYCONFIG_H
#define QRES_PYCONFIG_H

#include <sys/types.h>

#define HAVE_SSIZE_T           1
#define HAVE_STDARG_PROTOTYPES 1
#define HAVE_WCHAR_H           1
#define SIZEOF_INT             __SIZEOF_INT__
#define SIZEOF_LONG            __SIZEOF_LONG__
#define SIZEOF_LONG_LONG       __SIZEOF_LONG_LONG__
#define SIZEOF_SIZE_T          __SIZEOF_SIZE_T__
#define SIZEOF_VOID_P          __SIZEOF_POINTER__
#define SIZEOF_WCHAR_T         __SIZEOF_WCHAR_T__

#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
#define WORDS_BIGENDIAN 1
#endif

#ifdef _WIN32
#define HAVE_DECLSPEC_DLL 1
#define MS_WINDOWS        1
#define Py_ENABLE_SHARED  1
#endif

#endif

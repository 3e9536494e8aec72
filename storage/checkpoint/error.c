#include "storage/checkpoint/error.h"

#include <stdarg.h>
#include <stdio.h>

int error_format(char *error, size_t size, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error, size, format, arguments);
    va_end(arguments);
    return -1;
}

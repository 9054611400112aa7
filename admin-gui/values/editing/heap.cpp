// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/heap.h"

#include <cstdlib> // Defines __GLIBC__.

#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace dynakv::admin {

void returnFreeMemory()
{
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}

void returnLargeBlocksImmediately()
{
#ifdef __GLIBC__
    mallopt(M_MMAP_THRESHOLD, 1 << 20);
#endif
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace dynakv::admin {

/// Returns free memory to the system. Call this after freeing a large value, because glibc would
/// keep its memory until the program ends.
void returnFreeMemory();

/// Makes glibc return each block of a megabyte or more to the system as soon as any thread frees
/// it. returnFreeMemory() misses blocks that another thread frees later.
void returnLargeBlocksImmediately();

} // namespace dynakv::admin

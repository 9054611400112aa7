// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/effect.h"

namespace dynakv::core {

Effect::Effect(const Effect &other) = default;
Effect::Effect(Effect &&other) noexcept = default;
Effect &Effect::operator=(const Effect &other) = default;
Effect &Effect::operator=(Effect &&other) noexcept = default;
Effect::~Effect() = default;

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace dynakv::core {

/// Random numbers for delays and choices (SplitMix64; Steele, Lea, Flood 2014). A seed gives the
/// same sequence on every platform. Not for secrets.
class Random
{
public:
    explicit Random(quint64 seed)
        : m_state(seed)
    {
    }

    quint64 next()
    {
        m_state += 0x9e3779b97f4a7c15U;
        quint64 z = m_state;
        z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9U;
        z = (z ^ (z >> 27)) * 0x94d049bb133111ebU;
        return z ^ (z >> 31);
    }
    /// Returns a number from 0 to \a bound - 1. \a bound must be positive.
    quint64 below(quint64 bound) { return next() % bound; }
    /// Returns \a ms plus or minus up to 30 %, so that nodes do not act at the same time.
    qint64 around(qint64 ms)
    {
        return ms * 7 / 10 + static_cast<qint64>(below(static_cast<quint64>(ms * 6 / 10 + 1)));
    }

private:
    quint64 m_state;
};

} // namespace dynakv::core

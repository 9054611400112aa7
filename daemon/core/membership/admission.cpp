// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/admission.h"

#include <algorithm>

namespace dynakv::core {

Admission admit(const Hello &mine, const Hello &theirs)
{
    if (mine.clusterId != 0 && theirs.clusterId != 0)
        return mine.clusterId == theirs.clusterId ? Admission::Accept : Admission::Refuse;
    if (mine.clusterId != 0 && theirs.joins == mine.clusterId)
        return Admission::Accept;
    if (theirs.clusterId != 0 && mine.joins == theirs.clusterId)
        return Admission::Join;
    return Admission::NotYet;
}

bool lacksRun(const MemberRecord &known, quint64 generation, const std::vector<quint64> &runs)
{
    if (known.run == 0 || runs.empty() || std::ranges::count(runs, known.run) > 0)
        return false;
    return known.generation > generation || generation - known.generation < runs.size();
}

} // namespace dynakv::core

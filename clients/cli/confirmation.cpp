// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/confirmation.h"

#include "clients/cli/output.h"

#include <array>
#include <cstdio>

namespace dynakv::cli {

bool isConfirmed(Effect effect, const QByteArray &question, bool hasYes)
{
    const bool hasTerminal = console::isTerminal(stdin);
    if (hasYes || (!hasTerminal && effect == Effect::Change))
        return true;
    if (!hasTerminal) {
        printNote(question + " Confirm with --yes.");
        return false;
    }
    std::fputs((safe(question) + " [y/N] ").constData(), stderr);
    std::array<char, 16> answer = {};
    return std::fgets(answer.data(), answer.size(), stdin) &&
           (answer[0] == 'y' || answer[0] == 'Y');
}

} // namespace dynakv::cli

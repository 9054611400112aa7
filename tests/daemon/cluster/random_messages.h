// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"

#include <QRandomGenerator>

namespace dynakv::cluster {

/// Generates messages with random content in every field. The same seed gives the same messages.
class RandomMessages
{
public:
    explicit RandomMessages(quint32 seed)
        : m_random(seed)
    {
    }

    /// \a index selects the alternative of core::Message.
    core::Message message(std::size_t index);
    core::MemberRecord member();
    core::Record record();
    /// Sorted by id.
    std::vector<core::RevokedToken> revokedTokens();

private:
    quint64 any();
    /// Returns small numbers as well as very large ones, because CBOR encodes them differently.
    quint64 number();
    bool coin() { return m_random.bounded(2) == 1; }
    QByteArray bytes(int min, int max);
    QByteArray host();
    core::TreeRoots hashes();
    core::LeafSet leafSet();
    std::optional<core::VersionSet> versionSet();
    core::ForwardedGroup forwardedGroup();
    core::WriteOutcome outcome();
    core::Layout layout();
    core::ListReply listReply();

    QRandomGenerator m_random;
};

} // namespace dynakv::cluster

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QColor>
#include <QIcon>
#include <QString>

#include <array>

namespace dynakv::admin {

/// A colour that helps users to tell their clusters apart. It is always shown with a name.
/// Its mark is a bookmark, because round marks in red, orange and green show health.
struct ClusterColour
{
    QString id = {};   ///< Name in the settings; empty for no colour.
    QString word = {}; ///< Name for the user.
    QColor colour = {};
};

std::array<ClusterColour, 9> clusterColours();
/// Returns an invalid colour for an empty or unknown \a id.
QColor clusterColour(const QString &id);
/// Returns a bookmark in this colour, or the icon of a cluster if \a id has no colour.
QIcon clusterIcon(const QString &id);

} // namespace dynakv::admin

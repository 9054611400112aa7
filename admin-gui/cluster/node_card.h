// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/tokens.h"

#include <QAbstractButton>

#include <optional>

class QPushButton;

namespace dynakv::admin {

/// What the picture shows of one node.
struct NodeFace
{
    /// The state of its process, if this window has started it.
    enum class Process : quint8 { Foreign, Running, Stopped };

    static constexpr qsizetype kRatesMax = 40;

    QByteArray id = {};
    QByteArray address = {};
    QString zone = {};
    QByteArray icon = {};
    Tone tone = Tone::Text;
    QString state = {};
    std::optional<qint64> memoryPermille = {};
    std::optional<qint64> requestsPerSecond = {};
    std::optional<qint64> keys = {};
    qint64 partitions = 0;
    QList<qint64> recentRates = {}; ///< Requests a second for the small chart, the oldest first.
    QString copy = {};   ///< Its version of the key that the user looks for. Replaces the load.
    QString detail = {}; ///< The text of the tool tip.
    bool isDimmed = false;
    bool mayForget = false;
    Process process = Process::Foreign;
    bool operator==(const NodeFace &) const = default;
};

/// One node in the picture, with the buttons for what can be done to it now. A click or the space
/// key selects the node. A low card shows less.
class NodeCard final : public QAbstractButton
{
    Q_OBJECT
public:
    explicit NodeCard(QWidget *parent);

    void setFace(const NodeFace &face);
    [[nodiscard]] const NodeFace &face() const { return m_face; }

Q_SIGNALS:
    void forgetRequested();
    /// The user wants to stop the process if it runs, and otherwise to start it.
    void powerRequested();

protected:
    void paintEvent(QPaintEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;

private:
    [[nodiscard]] bool isSmall() const { return height() < 70; }
    void placeButtons();
    void paintLoad(QPainter &painter, const QRect &row) const;
    void paintRates(QPainter &painter, const QRectF &box) const;

    NodeFace m_face;
    QPushButton *m_power;
    QPushButton *m_forget;
};

} // namespace dynakv::admin

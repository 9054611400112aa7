// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/editing/tab_memory.h"

#include "admin-gui/connection/private_file.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/editing/value_tabs.h"

#include <QCborArray>

namespace dynakv::admin {
namespace {

using namespace Qt::StringLiterals;

QCborMap mapOfDraft(const ValuePanel::Draft &draft)
{
    return {{"base"_L1, draft.base.bytes},
            {"raw"_L1, draft.base.isRaw},
            {"type"_L1, draft.base.contentType},
            {"version"_L1, draft.base.version},
            {"text"_L1, draft.text},
            {"is_text"_L1, draft.kind == ValueKind::Text},
            {"one_line"_L1, draft.isOnOneLine}};
}

ValuePanel::Draft draftOfMap(const QCborMap &map)
{
    return {{map["base"_L1].toByteArray(), map["raw"_L1].toBool(), map["type"_L1].toByteArray(),
             map["version"_L1].toByteArray()},
            map["text"_L1].toByteArray(),
            map["is_text"_L1].toBool() ? ValueKind::Text : ValueKind::Json,
            map["one_line"_L1].toBool()};
}

} // namespace

TabMemory::TabMemory(Session &session, ValueTabs &tabs)
    : m_session(session)
    , m_tabs(tabs)
{
    m_timer.setSingleShot(true);
    m_timer.callOnTimeout(this, &TabMemory::save);
    const auto saveSoon = [this] {
        if (!m_timer.isActive())
            m_timer.start(2000);
    };
    connect(&tabs, &ValueTabs::stateChanged, this, saveSoon);
    connect(&session, &Session::placeChanged, this, saveSoon);
}

void TabMemory::start()
{
    m_path = privatePathOf(m_session.status().clusterId, "tabs");
    m_lock.emplace(m_path + ".lock"_L1).setStaleLockTime(0);
    const QCborMap saved = m_saved = readPrivateFile(m_path);
    QByteArrayList favourites;
    for (const auto &key : saved["favourites"_L1].toArray())
        favourites += key.toByteArray();
    m_tabs.setFavourites(favourites);
    if (!m_lock->tryLock(0))
        return m_lock.reset();
    for (const auto &each : saved["tabs"_L1].toArray()) {
        const QCborMap tab = each.toMap();
        const QByteArray key = tab["key"_L1].toByteArray();
        m_tabs.addEmpty();
        if (tab.contains("text"_L1))
            m_tabs.current().openDraft(key, draftOfMap(tab));
        else
            m_tabs.open(key);
    }
    if (const QByteArray key = saved["current"_L1].toByteArray(); !key.isEmpty())
        m_tabs.open(key);
    if (saved.contains("place"_L1))
        m_session.setPlace(Place::of(saved["place"_L1].toByteArray()));
}

QCborMap TabMemory::content() const
{
    QCborArray tabs;
    for (const ValuePanel *panel : m_tabs.panels()) {
        QCborMap tab = panel->draft().transform(mapOfDraft).value_or(QCborMap());
        tab["key"_L1] = panel->document().key();
        if (panel->document().isOpen())
            tabs.append(tab);
    }
    QCborArray favourites;
    for (const QByteArray &key : m_tabs.favourites())
        favourites.append(key);
    return {{"place"_L1, m_session.place().prefix()},
            {"tabs"_L1, tabs},
            {"current"_L1, m_tabs.current().document().key()},
            {"favourites"_L1, favourites}};
}

bool TabMemory::save()
{
    if (!m_lock)
        return false;
    if (const QCborMap now = content(); now != m_saved) {
        if (!writePrivateFile(m_path, now))
            return false;
        m_saved = now;
    }
    return std::ranges::all_of(m_tabs.panels(), [](const ValuePanel *panel) {
        return !panel->document().isBusy() && (!panel->isModified() || panel->draft());
    });
}

void TabMemory::stop()
{
    save();
    m_lock.reset();
}

} // namespace dynakv::admin

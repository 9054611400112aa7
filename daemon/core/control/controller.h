// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/parts.h"

namespace dynakv::core {

/// Makes one kind of decision that needs several parts. It owns the state of that decision, and may
/// change the context. It uses only the controllers that its constructor takes.
class Controller
{
public:
    Controller(NodeContext &node, Parts &parts)
        : m_node(node)
        , m_parts(parts)
    {
    }

protected:
    NodeContext &m_node;
    Parts &m_parts;
};

/// What a controller causes for the whole node, also for the controllers that use it. The node
/// passes these on before the call returns.
class NodeEvents
{
public:
    virtual void linkEstablished(Link &link, const Turn &turn) = 0;
    virtual void linkLost(const Link &link, const Turn &turn) = 0;
    virtual void adoptLayout(const Layout &layout, const Turn &turn) = 0;
    virtual void forgetMember(NodeId member, const Turn &turn) = 0;
    virtual void reviewReadiness(const Turn &turn) = 0;

protected:
    virtual ~NodeEvents() = default;
};

} // namespace dynakv::core

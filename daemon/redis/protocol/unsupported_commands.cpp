// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/unsupported_commands.h"

namespace dynakv::redis {
namespace {

/// Each name in these lists has a space on both sides.
constexpr QByteArrayView kUnsupportedNames =
    " acl arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget"
    " armset arnext arop arring arscan arseek arset asking bgrewriteaof bgsave cluster debug dump"
    " failover fcall fcall_ro function geoadd geodist geohash geopos georadius georadius_ro"
    " georadiusbymember georadiusbymember_ro geosearch geosearchstore hexpire hexpireat hexpiretime"
    " hgetdel hgetex hotkeys hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl increx"
    " lastsave latency lcs lolwut migrate module monitor move msetex object pfdebug pfselftest"
    " psync randomkey readonly readwrite replconf replicaof restore restore-asking save shutdown"
    " slaveof spublish ssubscribe sunsubscribe swapdb sync trimslots vadd vcard vdim vemb vgetattr"
    " vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim wait waitaof xackdel xcfgset"
    " xdelex xidmprecord xnack ";
constexpr QByteArrayView kUnsupportedSubcommands =
    " client|caching client|getredir client|help"
    " client|no-evict client|no-touch client|pause client|reply client|tracking"
    " client|trackinginfo client|unblock client|unpause command|getkeys command|getkeysandflags"
    " command|help config|help config|resetstat config|rewrite pubsub|help pubsub|shardchannels "
    "pubsub|shardnumsub script|debug script|help"
    " memory|doctor memory|help memory|malloc-stats memory|purge memory|stats slowlog|help"
    " sentinel|ckquorum sentinel|config sentinel|failover sentinel|flushconfig sentinel|info-cache"
    " sentinel|is-master-down-by-addr sentinel|monitor sentinel|myid sentinel|remove"
    " sentinel|reset sentinel|set xgroup|help xinfo|help ";
/// The commands of a module begin with its name and a dot.
constexpr QByteArrayView kModuleNames = " bf cf cms ft json tdigest topk ts ";

bool isListedIn(QByteArrayView list, const QByteArray &name)
{
    return !name.contains(' ') && list.contains(QByteArray(' ' + name.toLower() + ' '));
}

} // namespace

QByteArray unsupportedName(const QByteArray &name)
{
    constexpr qsizetype kNameBytesMax = 40;
    if (name.size() > kNameBytesMax)
        return {};
    if (const qsizetype dot = name.indexOf('.'); dot > 0)
        return isListedIn(kModuleNames, name.first(dot)) ? name.first(dot).toUpper().append(".*")
                                                         : QByteArray();
    return isListedIn(kUnsupportedNames, name) || isListedIn(kUnsupportedSubcommands, name)
               ? name.toUpper().replace('|', ' ')
               : QByteArray();
}

QByteArrayList unsupportedSubcommands()
{
    return kUnsupportedSubcommands.toByteArray().trimmed().split(' ');
}

} // namespace dynakv::redis

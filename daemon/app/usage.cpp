// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/usage.h"

#include "daemon/app/start_failure.h"
#include "shared/base/commit.h"

namespace dynakv::app {
namespace {

constexpr const char *kHelp =
    R"(dynakvd - one node of a DynaKV cluster

EXAMPLES
  dynakvd 127.0.0.1:6660                    start a new cluster on this machine
  dynakvd 127.0.0.1:6661 127.0.0.1:6660     start a second node that joins the first
  dynakvd 0.0.0.0:6660 a:6660 b:6660 c:6660 --cluster-secret-file cluster.secret
                                            the same command on three machines a, b and c: they
                                            become one cluster
  dynakv status                             use the running cluster: see dynakv --help

USAGE
  dynakvd LISTEN [JOIN...] [OPTIONS]        run a node

  These commands work on the files of a node that is stopped:
  dynakvd verify FILE [--json]              check every byte of a storage.db or a backup
  dynakvd recover --prefix|--salvage FILE NEW
                                            copy the intact part of a damaged file to NEW: what
                                            is before the damage, or everything intact
  dynakvd set-aside --data-dir DIR          rename the data file of a node that was forgotten or
                                            left, so that a new node can use the directory
  dynakvd export FILE...|DIR [--prefix P] [--output NDJSON] [--partial]
                                            write the keys and values of the files of stopped
                                            members as JSON lines, for dynakv import; --partial
                                            accepts files that lack a part of the cluster's keys

  LISTEN  HOST:PORT of the REST API of this node.
  JOIN    HOST:APIPORT[/CLUSTERPORT] of members to join. If all of these nodes are new and have
          the same list, they start a new cluster as soon as all of them run.

OPTIONS OF A NODE
  --data-dir DIR            where storage.db lives (default: dynakv-PORT in the working directory)
  --cluster-port PORT       port for other nodes (default: API port + 10000, or - 10000)
  --redis-port PORT         also serve Redis clients at this port, such as 6379 (default: off)
  --cluster-secret-file FILE
                            the secret of the cluster, the same file on all nodes: clients need
                            HTTPS and a token, and nodes encrypt what they send each other. Make it
                            with: dynakv secret FILE
  --tls-cert FILE           another certificate, for clients that ask for a host name, such as
                            browsers. Read again when it changes. Needs --cluster-secret-file
  --tls-key FILE            the private key of that certificate
  --advertise HOST[:PORT]   API address for other nodes and clients (default: detected)
  --cluster-size N          how many new nodes start a cluster. Needed only if one JOIN name has the
                            IP addresses of several nodes
  --zone NAME               the rack or room of this machine. Copies of a key go to different zones
  --durability MODE         when to acknowledge a write: sync (default; it is on disk), interval
                            (written, on disk within a second), os (written), memory (no file)
  --write-replicas N        how many nodes must store a write before it is acknowledged: reachable
                            (default; all that have the key and are up and not slow), quorum, all or
                            a number. A request can override it with ?w=
  --read-replicas N         how many nodes to ask when a key is read: quorum, all or a number
                            (default: 1). A request can override it with ?r=
  --max-memory SIZE         memory for the data: 512M, 4G or a share of the machine's or container's
                            memory such as 50% (default: 70%). Writes are refused at 95 % of it
  --max-value-bytes SIZE    largest value, for example 512K (default: 1M; at most 16M)
  --purge-after-s S         seconds to keep records of deleted and expired keys (default: 300)
  --no-retiring             never purge them without a dead member, even if they fill the memory
  --max-connections N       client connections (default: 1024); then idle ones are closed
  --http-threads N          threads for client requests (default: half of the cores, 1 to 8)
  --allowed-host NAME       accept this name in a request's Host header; repeatable
  --allowed-origin ORIGIN   let web pages of this origin use the API (CORS); repeatable
  --insecure-allow-remote   without a secret, allow a LISTEN address that other machines can reach.
                            They can read and change everything then
  --exit-with-stdin         exit when standard input is closed, so that the node ends with the
                            program that started it
  --log-level RULES         debug, info (default), warning or error; per part: info,cluster=debug
  --log-format FORMAT       text (default) or json
  --slow-request-ms MS      log requests that take longer than this (default: 1000; 0: none)
  --config FILE             file with lines of "name = value"; the names are those above without --,
                            and listen and join
  --version, --help

  You can also set options of a node in the environment: DYNAKV_DATA_DIR for --data-dir, and
  DYNAKV_LISTEN and DYNAKV_JOIN. DYNAKV_LOG is short for DYNAKV_LOG_LEVEL. The command line wins
  over the environment, and the environment over the file.

EXIT CODES
  0 stopped normally   2 wrong options   65 storage.db is damaged or newer than this program
  69 address in use or not available   73 data directory cannot be created, written or locked
  74 input/output error   78 refused as unsafe   130 stopped by a second Ctrl-C
  verify: 0 intact, 1 torn end (the next start repairs it), 65 damaged
  recover, restore, set-aside, export: 0 done, 65, 73 and 74 as above
  set-aside: 78 this node was not forgotten
)";

} // namespace

void print(std::FILE *stream, const QByteArray &text)
{
    std::fwrite(text.constData(), 1, static_cast<std::size_t>(text.size()), stream);
}

int printHelp()
{
    std::fputs(kHelp, stdout);
    return static_cast<int>(ExitCode::Done);
}

int printUsageError()
{
    std::fputs("dynakvd: no LISTEN address, for example: dynakvd 127.0.0.1:6660\n\n", stderr);
    std::fputs(kHelp, stderr);
    return static_cast<int>(ExitCode::Usage);
}

int printVersion()
{
    std::printf("dynakvd %s (commit %s, Qt %s)\n", DYNAKV_VERSION, base::commitId(), qVersion());
    return static_cast<int>(ExitCode::Done);
}

} // namespace dynakv::app

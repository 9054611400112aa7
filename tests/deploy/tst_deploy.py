# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the files of deploy/, and the generated client of tests/examples, with real nodes."""

import contextlib
import csv
import glob
import gzip
import json
import os
import pathlib
import plistlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import unittest.mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "support"), str(HERE.parent / "redis")]
import real_nodes
import resp
from real_nodes import wait_for

HOST = real_nodes.ADDRESSES[0].split(":")[0]
BACKUP_SCRIPT = real_nodes.ROOT / "deploy/dynakv-backup.sh"
BACKUPS = pathlib.Path("dynakv-backup")
BACKUP_METRICS = pathlib.Path("node-exporter/dynakv-backup.prom")


def shell(command):
    return subprocess.run(command, shell=True, text=True, stdout=subprocess.PIPE).stdout


def install(name):
    """Copies a file of deploy/ to the current directory, with shorter times."""
    text = (real_nodes.ROOT / "deploy" / name).read_text()
    text = re.sub("/etc/(nginx|haproxy)", os.getcwd(), text)
    text = re.sub(r"(_interval|for): \w+", r"\1: 2s", text)
    pathlib.Path(name).write_text(text)
    return text


def run_backup_service(**environment):
    """Runs the command of the service, with its files in the current directory. Returns the exit code.

    Like systemd, it gives the command no input, no HOME and no capabilities, and ignores SIGPIPE.
    """
    unit = re.sub("/(var/lib/prometheus|var/lib)/", "", install("dynakv-backup.service"))
    arguments = re.search("^ExecStart=(.*)", unit, re.M)[1].split()[1:]
    environment = {"PATH": os.environ["PATH"], "DYNAKV_ACCESS_FILE": "backup.access", **environment}
    as_service = ["setpriv", "--no-new-privs", "--bounding-set=-all", "env", "--ignore-signal=PIPE"]
    return subprocess.call([*as_service, BACKUP_SCRIPT, *arguments], env=environment, stdin=subprocess.DEVNULL,
                           start_new_session=True)


def token_in(access_file):
    return pathlib.Path(access_file).read_text().split()[2]


def query(expression):
    """Returns the labels of each result. A quantile without any samples is NaN, and does not count."""
    answer = shell(f"curl -sf 127.0.0.1:9090/api/v1/query --data-urlencode 'query={expression}'")
    rows = json.loads(answer)["data"]["result"] if answer else []
    return [row["metric"] for row in rows if row["value"][1] != "NaN"]


def firing_alerts():
    """Returns the severity of each alert. Leaves out all problems but `down`, because a busy machine causes some."""
    return {alert["alertname"]: alert["severity"] for alert in query('ALERTS{alertstate="firing",code=~"|down"}')}


class Deploy(real_nodes.NodeTest):
    def test_generated_clients_write_and_read(self):
        self.start("dynakvd", "127.0.0.1:6660", "--log-level", "warning")
        shell("dynakv health --wait 2m")
        subprocess.check_call(["node", real_nodes.ROOT / "build/examples/typed.mjs"])

    def test_promtool_accepts_metrics(self):
        self.start("dynakvd", "127.0.0.1:6660", "--log-level", "warning")
        shell("dynakv health --wait 2m")
        metrics = shell("curl -sf 127.0.0.1:6660/metrics")
        self.assertIn("dynakv_store_keys", metrics)
        subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True, check=True)

    def test_alert_rules_pass_their_unit_tests(self):
        subprocess.check_call(["promtool", "test", "rules", HERE / "alerts_test.yml"])

    def start_monitored_cluster(self):
        nodes = self.start_cluster("--redis-port", str(resp.PORT))
        self.dynakv("token", "prometheus.access", "--monitor")
        pathlib.Path("prometheus.token").write_text(token_in("prometheus.access"))
        self.dynakv("token", "backup.access", "--read-all")
        BACKUP_METRICS.parent.mkdir()
        wait_for(run_backup_service, 0)
        self.start("prometheus-node-exporter", "--collector.disable-defaults", "--collector.textfile",
                   f"--collector.textfile.directory={BACKUP_METRICS.parent}", "--log.level=error")
        install("prometheus.yml")
        install("alerts.yml")
        self.start("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--log.level=error")
        wait_for(lambda: len(query("up == 1")), 4)
        return nodes

    def connect_to_redis(self, access_file):
        """Connects to the first node."""
        redis = resp.Connection(HOST, tls=ssl.create_default_context(cafile="prometheus.access"))
        self.addCleanup(redis.close)
        self.assertEqual(redis.call("AUTH", token_in(access_file)).value, b"OK")
        return redis

    def test_each_query_has_data_and_lost_node_warns(self):
        nodes = self.start_monitored_cluster()
        rules = json.loads(shell("curl -sf 127.0.0.1:9090/api/v1/rules"))["data"]["groups"][0]["rules"]
        self.assertEqual(len(rules), install("alerts.yml").count("alert:"))
        # Without its threshold or its absent(), each rule must have data in a healthy cluster.
        queries = [re.sub(r"^absent| (==|>) [\d.]+$", "", rule["query"]) for rule in rules]
        panels = json.loads(install("grafana.json"))["panels"]
        queries += [target["expr"] for panel in panels for target in panel["targets"]]
        queries = [each.replace("$job", "dynakv").replace("$__rate_interval", "1m") for each in queries]
        self.dynakv("token", "app.access", "--write-all")
        redis = self.connect_to_redis("app.access")

        def queries_without_data():
            redis.call("INCR", "calls")
            self.dynakv("put", "k", "1")
            return [each for each in queries if not query(each)]

        wait_for(queries_without_data, [])
        nodes[0].kill()
        wait_for(firing_alerts, {"DynaKVNodeDown": "warning", "DynaKVNeedsAttention": "warning"})

    def test_alert_names_expiring_token(self):
        self.start_monitored_cluster()
        # This token was made 85 days ago, so it has five days left.
        past = {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME": "-85d",
                "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        with unittest.mock.patch.dict(os.environ, past):
            self.dynakv("token", "shop.access", "--read-all", "--expires", "90d")
        self.connect_to_redis("shop.access").call("GET", "k")
        wait_for(lambda: [alert["name"] for alert in query('ALERTS{alertname="DynaKVTokenExpires"}')], ["shop"])
        wait_for(lambda: bool(query('dynakv_cluster_problems{code="token_expiring"} > 0')))
        self.assertEqual(query('ALERTS{code="token_expiring"}'), [])

    def test_redis_exporter_reports_keys_and_memory(self):
        self.start("dynakvd", "127.0.0.1:6660", "--redis-port", str(resp.PORT), "--log-level", "warning")
        shell("dynakv health --wait 2m")
        redis = resp.Connection("127.0.0.1")
        self.addCleanup(redis.close)
        redis.pipeline([["SET", "a", 1], ["SET", "b", 2], ["SELECT", 3], ["SET", "c", 3]])
        self.start("prometheus-redis-exporter", "-redis.addr", f"redis://127.0.0.1:{resp.PORT}")

        def read(*names):
            samples = dict(re.findall(r"^(redis_\S+) (\S+)$", shell("curl -sf 127.0.0.1:9121/metrics"), re.M))
            return [float(samples.get(name, 0)) for name in names]

        wait_for(lambda: read("redis_up", 'redis_db_keys{db="db0"}', 'redis_db_keys{db="db3"}'), [1, 2, 1])
        self.assertNotIn(0, read("redis_memory_used_bytes", "redis_memory_max_bytes", "redis_commands_processed_total"))

    def test_lost_majority_and_failed_requests_are_critical(self):
        nodes = self.start_monitored_cluster()
        self.dynakv("token", "app.access", "--write-all")

        def critical_alerts():
            return {name for name, severity in firing_alerts().items() if severity == "critical"}

        def count():
            shell(f"curl -s --cacert app.access -H @app.access -X POST https://{HOST}:6660/key/calls?add=1")
            # A node without a majority closes its connections, so that Sentinel clients go elsewhere.
            with contextlib.suppress(OSError), contextlib.closing(self.connect_to_redis("app.access")) as redis:
                redis.call("INCR", "calls")

        wait_for(lambda: query("dynakv_ready == 1") and critical_alerts(), set())
        for node in nodes[1:]:
            node.kill()
        wait_for(critical_alerts, {"DynaKVNoMajority"})
        wait_for(lambda: count() or critical_alerts(), {"DynaKVNoMajority", "DynaKVRestErrors", "DynaKVRedisErrors"})
        # The unit tests assume that a total outage leaves only `up`.
        nodes[0].kill()
        wait_for(lambda: [len(query("up == 0")), query("dynakv_ready")], [3, []])
        self.assertIn("DynaKVNoMajority", critical_alerts())

    def check_proxy(self, name, *command):
        """Checks keys and events, and kills the node in use. Returns the start of a curl command, and the nodes."""
        # This is step 2 of a change of the secret. The nodes still use the second certificate of the access file.
        shell("cp cluster.secret old.secret && dynakv secret new.secret && cat new.secret >>cluster.secret")
        nodes = self.start_cluster()
        shell("cat new.secret old.secret >cluster.secret")
        self.dynakv("token", "app.access", "--write-all")
        shell(re.search("#   (.* authority.pem)", pathlib.Path(name).read_text())[1])
        shell("openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout - 2>/dev/null >proxy.pem")
        self.start(*command)
        curl = "curl -sN --cacert proxy.pem -H @app.access https://localhost"
        wait_for(lambda: '"key":"a//b"' in shell(curl + """/key/a//b?w=all -X PUT -d '{"value":1}'"""))
        watch = self.start(*(curl + "/v1/watch -m 120").split(), stdout=subprocess.PIPE)
        self.assertEqual(watch.stdout.readline(), "event: bookmark\n")
        sockets = shell("ss -Htn dport = :6660")
        used = max(nodes, key=lambda node: sockets.count(node.args[1]))
        used.kill()
        used.wait()
        return curl, nodes

    def check_event_source_reconnects(self, curl):
        """Checks the answers of a proxy that reaches no node."""
        ask = lambda path: shell(f"{curl}{path} -H 'Accept: text/event-stream' -o /dev/null"
                                 " -w '%{http_code} %{content_type}'")
        self.assertEqual(ask("/v1/watch?prefix=a"), "200 text/event-stream")
        self.assertRegex(ask("/readyz"), "^50[23] ")

    def test_haproxy_passes_keys_and_events_and_avoids_lost_node(self):
        install("haproxy.cfg")
        curl, nodes = self.check_proxy("haproxy.cfg", "haproxy", "-q", "-n", "100", "-f", "haproxy.cfg")
        wait_for(lambda: shell(curl + "/key/a//b"), '{"value":1}')
        for node in nodes:
            node.kill()
        wait_for(lambda: '"code":"overload"' in shell(curl + "/version"), True)
        self.check_event_source_reconnects(curl)

    def test_haproxy_shares_its_connections_between_clients(self):
        pathlib.Path("haproxy.cfg").write_text("global\n stats socket unix@stats\n" + install("haproxy.cfg"))
        curl, _ = self.check_proxy("haproxy.cfg", "haproxy", "-q", "-n", "100", "-f", "haproxy.cfg")

        def is_connection_reused():
            shell(curl + "/version")
            with socket.socket(socket.AF_UNIX) as stats:
                stats.connect("stats")
                stats.sendall(b"show stat\n")
                return any(int(row["reuse"] or 0) for row in csv.DictReader(stats.makefile()))

        wait_for(is_connection_reused)

    def test_nginx_passes_keys_and_events_and_avoids_lost_node(self):
        paths = "".join(f"{name}_temp_path .;" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        pathlib.Path("main.conf").write_text("daemon off; master_process off; user root; pid pid; events {}"
                                             f"http {{ access_log off; {paths}\n{install('nginx.conf')} }}")
        curl, nodes = self.check_proxy("nginx.conf", "nginx", "-p", os.getcwd(), "-e", "stderr", "-c", "main.conf")
        self.assertIn('"key":"a//b"', shell(curl + """/key/a//b -X PUT -d '{"value":2}'"""))
        self.assertEqual(shell(curl + "/key/a//b"), '{"value":2}')
        # After this, nginx avoids all nodes. It must still find the first one that is back.
        for node in nodes:
            node.kill()
            node.wait()
        for _ in nodes:
            self.assertIn("502", shell(curl + "/version"))
        self.check_event_source_reconnects(curl)
        self.start(*nodes[-1].args)
        wait_for(lambda: subprocess.call(["curl", "-skfo", os.devnull, f"https://{nodes[-1].args[1]}/livez"]) == 0)
        self.assertIn('"version"', shell(curl + "/version"))


class Backups(real_nodes.NodeTest):
    def prepare(self, size, year=2001):
        """Starts a cluster with one key. Returns its nodes, and the paths of eight earlier backups."""
        nodes = self.start_cluster(size=size)
        self.dynakv("put", "kept", "yes")
        self.dynakv("token", "backup.access", "--read-all")
        earlier = [BACKUPS / f"dynakv-{year}010{day}T030000Z.backup.gz" for day in range(1, 9)]
        for path in *earlier, BACKUP_METRICS:
            path.parent.mkdir(exist_ok=True)
            path.write_text("earlier")
        return nodes, earlier

    def check_failure_changes_nothing(self, **environment):
        files = lambda: {path: path.read_bytes() for path in [*BACKUPS.iterdir(), *BACKUP_METRICS.parent.iterdir()]}
        before = files()
        self.assertNotEqual(run_backup_service(**environment), 0)
        self.assertEqual(files(), before)

    def test_last_seven_are_kept_and_new_one_restores(self):
        _, earlier = self.prepare(1)
        (foreign := BACKUPS / "dynakv-before-upgrade.backup.gz").touch()
        self.assertEqual(run_backup_service(), 0)
        *kept, newest, last = sorted(BACKUPS.iterdir())
        self.assertEqual([kept, last], [earlier[2:], foreign])
        self.assertEqual([path.stat().st_mode & 0o777 for path in (newest, BACKUP_METRICS)], [0o600, 0o644])
        self.assertRegex(BACKUP_METRICS.read_text(), r"\ndynakv_backup_last_success_timestamp_seconds \d{10}\n$")
        self.assertIn(b'"kept"', gzip.decompress(newest.read_bytes()))
        self.dynakv("delete", "kept")
        self.dynakv("restore", newest, "--overwrite")
        self.assertEqual(self.dynakv("get", "kept").strip(), b"yes")

    def test_large_backup_also_deletes_old_ones(self):
        _, earlier = self.prepare(1)
        lines = (json.dumps({"key": f"user/{number}", "value": os.urandom(100).hex()}) for number in range(50_000))
        pathlib.Path("users.ndjson").write_text("\n".join(lines) + "\n")
        self.dynakv("import", "users.ndjson", "--overwrite")
        self.assertEqual(run_backup_service(), 0)
        *kept, newest = sorted(BACKUPS.iterdir())
        self.assertEqual(kept, earlier[2:])
        self.assertEqual(gzip.decompress(newest.read_bytes()).count(b'{"key":"user/'), 50_000)

    def test_backup_needs_no_node_exporter(self):
        self.prepare(1)
        shutil.rmtree(BACKUP_METRICS.parent)
        self.assertEqual(run_backup_service(), 0)
        self.assertIn(b'"kept"', gzip.decompress(max(BACKUPS.iterdir()).read_bytes()))

    def test_backup_without_keys_deletes_no_other(self):
        _, earlier = self.prepare(1)
        self.dynakv("history", "--keep", "5", "--prefix", "")  # The versions of deleted keys do not count.
        self.dynakv("delete", "kept")
        self.assertEqual(run_backup_service(), 0)
        self.assertEqual(sorted(BACKUPS.iterdir())[:-1], earlier)

    def test_new_backup_stays_after_clock_was_set_back(self):
        _, earlier = self.prepare(1, year=9001)
        self.assertEqual(run_backup_service(), 0)
        newest, *kept = sorted(BACKUPS.iterdir())
        self.assertNotIn(newest, earlier)
        self.assertEqual(kept, earlier[2:])

    def test_backup_without_majority_or_nodes_changes_nothing(self):
        nodes, _ = self.prepare(3)
        wait_for(run_backup_service, 0)
        for lost in nodes[1:], nodes[:1]:
            for node in lost:
                node.kill()
                node.wait()
            self.check_failure_changes_nothing()

    def test_damaged_backup_changes_nothing(self):
        self.prepare(1)
        os.mkdir("bin")
        pathlib.Path("bin/gzip").write_text(f"#!/bin/sh\nsed s/kept/lost/ | {shutil.which('gzip')}\n")
        os.chmod("bin/gzip", 0o755)
        self.check_failure_changes_nothing(PATH=f"{os.getcwd()}/bin:{os.environ['PATH']}")
        self.assertEqual(run_backup_service(), 0)

    def test_systemd_accepts_units(self):
        service = install("dynakv-backup.service").replace("ExecStart=dynakv-backup", f"ExecStart={BACKUP_SCRIPT}")
        pathlib.Path("dynakv-backup.service").write_text(service)
        install("dynakv-backup.timer")
        result = subprocess.run(["systemd-analyze", "verify", "--man=no", "./dynakv-backup.service",
                                 "./dynakv-backup.timer"], capture_output=True, text=True)
        # A wrong setting is only a warning.
        self.assertEqual([result.returncode, re.findall(".*dynakv-backup.*", result.stderr)], [0, []], result.stderr)


class Installation(real_nodes.NodeTest):
    def test_each_service_manager_restarts_a_node_without_its_address(self):
        def read(path):
            return (real_nodes.ROOT / path).read_text()

        code = subprocess.call(["dynakvd", "10.0.0.9:6660", "--cluster-secret-file", "cluster.secret"])
        self.assertEqual(code, 69)
        unit = dict(re.findall(r"^(\w+)=(.*)", read("installer/linux/systemd/dynakvd.service"), re.M))
        self.assertEqual([unit["Restart"], unit["StartLimitIntervalSec"]], ["on-failure", "0"])
        self.assertNotIn(str(code), unit["RestartPreventExitStatus"].split())
        launchd = plistlib.loads(read("installer/macos/org.dynakv.dynakvd.plist").encode(), fmt=plistlib.FMT_XML)
        self.assertEqual(launchd["KeepAlive"], {"SuccessfulExit": False})
        self.assertIn("keep_alive successful_exit: false", read("installer/macos/dynakv.rb.in"))
        # Windows repeats the last action of this list.
        self.assertRegex(read("installer/windows/service.nsh"), r"actions= \S*restart/\d+'")
        self.assertIn("restart: unless-stopped", read("compose.yaml"))

    def test_toolchain_takes_the_compiler_of_the_processor(self):
        def write_program(path, command):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"#!/bin/sh\n{command}\n")
            path.chmod(0o755)

        for processor, platform in {"x86_64": "linux-64", "aarch64": "linux-aarch64"}.items():
            with self.subTest(processor):
                # .ci/tool.sh finds this package installed, so nothing is downloaded.
                root = pathlib.Path(processor).resolve()
                package = root / "build/tools/gcc"
                for name in "cc", "gcc", "c++", "g++":
                    write_program(package / f"bin/{processor}-conda-linux-gnu-{name}", f"echo {name} {processor}")
                write_program(package / "lib/gcc/target/16/specs", "")
                (package / "requested").write_text(f"gxx_impl_{platform}=16")
                write_program(root / "bin/uname", f"echo {processor}")
                write_program(root / "bin/micromamba", "exit 1")
                shutil.copytree(real_nodes.ROOT / ".ci", root / ".ci")
                output = shell(f"PATH={root}/bin:$PATH && $({root}/.ci/toolchain.sh gcc)/g++")
                self.assertEqual(output, f"g++ {processor}\n")


real_nodes.main()

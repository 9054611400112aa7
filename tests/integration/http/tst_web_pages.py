# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends the requests of a browser to a protected node: for its start page, and from pages of other origins."""

import contextlib
import http.client
import pathlib
import ssl
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent.parent / "support"))
import real_nodes

ORIGIN = "https://app.example.org"


class WebPages(real_nodes.NodeTest):
    def start_with_token(self, *options):
        self.start_cluster(*options, size=1)
        self.dynakv("token", "page.access", "--write", "a")
        self.token = "Bearer " + pathlib.Path("page.access").read_text().split()[2]

    def ask(self, method, path, body=None, **headers):
        tls = ssl.create_default_context(cafile="page.access")
        with contextlib.closing(http.client.HTTPSConnection(real_nodes.ADDRESSES[0], context=tls)) as connection:
            connection.request(method, path, body, {name.replace("_", "-"): text for name, text in headers.items()})
            answer = connection.getresponse()
            return answer.status, answer.headers, "" if "watch" in path else answer.read().decode()

    def from_page(self, origin, *request, **headers):
        status, answer, _ = self.ask(*request, Origin=origin, Sec_Fetch_Site="cross-site", **headers)
        return status, answer["Access-Control-Allow-Origin"]

    def test_only_allowed_origin_uses_api(self):
        self.start_with_token("--allowed-origin", "http://localhost:3000",
                              "--allowed-origin", "https://App.example.org:443")
        put = ("PUT", "/key/a", '{"value": 1}')
        status, headers, _ = self.ask("OPTIONS", "/key/a", Origin=ORIGIN)
        self.assertEqual((status, headers["Access-Control-Allow-Headers"]), (204, "Authorization, *"))
        self.assertEqual(headers["Vary"], "Origin")
        real_nodes.wait_for(lambda: self.from_page(ORIGIN, *put, Authorization=self.token), (200, ORIGIN))
        self.assertEqual(self.from_page(ORIGIN, "GET", "/v1/watch?prefix=a", Authorization=self.token), (200, ORIGIN))
        self.assertEqual(self.from_page(ORIGIN, "GET", "/key/b", Authorization=self.token), (403, ORIGIN))
        self.assertEqual(self.from_page(ORIGIN, "GET", "/key/a"), (401, ORIGIN))
        self.assertEqual(self.ask("OPTIONS", "/key/a")[0], 401)
        for other in ("null", "http://app.example.org", ORIGIN + ":444", ORIGIN + ".evil.example"):
            for method in ("OPTIONS", "GET", "DELETE"):
                self.assertEqual(self.from_page(other, method, "/key/a", Authorization=self.token), (403, None))

    def test_invalid_origin_prevents_start(self):
        for origin in ("*", "null", "example.org", "https://", ORIGIN + "/", ORIGIN + ":", ORIGIN + "\r\nX: y"):
            result = subprocess.run(["dynakvd", "127.0.0.1:6660", "--allowed-origin", origin], capture_output=True)
            self.assertEqual(result.returncode, 2)
            self.assertIn(b"is not an origin", result.stderr)

    def test_start_page_hides_version_without_a_token(self):
        self.start_with_token()
        real_nodes.wait_for(lambda: "<b>ready</b>" in self.ask("GET", "/", Accept="text/html,*/*")[2])
        self.assertNotIn("version", self.ask("GET", "/", Accept="text/html")[2])
        self.assertIn("It runs version", self.ask("GET", "/", Accept="text/html", Authorization=self.token)[2])
        self.assertEqual(self.ask("GET", "/")[0], 401)
        self.assertEqual(self.ask("GET", "/version", Accept="text/html")[0], 401)
        self.assertEqual(self.from_page(ORIGIN, "OPTIONS", "/key/a"), (403, None))


real_nodes.main()

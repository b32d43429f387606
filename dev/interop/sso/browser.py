# SPDX-License-Identifier: Apache-2.0
"""Drives a headless Chromium, which can reach only loopback, for the campaigns of single sign-on."""

import contextlib
import json
import os
import shutil
import ssl
import subprocess
import urllib.request
from typing import Any

from cluster import HOST, VarveCluster, http_get

Json = Any  # whatever json.loads returns
BUTTON = "[...document.querySelectorAll('button')].find((button) => button.innerText === '{}')"


def request_json(
    url: str, body: bytes | None, headers: dict[str, str], method: str = "POST", trust: ssl.SSLContext | None = None
) -> Json:
    """Returns None for an empty response."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust))
    with opener.open(urllib.request.Request(url, body, headers, method=method), timeout=120) as response:
        return json.loads(response.read() or "null")


class Browser:
    def __init__(self, node: VarveCluster, driver_port: int) -> None:
        self.node, self.port, self.session = node, driver_port, ""

    def start(self, stack: contextlib.ExitStack, *host_rules: str) -> None:
        """The browser accepts any certificate, because it has no option that adds a CA."""
        log = stack.enter_context((self.node.directory / "chromedriver.log").open("w"))
        stack.callback(subprocess.Popen(["chromedriver", f"--port={self.port}"], stdout=log, stderr=log).kill)
        self.node.wait(1, lambda: http_get(f"http://{HOST}:{self.port}/status"))
        rules = (*host_rules, f"MAP localhost {HOST}", "MAP * ~NOTFOUND", f"EXCLUDE {HOST}")
        arguments = [
            *("--headless", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server"),
            "--disable-background-networking",
            f"--host-resolver-rules={', '.join(rules)}",
            f"--user-data-dir={self.node.directory / 'browser'}",
            *(["--no-sandbox"] if os.geteuid() == 0 else []),
        ]
        chromium = {"binary": shutil.which("chromium"), "args": arguments}
        options = {"goog:chromeOptions": chromium, "acceptInsecureCerts": True}
        self.session = "/" + self.drive("", {"capabilities": {"alwaysMatch": options}})["sessionId"]
        stack.callback(self.drive, "", {}, "DELETE")

    def drive(self, path: str, body: dict, method: str = "POST") -> Json:
        url = f"http://{HOST}:{self.port}/session{self.session}{path}"
        return request_json(url, json.dumps(body).encode(), {"Content-Type": "application/json"}, method)["value"]

    def open(self, url: str) -> None:
        self.drive("/url", {"url": url})

    def script(self, code: str) -> Json:
        return self.drive("/execute/sync", {"script": f"return {code}", "args": []})

    def text(self) -> str:
        return self.script("document.body?.innerText ?? ''")

    def await_text(self, text: str) -> None:
        try:
            self.node.wait(1, lambda: text in self.text(), 60)
        except SystemExit:
            print(f"the page does not show {text!r}, but:\n{self.text()}", flush=True)
            raise

    def click(self, text: str) -> None:
        self.node.wait(1, lambda: self.script(f"!!{BUTTON.format(text)}"), 60)
        self.script(f"{BUTTON.format(text)}.click()")

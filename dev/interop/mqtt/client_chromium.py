# SPDX-License-Identifier: Apache-2.0
"""Serves client_mqttjs.js as a page on loopback, opens it in Chromium, and prints the result that the page posts."""

import http.server
import json
import os
import queue
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

login = {"username": os.getenv("MQTT_USER"), "password": os.getenv("MQTT_PASSWORD")} if os.getenv("MQTT_USER") else {}
PAGES = {
    "/": f"<meta charset=utf-8><script>parameters = {json.dumps([*sys.argv[1:], login])}</script>"
    "<script src=mqtt.js></script><script src=client.js></script>",
    "/mqtt.js": Path(os.environ["NODE_PATH"], "mqtt/dist/mqtt.min.js").read_text(),
    "/client.js": Path(__file__).with_name("client_mqttjs.js").read_text(),
}
results: queue.Queue[str] = queue.Queue()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/html" if self.path == "/" else "text/javascript")
        self.end_headers()
        self.wfile.write(PAGES.get(self.path, "").encode())

    def do_POST(self) -> None:
        results.put(self.rfile.read(int(self.headers["Content-Length"])).decode())

    def log_message(self, *_: object) -> None:
        pass


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as home:
    if login:  # Chromium verifies the node's certificate against the CAs in this database.
        database = Path(home, ".pki/nssdb")
        database.mkdir(parents=True)
        trust = ["certutil", "-d", f"sql:{database}", "-A", "-n", "varve", "-t", "C,,", "-i", os.environ["MQTT_CA"]]
        subprocess.run(trust, check=True)
    command = [
        *("chromium", "--headless", "--no-sandbox", "--disable-gpu", f"--user-data-dir={home}", "--no-proxy-server"),
        *("--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
        f"http://127.0.0.1:{server.server_port}/",
    ]
    quiet = subprocess.DEVNULL
    with subprocess.Popen(command, env={**os.environ, "HOME": home}, stdout=quiet, stderr=quiet) as browser:
        print(results.get())
        browser.terminate()

import http.server, json, sys, threading

held = {}  # shard -> epoch, send the epoch with every write
newest = {}  # shard -> highest epoch, also after a drop
lock = threading.Lock()

class Holder(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        shard = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with lock:
            if shard["epoch"] >= newest.get(shard["id"], 0):  # ignore requests of former participants
                newest[shard["id"]] = shard["epoch"]
                if self.path == "/sm/admin/add-shard":
                    held[shard["id"]] = shard["epoch"]  # shard["spec"]["task"] is the payload
                elif self.path == "/sm/admin/drop-shard":
                    held.pop(shard["id"], None)
        self.do_GET()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"load": 1, "held": held}).encode())

http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Holder).serve_forever()

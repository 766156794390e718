import asyncio
import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import litellm
from failover import URL, NotAcknowledged, embed, equal, run, similar, text
from litellm.caching.caching import Cache


class Embeddings(BaseHTTPRequestHandler):
    """Stands in for OpenAI's embedding endpoint."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        texts = request["input"] if isinstance(request["input"], list) else [request["input"]]
        data = [{"object": "embedding", "index": at, "embedding": embed(one)} for at, one in enumerate(texts)]
        usage = {"prompt_tokens": 1, "total_tokens": 1}
        body = json.dumps({"object": "list", "model": request["model"], "data": data, "usage": usage}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


server = ThreadingHTTPServer(("127.0.0.1", 0), Embeddings)
threading.Thread(target=server.serve_forever, daemon=True).start()
base = f"http://127.0.0.1:{server.server_port}/v1"
os.environ.update(OPENAI_API_BASE=base, OPENAI_BASE_URL=base, OPENAI_API_KEY="made-up")
litellm.telemetry = False


def request(prompt, response):
    """The model replies with `response` unless the cache has an entry."""
    return {"model": "gpt-4o-mini", "messages": [{"role": "user", "content": prompt}], "mock_response": response}


def cached(prompt):
    reply = litellm.completion(**request(prompt, "miss"), cache={"no-store": True})
    return reply.choices[0].message.content


class SemanticCache:
    def __init__(self):
        litellm.cache = Cache(type="redis-semantic", redis_url=URL, similarity_threshold=0.8)

    def write(self, n):
        litellm.completion(**request(text(n), f"response {n}"))
        # LiteLLM only logs the errors of its cache, so a write counts once it has been read back.
        if cached(text(n)) != f"response {n}":
            raise NotAcknowledged()

    def check(self, n):
        equal(cached(similar(n)), f"response {n}")

    def exercise(self, numbers):
        equal(cached("something unrelated"), "miss")
        reply = asyncio.run(litellm.acompletion(**request(similar(numbers[0]), "miss")))
        equal(reply.choices[0].message.content, f"response {numbers[0]}")


run(SemanticCache)

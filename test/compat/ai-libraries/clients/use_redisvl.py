import asyncio

from failover import DIMENSIONS, URL, embed, equal, parity, run, similar, text
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import MessageHistory, SemanticMessageHistory
from redisvl.index import AsyncSearchIndex, SearchIndex
from redisvl.query import CountQuery, FilterQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Num, Tag, Text
from redisvl.redis.utils import array_to_buffer
from redisvl.utils.vectorize import CustomVectorizer

vectorizer = CustomVectorizer(embed)


class Cache:
    def __init__(self):
        fields = [{"name": "user", "type": "tag"}]
        self.cache = SemanticCache(
            "cache", distance_threshold=0.2, ttl=3600, vectorizer=vectorizer, filterable_fields=fields, redis_url=URL
        )

    def write(self, n):
        self.cache.store(text(n), f"response {n}", metadata={"n": n}, filters={"user": parity(n)})

    def check(self, n):
        (hit,) = self.cache.check(similar(n))
        equal((hit["response"], hit["metadata"]), (f"response {n}", {"n": n}))
        distance = 1 - sum(a * b for a, b in zip(embed(text(n)), embed(similar(n))))
        assert abs(hit["vector_distance"] - distance) < 1e-4

    def exercise(self, numbers):
        cache = self.cache
        equal(cache.check("something unrelated"), [])
        equal(cache.check(text(0), filter_expression=Tag("user") == "odd"), [])
        (hit,) = cache.check(text(0), filter_expression=Tag("user") == "even")
        cache.update(hit["key"], response="changed")
        equal(asyncio.run(cache.acheck(text(0)))[0]["response"], "changed")
        cache.drop(keys=[hit["key"]])
        equal(cache.check(text(0)), [])
        cache.clear()
        equal(cache.check(text(1)), [])
        cache.delete()


class HashIndex:
    storage, algorithm = "hash", "flat"

    def __init__(self):
        vector = {"dims": DIMENSIONS, "algorithm": self.algorithm, "distance_metric": "cosine", "datatype": "float32"}
        schema = {
            "index": {"name": self.storage, "prefix": self.storage, "storage_type": self.storage},
            "fields": [
                {"name": "parity", "type": "tag"},
                {"name": "n", "type": "numeric", "attrs": {"sortable": True}},
                {"name": "body", "type": "text"},
                {"name": "vector", "type": "vector", "attrs": vector},
            ],
        }
        self.index = SearchIndex.from_dict(schema, redis_url=URL)
        self.index.create()

    def write(self, n):
        vector = embed(text(n))
        if self.storage == "hash":
            vector = array_to_buffer(vector, "float32")
        self.index.load([{"n": n, "parity": parity(n), "body": text(n), "vector": vector}], id_field="n")

    def numbers(self, query):
        return [int(found["n"]) for found in self.index.query(query)]

    def check(self, n):
        equal(self.numbers(VectorQuery(embed(similar(n)), "vector", ["n"], num_results=1)), [n])

    def exercise(self, numbers):
        index = self.index
        first = Num("n") < 6

        def matching(expression):
            return self.numbers(FilterQuery(expression, ["n"], sort_by="n"))

        equal(matching(first & (Tag("parity") == "odd")), [1, 3, 5])
        equal(matching(first & (Tag("parity") != "odd")), [0, 2, 4])
        equal(matching((Text("body") == "two3 three3") | (Num("n") == 7)), [3, 7])
        equal(matching(first & (Text("body") % "seven*")), [0, 1, 2, 3, 4, 5])
        equal(index.query(CountQuery(first)), 6)
        near = embed(similar(4))
        equal(self.numbers(VectorRangeQuery(near, "vector", ["n"], distance_threshold=0.2)), [4])
        odd = VectorQuery(near, "vector", ["n"], filter_expression=first & (Tag("parity") == "odd"))
        equal(sorted(self.numbers(odd)), [1, 3, 5])
        pages = index.paginate(FilterQuery(first, ["n"], sort_by="n"), page_size=4)
        equal([[int(found["n"]) for found in page] for page in pages], [[0, 1, 2, 3], [4, 5]])
        equal([len(found) for found in index.batch_query([FilterQuery(first, ["n"]), odd])], [6, 3])
        equal(SearchIndex.from_existing(self.storage, redis_url=URL).schema.field_names, index.schema.field_names)
        assert self.storage in index.listall()
        assert int(index.info()["num_docs"]) >= len(numbers)

        async def count():
            async with AsyncSearchIndex(index.schema, redis_url=URL) as other:
                return await other.query(CountQuery(first))

        equal(index.fetch("0")["body"], text(0))
        index.drop_keys(index.key("0"))
        equal(asyncio.run(count()), 5)
        index.drop_by_filter(Num("n") == 1)
        equal(matching(first), [2, 3, 4, 5])
        index.clear()
        equal(index.query(CountQuery(first)), 0)
        self.write(1)
        index.delete(drop=True)
        assert not index.exists() and not index.fetch("1")


class JsonIndex(HashIndex):
    storage, algorithm = "json", "hnsw"


class History:
    def __init__(self):
        self.history = MessageHistory("history", session_tag="main", redis_url=URL)

    def write(self, n):
        for role in ("user", "assistant"):
            self.history.add_message({"role": role, "content": f"{role} {n}"}, session_tag=f"session-{n}")

    def check(self, n):
        equal(self.history.get_recent(as_text=True, session_tag=f"session-{n}"), [f"user {n}", f"assistant {n}"])

    def exercise(self, numbers):
        history = self.history
        for content in "abc":
            history.add_message({"role": "user", "content": content})
        equal(history.get_recent(top_k=2, as_text=True), ["b", "c"])
        history.drop()
        equal([message["content"] for message in history.messages], ["a", "b"])
        history.clear()
        equal(history.messages, [])
        history.delete()


class SemanticHistory:
    def __init__(self):
        self.history = SemanticMessageHistory(
            "semantic-history", session_tag="main", vectorizer=vectorizer, distance_threshold=0.2, redis_url=URL
        )

    def write(self, n):
        self.history.add_message({"role": "user", "content": text(n)})

    def check(self, n):
        equal(set(self.history.get_relevant(similar(n), as_text=True)), {text(n)})

    def exercise(self, numbers):
        equal(self.history.get_relevant("something unrelated"), [])
        self.history.delete()


run(Cache, HashIndex, JsonIndex, History, SemanticHistory)

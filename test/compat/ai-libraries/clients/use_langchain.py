from failover import URL, embed, equal, parity, run, similar, text
from langchain_core.embeddings import Embeddings
from langchain_core.messages import AIMessage, HumanMessage
from langchain_core.outputs import Generation
from langchain_redis import RedisCache, RedisChatMessageHistory, RedisConfig, RedisSemanticCache, RedisVectorStore
from redisvl.query.filter import Num, Tag


class WordEmbeddings(Embeddings):
    def embed_documents(self, texts):
        return [embed(one) for one in texts]

    def embed_query(self, text):
        return embed(text)


class HashStore:
    storage = "hash"

    def __init__(self):
        fields = [{"name": "parity", "type": "tag"}, {"name": "n", "type": "numeric"}]
        config = RedisConfig(
            index_name=f"{self.storage}-store", storage_type=self.storage, metadata_schema=fields, redis_url=URL
        )
        self.store = RedisVectorStore(WordEmbeddings(), config=config)

    def write(self, n):
        self.store.add_texts([text(n)], [{"parity": parity(n), "n": n}], keys=[str(n)])

    def check(self, n):
        (found,) = self.store.similarity_search(similar(n), k=1)
        equal((found.page_content, found.metadata["parity"]), (text(n), parity(n)))

    def exercise(self, numbers):
        store = self.store

        def texts(documents):
            return sorted(document.page_content for document in documents)

        odd = (Tag("parity") == "odd") & (Num("n") < 6)
        equal(texts(store.similarity_search(text(2), k=10, filter=odd)), [text(1), text(3), text(5)])
        equal(texts(store.similarity_search(similar(2), distance_threshold=0.2)), [text(2)])
        (best, distance), (_, further) = store.similarity_search_with_score(text(2), k=2)
        assert best.page_content == text(2) and abs(distance) < 1e-4 and further > 0.3
        equal(store.max_marginal_relevance_search(similar(2), k=2)[0].page_content, text(2))
        equal(store.as_retriever().invoke(similar(3))[0].page_content, text(3))
        equal(texts(store.get_by_ids(["1", "2"])), [text(1), text(2)])
        store.delete(["2"])
        equal(store.similarity_search(similar(2), distance_threshold=0.2), [])


class JsonStore(HashStore):
    storage = "json"


class Cache:
    question = staticmethod(text)

    def __init__(self):
        self.cache = RedisCache(redis_url=URL, ttl=3600)

    def write(self, n):
        self.cache.update(text(n), "model", [Generation(text=f"response {n}")])

    def check(self, n):
        equal(self.cache.lookup(self.question(n), "model"), [Generation(text=f"response {n}")])

    def exercise(self, numbers):
        equal(self.cache.lookup(text(0), "another model"), None)
        equal(self.cache.lookup("something unrelated", "model"), None)
        self.cache.clear()
        equal(self.cache.lookup(text(0), "model"), None)


class SemanticCache(Cache):
    question = staticmethod(similar)

    def __init__(self):
        self.cache = RedisSemanticCache(WordEmbeddings(), redis_url=URL, distance_threshold=0.2)


class History:
    def __init__(self):
        # This class cannot read the RESP3 form of FT.INFO, which redis-py 8 asks for by default.
        self.history = RedisChatMessageHistory("session-1", redis_url=f"{URL}?protocol=2")

    def write(self, n):
        self.history.add_message((AIMessage if n % 2 else HumanMessage)(text(n)))

    def check(self, n):
        assert text(n) in [message.content for message in self.history.messages]

    def exercise(self, numbers):
        equal([message.content for message in self.history.messages[:3]], [text(0), text(1), text(2)])
        equal([message["content"] for message in self.history.search_messages("two1")], [text(1)])
        self.history.clear()
        equal(self.history.messages, [])


run(HashStore, JsonStore, Cache, SemanticCache, History)

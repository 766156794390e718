import asyncio

from failover import DIMENSIONS, URL, embed, equal, parity, run, similar, text
from llama_index.core import VectorStoreIndex
from llama_index.core.embeddings import BaseEmbedding
from llama_index.core.schema import NodeRelationship, RelatedNodeInfo, TextNode
from llama_index.core.vector_stores import MetadataFilter, MetadataFilters
from llama_index.vector_stores.redis import RedisVectorStore
from redis import Redis
from redisvl.schema import IndexSchema


class WordEmbedding(BaseEmbedding):
    def _get_text_embedding(self, text):
        return embed(text)

    def _get_query_embedding(self, query):
        return embed(query)

    async def _aget_query_embedding(self, query):
        return embed(query)


class Store:
    def __init__(self):
        schema = {
            "index": {"name": "llama", "prefix": "llama"},
            "fields": [
                {"name": "id", "type": "tag"},
                {"name": "doc_id", "type": "tag"},
                {"name": "text", "type": "text"},
                {"name": "parity", "type": "tag"},
                {"name": "n", "type": "numeric"},
                {"name": "vector", "type": "vector", "attrs": {"dims": DIMENSIONS, "algorithm": "flat"}},
            ],
        }
        self.store = RedisVectorStore(schema=IndexSchema.from_dict(schema), redis_url=URL)
        self.index = VectorStoreIndex.from_vector_store(self.store, embed_model=WordEmbedding())

    def write(self, n):
        node = TextNode(id_=f"node-{n}", text=text(n), embedding=embed(text(n)), metadata={"parity": parity(n), "n": n})
        node.relationships[NodeRelationship.SOURCE] = RelatedNodeInfo(node_id=f"document-{n}")
        self.index.insert_nodes([node])

    def check(self, n):
        (found,) = self.index.as_retriever(similarity_top_k=1).retrieve(similar(n))
        equal((found.text, found.metadata["n"]), (text(n), n))
        assert found.score > 0.8

    def exercise(self, numbers):
        filters = [MetadataFilter(key="parity", value="odd"), MetadataFilter(key="n", value=6, operator="<")]
        retriever = self.index.as_retriever(similarity_top_k=10, filters=MetadataFilters(filters=filters))
        equal(sorted(found.metadata["n"] for found in retriever.retrieve(text(2))), [1, 3, 5])
        self.index.delete_ref_doc("document-3")
        equal(sorted(found.metadata["n"] for found in asyncio.run(retriever.aretrieve(text(2)))), [1, 5])
        self.store.delete_index()
        equal(Redis.from_url(URL).keys("llama*"), [])


run(Store)

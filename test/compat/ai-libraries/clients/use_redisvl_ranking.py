"""The parts of redisvl that need scores, FT.AGGREGATE or FT.HYBRID."""
from failover import DIMENSIONS, URL, embed, equal, parity, run, similar, text
from redis.commands.search import reducers
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, AggregationQuery, FilterQuery, HybridQuery, MultiVectorQuery, TextQuery, Vector
from redisvl.query.filter import Geo, GeoRadius, Num, Tag, Text
from redisvl.redis.utils import array_to_buffer, convert_bytes, make_dict
from redisvl.utils.vectorize import CustomVectorizer


def close(found, wanted):
    assert abs(float(found) - wanted) < 1e-4, f"expected {wanted!r}, but found {found!r}"


class HashIndex:
    storage, algorithm = "hash", "flat"

    def __init__(self):
        vector = {"dims": DIMENSIONS, "algorithm": self.algorithm, "distance_metric": "cosine", "datatype": "float32"}
        schema = {
            "index": {"name": self.storage, "prefix": self.storage, "storage_type": self.storage},
            "fields": [
                {"name": "parity", "type": "tag"},
                {"name": "n", "type": "numeric"},
                {"name": "body", "type": "text"},
                {"name": "spot", "type": "geo"},
                {"name": "vector", "type": "vector", "attrs": vector},
                {"name": "next_vector", "type": "vector", "attrs": vector},
            ],
        }
        self.index = SearchIndex.from_dict(schema, redis_url=URL)
        self.index.create()

    def write(self, n):
        vectors = {"vector": embed(text(n)), "next_vector": embed(text(n + 1))}
        if self.storage == "hash":
            vectors = {name: array_to_buffer(vector, "float32") for name, vector in vectors.items()}
        self.index.load([{"n": n, "parity": parity(n), "body": text(n), "spot": f"{n / 100},0", **vectors}], id_field="n")

    def numbers(self, query):
        return [int(found["n"]) for found in self.index.query(query)]

    def check(self, n):
        arguments = (f"two{n}", "body", embed(similar(n)), "vector")
        equal(self.numbers(AggregateHybridQuery(*arguments, num_results=1, return_fields=["n"])), [n])

    def exercise(self, numbers):
        self.rank_text()
        self.aggregate()
        self.fuse()
        self.index.update_by_filter(Num("n") < 3, {"parity": "low"}, batch_size=2)
        equal(self.numbers(FilterQuery(Tag("parity") == "low", ["n"], sort_by="n")), [0, 1, 2])

    def rank_text(self):
        words = "the one1 one2 two2 one3 two3 three3"
        for scorer in ("BM25STD", "TFIDF"):
            equal(self.numbers(TextQuery(words, "body", text_scorer=scorer, return_fields=["n"])), [3, 2, 1])
        equal(self.numbers(TextQuery(words, "body", text_weights={"one1": 9}, return_fields=["n"])), [1, 3, 2])
        equal(self.numbers(TextQuery(words, "body", filter_expression=Tag("parity") == "odd", return_fields=["n"])), [3, 1])
        equal(self.numbers(FilterQuery(Text("body") % "%sevn7%", ["n"])), [7])
        equal(self.numbers(FilterQuery(Geo("spot") == GeoRadius(0, 0, 2, "km"), ["n"], sort_by="n")), [0, 1])

    def aggregate(self):
        index = self.index
        request = AggregationQuery("@n:[0 5]").group_by("@parity", reducers.count().alias("count"), reducers.sum("@n").alias("sum"))
        rows = [make_dict(convert_bytes(row)) for row in index.aggregate(request.sort_by("@parity")).rows]
        equal(rows, [{"parity": "even", "count": "3", "sum": "6"}, {"parity": "odd", "count": "3", "sum": "9"}])

        # The words favour document 3 and the vector favours document 1, so alpha decides.
        arguments = ("one3 two3", "body", embed(text(1)), "vector")
        for alpha, best in [(0.1, 3), (0.99, 1)]:
            rows = index.query(AggregateHybridQuery(*arguments, alpha=alpha, filter_expression=Num("n") < 6, return_fields=["n"]))
            equal((len(rows), int(rows[0]["n"])), (6, best))
            for row in rows:
                equal(float(row["text_score"]) > 0, row["n"] == "3")
                close(row["hybrid_score"], (1 - alpha) * float(row["text_score"]) + alpha * float(row["vector_similarity"]))

        vectors = [
            Vector(vector=embed(text(2)), field_name="vector", weight=0.3),
            Vector(vector=embed(text(5)), field_name="next_vector", weight=0.7),
        ]
        equal(self.numbers(MultiVectorQuery(vectors, ["n"], Num("n") < 6, num_results=2)), [4, 2])

    def fuse(self):
        def hybrid(words, **options):
            query = HybridQuery(words, "body", embed(text(1)), "vector", return_fields=["n"], **options)
            return self.index.query(query)

        equal(hybrid("one1")[0]["n"], "1")
        best = hybrid("one1", combination_method="RRF", yield_combined_score_as="fused")[0]
        close(best["fused"], 2 / 61)
        names = {"yield_text_score_as": "words", "yield_vsim_score_as": "nearness", "yield_combined_score_as": "fused"}
        best = hybrid("one3 two3", combination_method="LINEAR", linear_alpha=0.9, filter_expression=Num("n") < 6, **names)[0]
        equal(best["n"], "3")
        close(best["fused"], 0.9 * float(best["words"]) + 0.1 * float(best["nearness"]))
        for method in ({"vector_search_method": "KNN"}, {"vector_search_method": "RANGE", "range_radius": 0.2}):
            equal(hybrid("one1", **method)[0]["n"], "1")


class JsonIndex(HashIndex):
    storage, algorithm = "json", "hnsw"


class Router:
    def __init__(self):
        routes = [Route(name=name, references=[f"{name} numbers only"], distance_threshold=0.2) for name in ("even", "odd")]
        self.router = SemanticRouter("router", routes, vectorizer=CustomVectorizer(embed), redis_url=URL)

    def write(self, n):
        self.router.add_route_references(parity(n), [text(n)])

    def check(self, n):
        equal(self.router(similar(n)).name, parity(n))

    def exercise(self, numbers):
        equal(self.router("something unrelated").name, None)
        equal([match.name for match in self.router.route_many(similar(1), max_k=2)], ["odd"])
        self.router.delete()


run(HashIndex, JsonIndex, Router)

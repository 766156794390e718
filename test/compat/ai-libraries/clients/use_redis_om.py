"""The library takes its address from REDIS_OM_URL."""
import datetime
import struct
from typing import Optional

from failover import DIMENSIONS, embed, equal, parity, run, similar, text
from redis_om import (
    Coordinates,
    EmbeddedJsonModel,
    Field,
    GeoFilter,
    HashModel,
    JsonModel,
    KNNExpression,
    Migrator,
    VectorFieldOptions,
)

VECTORS = VectorFieldOptions.flat(
    type=VectorFieldOptions.TYPE.FLOAT32, dimension=DIMENSIONS, distance_metric=VectorFieldOptions.DISTANCE_METRIC.COSINE
)


def day(n):
    return datetime.date(2024, 1, 1) + datetime.timedelta(days=n)


def numbers_of(query):
    return [found.n for found in query.sort_by("n").all()]


class Reader(HashModel, index=True):
    n: int = Field(index=True, sortable=True)
    email: str = Field(index=True)
    side: str = Field(index=True)
    joined: datetime.date = Field(index=True)
    about: str = Field(index=True, full_text_search=True)
    home: Coordinates = Field(index=True)


class Shelf(EmbeddedJsonModel, index=True):
    room: str = Field(index=True)
    level: int = Field(index=True)


class Book(JsonModel, index=True):
    n: int = Field(index=True, sortable=True)
    is_lent: bool = Field(index=True)
    labels: list[str] = Field(index=True)
    shelf: Shelf
    vector: list[float] = Field([], vector_options=VECTORS)
    distance: Optional[float] = None


class Hashes:
    def __init__(self):
        Migrator().run()

    def write(self, n):
        about = "enjoys running uphill" if n == 4 else text(n)
        email = f"reader-{n}@example.com"
        Reader(pk=str(n), n=n, email=email, side=parity(n), joined=day(n), about=about, home=(0, n / 100)).save()

    def check(self, n):
        equal(Reader.find(Reader.email == f"reader-{n}@example.com").first(), Reader.get(str(n)))

    def exercise(self, numbers):
        first = Reader.n < 6
        for expression, wanted in [
            (first & (Reader.side == "odd"), [1, 3, 5]),
            (first & (Reader.side != "odd"), [0, 2, 4]),
            (first & ~(Reader.n >= 2), [0, 1]),
            ((Reader.n == 7) | first & (Reader.side == "even"), [0, 2, 4, 7]),
            (Reader.email << ["reader-1@example.com", "reader-2@example.com"], [1, 2]),
            (first & Reader.email.startswith("reader-3"), [3]),
            (Reader.joined < day(2), [0, 1]),
            (Reader.about % "runs", [4]),
            (Reader.home == GeoFilter(longitude=0, latitude=0, radius=2.5, unit="km"), [0, 1, 2]),
        ]:
            equal(numbers_of(Reader.find(expression)), wanted)
        equal([found.n for found in Reader.find(first).sort_by("-n").page(offset=1, limit=2)], [4, 3])
        equal(Reader.find(Reader.n == 1).values("side").all(), [{"side": "odd"}])
        Reader.find(Reader.n == 1).update(side="neither")
        equal(numbers_of(Reader.find(Reader.side == "neither")), [1])
        Reader.find(Reader.n < 2).delete()
        Reader.get("2").expire(0)
        equal(Reader.find(first).count(), 3)


class Documents:
    def __init__(self):
        Migrator().run()

    def write(self, n):
        shelf = Shelf(room=f"Room {n % 3}", level=n)
        Book(pk=str(n), n=n, is_lent=n % 2 == 1, labels=["book", f"label {n}"], shelf=shelf, vector=embed(text(n))).save()

    def nearest(self, n, count, *expressions):
        vector = struct.pack(f"<{DIMENSIONS}f", *embed(similar(n)))
        knn = KNNExpression(k=count, vector_field=Book.vector, score_field=Book.distance, reference_vector=vector)
        return Book.find(*expressions, knn=knn).all()

    def check(self, n):
        (found,) = self.nearest(n, 1)
        assert found.n == n and 0 < found.distance < 0.2

    def exercise(self, numbers):
        first = Book.shelf.level < 6
        equal(numbers_of(Book.find(first, Book.shelf.room == "Room 1")), [1, 4])
        equal(numbers_of(Book.find(first, Book.is_lent == True)), [1, 3, 5])
        equal(numbers_of(Book.find(Book.labels << ["label 2", "label 3"])), [2, 3])
        equal(sorted(found.n for found in self.nearest(0, 9, first & (Book.is_lent == False))), [0, 2, 4])
        equal(Book.find(Book.n == 4).values("shelf__room").all(), [{"shelf__room": "Room 1"}])
        Book.get("4").update(shelf__room="Attic")
        equal(numbers_of(Book.find(Book.shelf.room == "Attic")), [4])
        Book.delete("4")
        equal(Book.find(first).count(), 5)


run(Hashes, Documents)

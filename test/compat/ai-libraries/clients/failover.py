"""Drives the scenarios of one library: see ../ai-libraries.test.ts."""
import hashlib
import os
import random
import select
import sys

import redis

URL = os.environ["REDIS_URL"]
DIMENSIONS = 64
ROUNDS_MAX = 5000


def embed(text):
    """Sums a fixed random vector for each word, so texts that share words are similar."""
    vector = [0.0] * DIMENSIONS
    for word in text.lower().split():
        numbers = random.Random(hashlib.sha256(word.encode()).digest())
        vector = [value + numbers.gauss(0, 1) for value in vector]
    length = sum(value * value for value in vector) ** 0.5 or 1
    return [value / length for value in vector]


def text(n):
    return " ".join(f"{word}{n}" for word in "one two three four five six seven eight".split())


def similar(n):
    """Has a cosine distance of about 0.06 from `text(n)`, and of about 1 from the other texts."""
    return text(n) + " please"


def parity(n):
    return "odd" if n % 2 else "even"


def equal(found, wanted):
    assert found == wanted, f"expected {wanted!r}, but found {found!r}"


class NotAcknowledged(Exception):
    """For a library that hides the errors of its writes."""


def is_failover(error):
    while error is not None:
        if isinstance(error, (NotAcknowledged, redis.ConnectionError, redis.exceptions.ClusterDownError)):
            return True
        if isinstance(error, redis.ResponseError) and "UNKNOWNOUTCOME" in str(error):
            return True
        error = error.__cause__ or error.__context__
    return False


def run(*scenarios):
    """
    Calls `write(n)` and `check(n)` of every scenario until standard input is closed. It then creates the scenarios again, as a
    restarted application would, checks every acknowledged write, and calls `exercise` for the library's other methods.
    """
    opened = [scenario() for scenario in scenarios]
    written = [[] for _ in scenarios]
    rounds = 0
    for n in range(ROUNDS_MAX):
        if select.select([sys.stdin], [], [], 0.01)[0]:
            break
        try:
            for scenario, numbers in zip(opened, written):
                scenario.write(n)
                numbers.append(n)
                scenario.check(n)
        except Exception as error:
            if not is_failover(error):
                raise
        else:
            rounds += 1
            print("acknowledged")
    for scenario, numbers in zip(scenarios, written):
        reopened = scenario()
        for n in numbers:
            reopened.check(n)
        reopened.exercise(numbers)
    print("verified", rounds)

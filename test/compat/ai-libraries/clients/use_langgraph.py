import asyncio
import operator
from typing import Annotated, TypedDict

from failover import DIMENSIONS, URL, embed, equal, parity, run, similar, text
from langgraph.checkpoint.redis import RedisSaver
from langgraph.checkpoint.redis.aio import AsyncRedisSaver
from langgraph.checkpoint.redis.shallow import ShallowRedisSaver
from langgraph.graph import START, StateGraph
from langgraph.store.redis import RedisStore
from langgraph.types import Command, interrupt
from redis import Redis


class State(TypedDict):
    steps: Annotated[list, operator.add]


def agent(saver):
    """Drafts something, and then waits for an approval."""
    graph = StateGraph(State)
    graph.add_node("draft", lambda state: {"steps": ["drafted"]})
    graph.add_node("approve", lambda state: {"steps": [interrupt("approve?")]})
    graph.add_edge(START, "draft")
    graph.add_edge("draft", "approve")
    return graph.compile(checkpointer=saver)


class Saver:
    kind = RedisSaver
    history = [3, 2, 1, 0]

    def __init__(self):
        self.saver = self.kind(redis_url=URL)
        self.saver.setup()
        self.agent = agent(self.saver)

    def thread(self, n):
        return {"configurable": {"thread_id": f"{self.kind.__name__}-{n}"}}

    def write(self, n):
        self.agent.invoke({"steps": [text(n)]}, self.thread(n), durability="sync")

    def check(self, n):
        state = self.agent.get_state(self.thread(n))
        equal((state.values, state.next), ({"steps": [text(n), "drafted"]}, ("approve",)))

    def exercise(self, numbers):
        # This thread was interrupted before the failover.
        thread = self.thread(0)
        equal(self.agent.invoke(Command(resume="yes"), thread), {"steps": [text(0), "drafted", "yes"]})
        equal([len(state.values["steps"]) for state in self.agent.get_state_history(thread)], self.history)
        equal([found.metadata["step"] for found in self.saver.list(thread, filter={"source": "loop"}, limit=1)], [2])
        self.saver.delete_thread(thread["configurable"]["thread_id"])
        equal(self.saver.get_tuple(thread), None)
        if self.kind is RedisSaver:
            equal(asyncio.run(self.resume(1)), {"steps": [text(1), "drafted", "later"]})

    async def resume(self, n):
        async with AsyncRedisSaver.from_conn_string(URL) as saver:
            return await agent(saver).ainvoke(Command(resume="later"), self.thread(n))


class ShallowSaver(Saver):
    kind = ShallowRedisSaver
    history = [3]


class Store:
    index = {"dims": DIMENSIONS, "embed": lambda texts: [embed(one) for one in texts], "fields": ["text"]}

    def __init__(self):
        self.store = RedisStore(Redis.from_url(URL), index=self.index)
        self.store.setup()

    def write(self, n):
        self.store.put(("memories", parity(n)), f"key-{n}", {"text": text(n), "n": n})

    def check(self, n):
        equal(self.store.get(("memories", parity(n)), f"key-{n}").value, {"text": text(n), "n": n})
        equal([found.key for found in self.store.search(("memories",), query=similar(n), limit=1)], [f"key-{n}"])

    def exercise(self, numbers):
        store = self.store
        odd = ("memories", "odd")
        # The library lists the namespaces of only the 10 best matches, so this prefix must have few items.
        notes = [("notes", "home"), ("notes", "work")]
        for namespace in notes:
            store.put(namespace, "key", {"text": "note"})
        equal(store.list_namespaces(prefix=("notes",)), notes)
        equal(store.list_namespaces(suffix=("odd",)), [odd])
        equal({found.namespace for found in store.search(odd, query=text(2))}, {odd})
        equal([found.key for found in store.search(odd, filter={"n": 3}, limit=1000)], ["key-3"])
        store.put(odd, "key-3", {"text": "replaced"})
        equal(store.get(odd, "key-3").value, {"text": "replaced"})
        equal(store.search(odd, query="replaced", limit=1)[0].key, "key-3")
        store.delete(odd, "key-3")
        equal(store.get(odd, "key-3"), None)


run(Saver, ShallowSaver, Store)

const { deepEqual, equal, ok } = require("node:assert/strict");
const { createHash } = require("node:crypto");
const { installed, NotAcknowledged, run } = require("./failover.cjs");

const { Embeddings } = installed("@langchain/core/embeddings");
const { AIMessage, HumanMessage } = installed("@langchain/core/messages");
const langchain = installed("@langchain/redis");
const { FluentRedisVectorStore, RedisCache, RedisChatMessageHistory, RedisVectorStore } = langchain;
const { Custom, Geo, Num, Tag, Text, Timestamp } = langchain;

/** Sums a fixed random vector for each word, so texts that share words are similar. */
class WordEmbeddings extends Embeddings {
  async embedQuery(text) {
    const words = text.split(" ").map((word) => createHash("sha512").update(word).digest());
    return Array.from(words[0], (_, at) => words.reduce((sum, word) => sum + word[at] - 127.5, 0));
  }

  embedDocuments(texts) {
    return Promise.all(texts.map((one) => this.embedQuery(one)));
  }
}

const embeddings = new WordEmbeddings({});
const text = (n) => `one${n} two${n} three${n} four${n} five${n} six${n}`;
const similar = (n) => `${text(n)} please`;
const parity = (n) => (n % 2 ? "odd" : "even");
const documentOf = (n) => ({ pageContent: text(n), metadata: { n, parity: parity(n) } });
const numbersOf = (documents) =>
  documents.map(({ metadata }) => Number(metadata.n)).sort((one, other) => one - other);

function storeScenario(store, documentOf, exercise) {
  return {
    async write(n) {
      try {
        await store.addDocuments([documentOf(n)]);
      } catch (error) {
        // The library takes any failure of FT.INFO for a missing index, and tries to create it.
        throw /Index already exists/.test(error.message) ? new NotAcknowledged() : error;
      }
    },
    async check(n) {
      const [found] = await store.similaritySearch(similar(n), 1);
      deepEqual([found.pageContent, found.metadata.n], [text(n), n]);
    },
    async exercise() {
      await exercise();
      await store.delete({ deleteAll: true });
      deepEqual(await store.redisClient.keys(`${store.keyPrefix}*`), []);
    },
  };
}

function plainStore(redisClient) {
  const store = new RedisVectorStore(embeddings, { redisClient, indexName: "plain" });
  return storeScenario(store, documentOf, async () => {
    const [[best, distance], [, further]] = await store.similaritySearchWithScore(text(2), 2);
    ok(best.pageContent === text(2) && Math.abs(distance) < 1e-4 && further > 0.3);
    deepEqual(numbersOf(await store.asRetriever(1).invoke(similar(3))), [3]);

    // Filters search the words of the metadata's JSON, in which the library escapes the quotes around each string.
    const notes = ["in a garden shed", "on a kitchen shelf", "in a cellar room"];
    await store.addDocuments(
      notes.map((note, at) => ({ pageContent: note, metadata: { n: -1 - at, note } })),
    );
    deepEqual(numbersOf(await store.similaritySearch("a", 9, ["garden", "cellar"])), [-3, -1]);
    deepEqual(numbersOf(await store.similaritySearch("a", 9, "kitch*")), [-2]);

    // The library numbers new keys from the count in FT.INFO, so a count that lags would overwrite documents.
    const before = (await redisClient.keys("doc:plain:*")).length;
    const batch = Array.from({ length: 900 }, (_, n) => documentOf(10_000 + n));
    await store.addDocuments(batch);
    await store.addDocuments(batch.slice(0, 10));
    equal((await redisClient.keys("doc:plain:*")).length, before + 910);

    await store.delete({ ids: ["2"] });
    ok((await store.similaritySearch(text(2), 1))[0].pageContent !== text(2));
  });
}

function storeWithSchema(redisClient) {
  const customSchema = { parity: { type: "TAG" }, rank: { type: "NUMERIC", SORTABLE: true } };
  const store = new RedisVectorStore(embeddings, { redisClient, indexName: "typed", customSchema });
  const ranked = (n) => ({ pageContent: text(n), metadata: { n, rank: n, parity: parity(n) } });
  return storeScenario(store, ranked, async () => {
    const vector = await embeddings.embedQuery(text(0));
    for (const [filter, numbers] of [
      [{ parity: "odd", rank: { max: 5 } }, [1, 3, 5]],
      [{ parity: ["odd", "even"], rank: { min: 2, max: 3 } }, [2, 3]],
    ]) {
      const found = await store.similaritySearchVectorWithScoreAndMetadata(vector, 9, filter);
      deepEqual(numbersOf(found.map(([document]) => document)), numbers);
    }
  });
}

function fluentStore(redisClient) {
  const store = new FluentRedisVectorStore(embeddings, {
    redisClient,
    indexName: "fluent",
    indexOptions: { ALGORITHM: "FLAT", DISTANCE_METRIC: "COSINE" },
    ttl: 3600,
    customSchema: [
      { name: "n", type: "numeric", options: { sortable: true } },
      { name: "day", type: "numeric" },
      { name: "labels", type: "tag" },
      { name: "note", type: "text", options: { weight: 2 } },
      { name: "spot", type: "geo" },
    ],
  });
  const dayOf = (n) => new Date(Date.UTC(2024, 0, 1 + n));
  const described = (n) => ({
    pageContent: text(n),
    metadata: {
      n,
      day: dayOf(n),
      labels: [parity(n), `item-${n}`],
      note: n === 4 ? "wireless running headphones" : "plain cable",
      spot: `${n / 100},0`,
    },
  });
  return storeScenario(store, described, async () => {
    const first = Num("n").lt(6);
    for (const [filter, numbers] of [
      [first.and(Tag("labels").eq("odd")), [1, 3, 5]],
      [first.and(Tag("labels").ne(["odd", "item-2"])), [0, 4]],
      [Num("n").between(1, 2).or(Tag("labels").eq("item-7")), [1, 2, 7]],
      [Text("note").eq("running headphones"), [4]],
      [Text("note").match("headphone runs"), [4]],
      [Text("note").wildcard("wire*"), [4]],
      [Text("note").fuzzy("wirless"), [4]],
      [Geo("spot").within(0, 0, 2.5, "km"), [0, 1, 2]],
      [first.and(Geo("spot").outside(0, 0, 2.5, "km")), [3, 4, 5]],
      [Timestamp("day").between(dayOf(2), dayOf(3)), [2, 3]],
      [Custom("(@labels:{even} @n:[0 2])"), [0, 2]],
    ]) {
      const found = await store.similaritySearch(text(0), 9, filter);
      deepEqual(numbersOf(found), numbers, filter.toString());
    }
  });
}

function cache(client) {
  const responses = new RedisCache(client);
  return {
    write: (n) => responses.update(text(n), "model", [{ text: `response ${n}` }]),
    check: async (n) =>
      deepEqual(await responses.lookup(text(n), "model"), [{ text: `response ${n}` }]),
    exercise: async () => equal(await responses.lookup(text(0), "another model"), null),
  };
}

function history(client) {
  const chat = new RedisChatMessageHistory({ sessionId: "session-1", sessionTTL: 3600, client });
  const contents = async () => (await chat.getMessages()).map(({ content }) => content);
  return {
    async write(n) {
      // The library would try to connect a client that is already reconnecting.
      await client.ping();
      await chat.addMessage(n % 2 ? new AIMessage(text(n)) : new HumanMessage(text(n)));
    },
    check: async (n) => ok((await contents()).includes(text(n))),
    async exercise() {
      deepEqual((await contents()).slice(0, 3), [text(0), text(1), text(2)]);
      await chat.clear();
      deepEqual(await contents(), []);
    },
  };
}

void run(plainStore, storeWithSchema, fluentStore, cache, history);

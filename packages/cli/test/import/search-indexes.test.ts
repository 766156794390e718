/** Tests the import of search indexes: parsing the FT.INFO replies of other servers, and copying indexes between two Ferrite nodes. */
import { describe, expect, onTestFinished, test } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import type { RespValue } from "../../src/connection/resp-value.ts";
import { ImportReport } from "../../src/import/import-report.ts";
import { IndexCopier, definitionWords } from "../../src/import/search/index-copier.ts";
import { OneNode } from "../user/one-node.ts";

const words = (text: string): string[] => text.split(" ");

async function startNode(): Promise<{ node: OneNode; session: NodeSession }> {
  const node = await OneNode.start();
  const address = { host: "127.0.0.1", port: Number(node.port) };
  const session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
  onTestFinished(() => {
    session.close();
    return node.stop();
  });
  // A new node refuses the alias commands until it has enabled its newest features, shortly after it starts. Wait for that.
  await expect
    .poll(async () => JSON.stringify(await session.ask([["FT.ALIASDEL", "x"]])), {
      timeout: 60_000,
    })
    .toMatch(/alias does not exist/i);
  return { node, session };
}

function info(rule: RespValue[], attributes: RespValue[], ...more: RespValue[]): RespValue {
  const definition = ["key_type", "HASH", "prefixes", ["doc:"], "default_score", "1", ...rule];
  return ["index_name", "docs", "index_definition", definition, "attributes", attributes, ...more];
}

const field = (name: string, ...rest: RespValue[]): RespValue[] => [
  ...words(`identifier ${name} attribute ${name} type`),
  ...rest,
];

describe("definitionWords", () => {
  test("converts an FT.INFO reply of RediSearch into FT.CREATE arguments", () => {
    const reply = info(
      words("language_field __language payload_field __payload indexes_all false"),
      [
        field("title", ...words("TEXT WEIGHT 2.5 SORTABLE UNF NOSTEM")),
        field("tags", ...words("TAG SEPARATOR ; CASESENSITIVE")),
        field("v", ...words("VECTOR algorithm HNSW data_type FLOAT32 distance_metric L2 dim"), 4),
      ],
      "index_options",
      ["NOFREQS"],
      "stopwords_list",
      [],
    );
    expect(definitionWords(reply).join(" ")).toBe(
      "ON HASH PREFIX 1 doc: SCORE 1 NOFREQS STOPWORDS 0 SCHEMA " +
        "title AS title TEXT WEIGHT 2.5 NOSTEM SORTABLE UNF tags AS tags TAG SEPARATOR ; CASESENSITIVE " +
        "v AS v VECTOR HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2",
    );
  });

  test("converts an FT.INFO reply of valkey-search into FT.CREATE arguments", () => {
    const vector = [
      ...words("capacity 10240 dimensions 4 distance_metric COSINE size 0 data_type FLOAT32"),
      "algorithm",
      ["name", "HNSW", "m", 8],
    ];
    const attributes = [
      field("tags", ...words("TAG SEPARATOR , CASESENSITIVE 0 size 3 SORTABLE 1")),
      field("v", "VECTOR", "index", vector),
    ];
    expect(definitionWords(info(["score_field", ""], attributes)).join(" ")).toBe(
      "ON HASH PREFIX 1 doc: SCORE 1 SCHEMA tags AS tags TAG SEPARATOR , SORTABLE " +
        "v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE M 8",
    );
  });

  test.each([
    [info(["novelty", "1"], []), "unknown option novelty"],
    [info([], [field("area", ...words("GEOSHAPE coord_system FLAT"))]), "GEOSHAPE field area"],
    [info([], [field("a", "TEXT", "NOVELTY", "SORTABLE")]), "NOVELTY of the TEXT field a"],
    [info([], [field("v", "VECTOR")]), "does not report the vector options of v"],
    [info([], [], "min_stem_size", 2), "min_stem_size"],
    [info([], [field("\uFFFD", "TEXT")]), "not UTF-8"],
    [["index_name", "docs", "fields", []], "unknown format"],
  ])(
    "throws on an FT.INFO reply that it cannot convert completely, instead of dropping an option (case %#)",
    (reply, reason) => {
      expect(() => definitionWords(reply)).toThrow(reason);
    },
  );
});

describe("ferrite import --from", () => {
  test("copies search indexes and the aliases named with --index-alias, and can be repeated", async () => {
    const [source, target] = await Promise.all([startNode(), startNode()]);
    const schema =
      "$.t AS tïtle TEXT WEIGHT 2 NOSTEM SORTABLE $.g AS tag TAG INDEXEMPTY $.n AS n NUMERIC " +
      "$.v AS v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP M 8";
    for (const request of [
      `FT.CREATE docs ON JSON PREFIX 2 a: ü: LANGUAGE german STOPWORDS 1 der SCHEMA ${schema}`,
      "FT.CREATE all SCHEMA name TAG",
      "FT.ALIASADD current docs",
      'JSON.SET a:1 $ {"t":"haus","n":1.0}',
    ]) {
      await source.session.askOne(...words(request));
    }
    const sides = ["import", "--from", `redis://127.0.0.1:${source.node.port}`];
    const run = (...options: string[]) =>
      target.node.run([...sides, "--port", target.node.port, ...options]);
    const first = await run("--scan");
    expect(first).toMatchObject({
      code: 0,
      printed: ["1 key written", "Search indexes written: 2"],
    });
    expect(first.errors).toContain("name each one with --index-alias");
    const aliases = words("--index-alias current --index-alias typo");
    const second = await run("--scan", "--on-conflict", "replace", ...aliases);
    expect(second.printed.at(-1)).toBe(
      'Left out: index alias "typo": the source has no such alias',
    );
    expect(second.code).toBe(2);
    for (const name of ["current", "all"]) {
      const [theirs, ours] = await Promise.all(
        [source, target].map(async ({ session }) =>
          ((await session.askOne("FT.INFO", name)) as RespValue[]).slice(0, 8),
        ),
      );
      expect(ours).toEqual(theirs);
    }
    await expect
      .poll(() => target.session.askOne("FT.SEARCH", "current", "haus", "NOCONTENT"))
      .toEqual([1, "a:1"]);
    expect((await run("--compare")).code).toBe(0);
    await target.session.askOne("JSON.SET", "a:1", "$.n", "2");
    expect((await run("--compare")).printed.at(-1)).toBe('Different value: 1 key: "a:1"');
  });

  test("applies later index changes of the source to the target cluster, and keeps a different index of the same name in the target", async () => {
    const [{ session: source }, { session: cluster }] = await Promise.all([
      startNode(),
      startNode(),
    ]);
    const create = (side: NodeSession, name: string, type = "TAG"): Promise<unknown> =>
      side.askOne("FT.CREATE", name, "SCHEMA", "a", type);
    for (const name of ["altered", "dropped", "taken"]) await create(source, name);
    await source.askOne("FT.ALIASADD", "current", "altered");
    await create(cluster, "taken", "TEXT");
    const report = new ImportReport(10);
    const options = { onConflict: "skip", aliases: ["current"], notify: () => undefined } as const;
    const copier = new IndexCopier({ source, cluster, report, ...options });
    await copier.copy();
    await source.askOne(...words("FT.ALTER altered SCHEMA ADD added NUMERIC"));
    await source.askOne("FT.DROPINDEX", "dropped");
    await copier.copy();
    expect(((await cluster.askOne("FT._LIST")) as string[]).toSorted()).toEqual([
      "altered",
      "taken",
    ]);
    expect(definitionWords(await cluster.askOne("FT.INFO", "current"))).toContain("added");
    expect(report.leftOutLines()).toEqual([
      expect.stringContaining('search index "taken": the cluster has a different index'),
    ]);
  });
});

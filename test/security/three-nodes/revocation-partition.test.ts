/**
 * A partitioned node cannot learn of a revocation. It accepts the old credentials for acl-max-staleness-ms, then rejects requests
 * with an error that explains why, and applies the new rules once the partition heals (S09). This bounds the time for which revoked
 * credentials work anywhere in the cluster.
 */
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { TestCluster, pause, report, until } from "../../e2e/harness/cluster.ts";
import { PeerLinks } from "../../e2e/harness/peer-links.ts";
import { RespError, type RespClient, type RespValue } from "../../e2e/harness/resp-client.ts";
import {
  CREDENTIALS,
  REVOCATIONS,
  Revocations,
  type LoadShape,
  type Revocation,
} from "./support/revocations.ts";

/**
 * The number of partitions per test. With FERRITE_PARTITIONS=8, each kind of revocation runs twice with a follower partitioned, and
 * twice with the leader.
 */
const PARTITIONS = Number(process.env["FERRITE_PARTITIONS"] ?? 2);
const STALENESS_MS = 2000;
const NODES = [0, 1, 2];
const TIMEOUT_MS = 600_000;
const STALE = /^CLUSTERDOWN this node has had no contact with a majority .*acl-max-staleness-ms/;
/** Writes block on a partitioned node, so reads use separate connections. */
const SHAPES: readonly LoadShape[] = [
  { name: "reads", batch: ["read", "read", "read", "read"] },
  { name: "writes", batch: ["write", "write"] },
];

let cluster: TestCluster;
let links: PeerLinks;
beforeAll(async () => {
  cluster = await TestCluster.prepare({
    settings: {
      "password-hash-iterations": "1000",
      "acl-max-staleness-ms": String(STALENESS_MS),
      "proposal-timeout-ms": "1000",
    },
  });
  links = await PeerLinks.of(cluster);
  for (const node of NODES) cluster.spawn(node, links.settings(node));
  await Promise.all(NODES.map((node) => cluster.ready(node)));
});
afterAll(async () => {
  await cluster?.close();
  await links?.close();
});

function errorText(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

/** Retries until the majority commits the revocation, which may need an election first. */
async function revokeOn(
  administrator: RespClient,
  revocations: Revocations,
  { revocation, cut }: { readonly revocation: Revocation; readonly cut: number },
): Promise<void> {
  for (;;) {
    const reply = await administrator.call(...revocation.words);
    if (!(reply instanceof RespError)) {
      return revocations.revoked(revocation, { node: cut, graceMs: STALENESS_MS });
    }
    expect(reply.text).toMatch(/^(CLUSTERDOWN|UNKNOWNOUTCOME) /);
    await pause(20);
  }
}

/** On a new connection, sends the right password and several commands. Returns the error texts. */
async function errorsOnNewConnection(node: number): Promise<string[]> {
  const client = await cluster.client(node);
  const replies = client.pipeline([
    ["AUTH", CREDENTIALS.user, CREDENTIALS.password],
    ["GET", "load"],
    ["SET", "load", "1"],
    ["ACL", "LIST"],
    ["CONFIG", "GET", "dir"],
  ]);
  const texts = (await Promise.all(replies)).map(errorText);
  client.close();
  return texts;
}

interface Round {
  readonly answerMs: number;
  /**
   * How many ms after the start of the partition the node's last successful command was sent. The next field measures from the
   * revocation's OK.
   */
  readonly servedAfterCutMs: number;
  readonly servedAfterOkMs: number;
}

async function partition(
  revocations: Revocations,
  revocation: Revocation,
  cut: number,
): Promise<Round> {
  const others = NODES.filter((node) => node !== cut);
  const administrator = await cluster.client(others[0]);
  await revocations.grant(administrator);
  links.isolate(cut);
  const cutAtMs = performance.now();
  await revokeOn(administrator, revocations, { revocation, cut });
  const okAtMs = performance.now();
  await revocations.refusedOn(others);
  await revocations.refusedOn([cut]);
  const lastMs = revocations.ledger.lastSuccessOf(`${cluster.nodes[cut].name}:`);
  for (const text of await errorsOnNewConnection(cut)) expect(text).toMatch(STALE);
  const open = await cluster.client(cut);
  expect(errorText(await open.call("PING"))).toMatch(STALE);
  expect(await open.call("INFO", "replication")).toContain("role:");
  open.close();

  links.heal();
  await until("the node serves requests again", async () => {
    const reply = await cluster.call(cut, "GET", "load");
    return !(reply instanceof RespError);
  });
  for (const client of revocations.clientsOn([cut])) client.mark();
  await revocations.refusedOn([cut]);
  await revocations.checkState(administrator);
  administrator.close();
  return {
    answerMs: okAtMs - cutAtMs,
    servedAfterCutMs: lastMs - cutAtMs,
    servedAfterOkMs: lastMs - okAtMs,
  };
}

describe.each([
  ["a follower", async () => ((await cluster.leader()) + 1) % 3],
  ["the leader", () => cluster.leader()],
])("when partitioned from both other nodes, %s", (role, find) => {
  it(
    `stops serving a revoked user at most ${STALENESS_MS} ms after the revocation's OK, rejects requests with an explanation, and applies the new rules after the partition (S09)`,
    async () => {
      const revocations = new Revocations(cluster, SHAPES);
      const rounds: Round[] = [];
      for (let round = 0; round < PARTITIONS; round++) {
        const revocation = REVOCATIONS[round % REVOCATIONS.length];
        rounds.push(await partition(revocations, revocation, await find()));
        expect(revocations.ledger.violations, `in round ${round + 1}`).toEqual([]);
      }
      await revocations.end();
      const most = (of: (round: Round) => number): number =>
        Math.round(Math.max(...rounds.map(of)));
      report(
        `${role} cut off ${PARTITIONS} times: the OK came at most ${most((each) => each.answerMs)} ms after the cut; what ` +
          `it was sent until ${most((each) => each.servedAfterCutMs)} ms after the cut and ` +
          `${most((each) => each.servedAfterOkMs)} ms after the OK succeeded (the bound is ${STALENESS_MS} ms); ` +
          revocations.summary(),
      );
      expect([...revocations.ledger.refusals.keys()].some((text) => STALE.test(text))).toBe(true);
      for (const node of NODES) {
        const administrator = await cluster.client(node);
        expect(await revocations.forbiddenWrites(administrator)).toEqual([]);
        administrator.close();
      }
    },
    TIMEOUT_MS,
  );
});

it("a follower that is partitioned only from the leader stops a revoked user from publishing, and from receiving messages that the other follower publishes", async () => {
  await until("the first node leads", async () => {
    await cluster.call(0, "FERRITE.LEADER", "TRANSFER", cluster.nodes[0].name);
    return (await cluster.leader()) === 0;
  });
  expect(await cluster.call(0, "ACL", "SETUSER", "gone", "on", ">pw", "&*", "+@all")).toBe("OK");
  const { host, port } = cluster.nodes[1];
  const login = { host, port, username: "gone", password: "pw", retryStrategy: () => null };
  const [publisher, revoked, other] = [
    new Redis(login),
    new Redis(login),
    new Redis({ host, port }),
  ];
  onTestFinished(() => {
    for (const client of [publisher, revoked, other]) client.disconnect();
  });
  const received = { revoked: [] as string[], other: [] as string[] };
  revoked.on("message", (_, text) => received.revoked.push(text));
  other.on("message", (_, text) => received.other.push(text));
  await Promise.all([revoked.subscribe("c"), other.subscribe("c")]);
  await publisher.publish("c", "before");

  links.separateFirstTwo();
  expect(await cluster.call(0, "ACL", "DELUSER", "gone")).toBe(1);
  await pause(STALENESS_MS);
  expect.soft(await publisher.publish("c", "forged").catch(String)).toContain("CLUSTERDOWN");
  expect.soft(await cluster.call(2, "PUBLISH", "c", "secret")).toBe(0);

  links.heal();
  await expect.poll(() => cluster.call(1, "PUBLISH", "c", "after")).toBe(1);
  await expect.poll(() => received.other.at(-1)).toBe("after");
  expect(received).toEqual({ revoked: ["before"], other: ["before", "after"] });
});

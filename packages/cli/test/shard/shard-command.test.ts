/** Tests `ferrite shard` against fake nodes that reply with a prepared series of slot maps. */
import { createServer, type AddressInfo, type Server } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { RespError, type RespValue } from "../../src/connection/resp-value.ts";
import { run } from "../../src/program.ts";
import { SILENCE_MS_MAX } from "../../src/shard/change-shards.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { encode, map } from "../status/fake-cluster.ts";

const STATUS = map({ id: "id-0", cluster_id: "c0", role: "leader", members: [] });
const MOVE = map({ id: 1, from: 0, to: 1, slots: [[8192, 16_383]] });
const UNEVEN = [[[0, 16_383]], []];
const EVEN = [[[0, 8191]], [[8192, 16_383]]];

interface FakeNode {
  readonly server: Server;
  readonly port: number;
  /** The FERRITE.SHARD subcommands other than LIST that the node has received. */
  readonly changes: string[];
}

/**
 * Starts a fake node that answers each LIST request with the next reply from `lists()`. After the last reply, the node repeats that
 * reply, or shuts down if `closes` is set.
 */
async function fakeNode(
  lists: () => readonly RespValue[],
  { reply = "OK", closes = false }: { readonly reply?: RespValue; readonly closes?: boolean } = {},
): Promise<FakeNode> {
  const changes: string[] = [];
  let listed = 0;
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes) => {
      const words = bytes.toString().match(/^[^*$\r\n].*/gm)!;
      if (words[1] === "LIST" && closes && listed === lists().length) {
        server.close();
        socket.destroy();
      } else if (words[1] === "LIST") {
        socket.write(encode(lists()[Math.min(listed++, lists().length - 1)]));
      } else if (words[0] === "FERRITE.SHARD") {
        changes.push(words.slice(1).join(" "));
        socket.write(encode(reply));
      } else socket.write(encode(words[0] === "PING" ? "PONG" : STATUS));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return { server, port: (server.address() as AddressInfo).port, changes };
}

/** Builds a FERRITE.SHARD LIST reply in which each shard has one member. `ports` gives the client port of each shard's member. */
function listOf(
  revision: number,
  slots: readonly RespValue[],
  { ports, ...more }: { readonly ports: readonly number[] } & Record<string, RespValue>,
): RespValue {
  const shards = slots.map((own, id) => {
    const addresses = { client_address: `127.0.0.1:${ports[id]}`, peer_address: "10.0.0.1:16379" };
    const members = [map({ name: `n${id}`, id: `id-${id}`, ...addresses })];
    return map({ id, cluster_id: `c${id}`, slots: own, members });
  });
  const facts = {
    shard_id: 0,
    owned_slots: [],
    lineage: "c0",
    next_move_id: 2,
    moves: [],
    lost_slots: [],
  };
  return map({ ...facts, planned_slots: 8192, revision, shards, ...more });
}

async function shard(
  node: FakeNode,
  words: string,
  world = new FakeWorld(),
): Promise<{ code: number; output: string; errors: string }> {
  const code = await run(["shard", ...words.split(" "), "--port", String(node.port)], world);
  return { code, output: world.output, errors: world.errors };
}

it("`shard rebalance` keeps tracking progress through another node when the contacted node exits, and ignores an outdated slot map", async () => {
  const ports: number[] = [];
  const first = await fakeNode(
    () => [listOf(1, UNEVEN, { ports }), listOf(2, UNEVEN, { ports, moves: [MOVE] })],
    { closes: true },
  );
  const second = await fakeNode(() => [listOf(1, UNEVEN, { ports }), listOf(3, EVEN, { ports })]);
  ports.push(first.port, second.port);
  expect(await shard(first, "rebalance")).toEqual({
    code: 0,
    output: "rebalancing: done; 8192 slots moved",
    errors: "0 of 8192 slots moved; moving 8192-16383 from shard 0 to shard 1",
  });
  expect(first.changes).toEqual(["REBALANCE"]);
});

it("`shard rebalance` shows a progress bar for a rebalancing that is already running, and fails if that rebalancing fails", async () => {
  const ports: number[] = [];
  const running = (): RespValue => listOf(2, UNEVEN, { ports, moves: [MOVE] });
  const failed = (): RespValue => listOf(3, UNEVEN, { ports, failure: "OOM on shard 1" });
  const node = await fakeNode(() => [running(), running(), failed()]);
  ports.push(node.port, node.port);
  const world = new FakeWorld();
  let drawn = "";
  const notices = { columns: 200, rows: 50, write: (text: string) => void (drawn += text) };
  world.screens = { output: null, notices };
  const { code, errors } = await shard(node, "rebalance", world);
  expect([code, node.changes]).toEqual([1, []]);
  expect(errors).toContain("rebalancing stopped: OOM on shard 1");
  expect(drawn).toContain("[....................]   0%  0 of 8192 slots moved");
});

it("`shard rebalance` fails on a timeout, saying that the rebalancing continues, and also fails when no node responds any more", async () => {
  const ports: number[] = [];
  const lists = (): RespValue[] => [1, 2].map((at) => listOf(at, UNEVEN, { ports, moves: [MOVE] }));
  const node = await fakeNode(lists);
  ports.push(node.port, node.port);
  const late = await shard(node, "rebalance --wait-timeout 1");
  expect(late).toMatchObject({ code: 1, errors: expect.stringContaining("1 s and continues") });

  const exiting = await fakeNode(lists, { closes: true });
  ports.fill(exiting.port);
  const now = Date.now.bind(Date);
  const clock = vi
    .spyOn(Date, "now")
    .mockImplementation(() => now() + (exiting.server.listening ? 0 : 2 * SILENCE_MS_MAX));
  onTestFinished(() => clock.mockRestore());
  const silent = await shard(exiting, "rebalance");
  expect(silent).toMatchObject({ code: 1, errors: expect.stringContaining("connection refused") });
});

it("`shard rebalance` warns that a shard that was added but has not joined yet gets no slots", async () => {
  const shards = [
    map({ id: 0, cluster_id: "c0", slots: UNEVEN[0], members: [] }),
    map({ id: 1, slots: [], members: [], invited: ["n1"] }),
  ];
  const node = await fakeNode(() => [listOf(1, [], { ports: [], shards })], { reply: [] });
  const errors = "shard 1 has not joined, so it gets no slots; rebalance again when it has";
  expect(await shard(node, "rebalance")).toEqual({
    code: 0,
    output: "rebalancing: done; no slots moved",
    errors,
  });
  expect(await shard(node, "rebalance --dry-run")).toMatchObject({ errors });
});

it("`shard remove --dry-run` prints the planned slot moves, and `shard rebalance` fails with the node's error reply", async () => {
  const node = await fakeNode(() => [null], { reply: [MOVE] });
  const { output } = await shard(node, "remove 1 --dry-run");
  expect(output).toMatch(/^FROM +TO +SLOTS +RANGES\n0 +1 +8192 +8192-16383\n\n8192 slots would/);
  expect(node.changes).toEqual(["REMOVE 1 DRYRUN"]);
  const refusing = await fakeNode(() => [null], { reply: new RespError("ERR not sharded") });
  expect(await shard(refusing, "rebalance")).toMatchObject({
    code: 1,
    errors: expect.stringContaining("not sharded"),
  });
});

it("`shard list` reports that a cluster is not sharded, and fails on a malformed slot map", async () => {
  const node = await fakeNode(() => [null, map({ shard_id: 0 })]);
  expect(JSON.parse((await shard(node, "list --json")).output)).toMatchObject({ sharded: false });
  expect(await shard(node, "list")).toMatchObject({ code: 1, output: "" });
});

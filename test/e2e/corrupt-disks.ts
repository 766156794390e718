/** The steps of the tests that corrupt a node's files: numbered writes, flipped bits and the wait for the repair. */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type TestCluster, until } from "./harness/cluster.ts";

/** The size of a log record's header. */
const recordHeaderBytes = 64;

function key(number: number): string {
  return `key:${number}`;
}

function valueOf(number: number): string {
  return `<value ${number}>`.padEnd(200, "v");
}

/** Writes `count` keys, numbered from `from`, and expects each write to be acknowledged. */
export async function write(
  target: TestCluster,
  node: number,
  from: number,
  count: number,
): Promise<void> {
  const client = await target.client(node);
  for (let at = from; at < from + count; at += 1) {
    expect(await client.call("SET", key(at), valueOf(at))).toBe("OK");
  }
  client.close();
}

/** Returns the numbers of the acknowledged writes that are missing or wrong on a node. */
export async function missing(target: TestCluster, node: number, count: number): Promise<number[]> {
  const client = await target.client(node);
  const numbers = Array.from({ length: count }, (_, at) => at + 1);
  const values = (await client.call("MGET", ...numbers.map(key))) as readonly (string | null)[];
  client.close();
  return numbers.filter((number, at) => values[at] !== valueOf(number));
}

/** Waits until all nodes have the same last and applied index. */
export async function settled(target: TestCluster): Promise<void> {
  await until("all nodes have the same log", async () => {
    const facts = await Promise.all(target.nodes.map(({ index }) => target.status(index)));
    const positions = facts.map((each) => `${each.get("last_index")} ${each.get("applied_index")}`);
    return new Set(positions).size === 1;
  });
}

export async function killAll(target: TestCluster): Promise<void> {
  await Promise.all(target.nodes.map(({ index }) => target.end(index, "SIGKILL")));
}

export async function startAll(target: TestCluster): Promise<void> {
  for (const { index } of target.nodes) target.spawn(index);
  await Promise.all(target.nodes.map(({ index }) => target.ready(index)));
}

export function flip(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes[offset] ^= 0x20;
  writeFileSync(path, bytes);
}

/** Returns the offset of the body of the first record after `offset`. A bit flipped between records would have no effect. */
export function bodyOfARecord(path: string, offset: number): number {
  const header = readFileSync(path).indexOf("FREC", offset);
  if (header < 0) throw new Error(`${path} has no record behind ${offset}`);
  return header + recordHeaderBytes;
}

/** Flips a bit in a node's Raft log, inside the value of the write with the given number. */
export function corruptLog(target: TestCluster, node: number, number: number): void {
  const directory = join(target.nodes[node].dataDir, "log");
  for (const name of readdirSync(directory).filter((each) => each.endsWith(".log"))) {
    const offset = readFileSync(join(directory, name)).indexOf(`<value ${number}>`);
    if (offset >= 0) return flip(join(directory, name), offset + 20);
  }
  throw new Error(`write ${number} is not in the log of node ${node}`);
}

export function corruptSnapshot(target: TestCluster, node: number): void {
  const directory = join(target.nodes[node].dataDir, "snapshots");
  const name = readdirSync(directory).findLast((each) => /^snapshot-\d+-\d+$/.test(each))!;
  flip(join(directory, name), 2000);
}

/** Lists the node's files. It leaves out two that only a killed node leaves behind, and that hold no data. */
export function filesOf(target: TestCluster, node: number): string[] {
  const { dataDir } = target.nodes[node];
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" });
  return names.filter((name) => name !== "lock" && name !== "disk-history.json.tmp").toSorted();
}

export async function snapshotTaken(target: TestCluster, node: number): Promise<void> {
  await until("a snapshot was taken", async () => {
    return Number((await target.info(node, "raft")).get("raft_snapshot_index")) > 0;
  });
}

/** Waits until the repair is complete: the log has regained its former length, and the node may become leader again. */
export async function repaired(target: TestCluster, node: number): Promise<void> {
  await until(`node ${node} is repaired`, async () => {
    return (await target.status(node)).get("disk_missing_up_to") === null;
  });
}

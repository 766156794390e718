/**
 * Records a data directory that has run under every release in turn. It has no snapshot, so its log has entries of every feature level.
 *
 *     node --conditions=@ferrite/source test/promises/stored-histories/record-every-release.ts
 */
import { deepStrictEqual } from "node:assert";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../e2e/harness/cluster.ts";
import { RELEASE_LEVELS, releasedProgram } from "../releases/released-program.ts";
import { FAR_MS } from "../stored-data/moments.ts";
import { RecordedNodes, writeRecording } from "./recording.ts";

/** Each release runs the commands of its own feature level and of all lower ones. `#` stands for its level. */
const WRITES: Readonly<Record<number, readonly string[]>> = {
  1: [
    "APPEND levels #,",
    "INCRBY sum #",
    `SET expiring:# # PXAT ${FAR_MS}`,
    "ACL SETUSER shop on nopass ~level#:* +get",
  ],
  9: [
    "HSET hash field# #",
    `HPEXPIREAT hash ${FAR_MS} FIELDS 1 field#`,
    "RPUSH list a# b#",
    "LPOP list",
    "SADD set a# b# c#",
    "SPOP set",
    "ZINCRBY scores # member",
    "XADD stream * level #",
    "BF.ADD bloom #",
    "TOPK.RESERVE top:# 2",
    "VADD vectors VALUES 2 1 # element#",
    "COPY levels levels:# DB 1",
    "EVAL redis.call('APPEND',KEYS[1],redis.sha1hex(redis.call('GET','levels')..math.random())) 1 digests",
  ],
  10: [
    'JSON.SET document:# $ {"level":#,"text":"running"}',
    "JSON.NUMINCRBY document:10 $.level 0.5",
    "XADD stream IDMP shop once * level #",
    "FT.CREATE index# ON JSON PREFIX 1 document: SCHEMA $.text AS text TEXT",
  ],
  11: [
    "FT.ALIASUPDATE alias index#",
    "CONFIG SET maxdisk 1gb debug-spill-bytes 256",
    `APPEND cold ${"#".repeat(200)}`,
    "CONFIG SET debug-spill-bytes 0",
  ],
  12: [
    "INCREX bounded BYINT # UBOUND 100",
    "XGROUP CREATE stream group# 0",
    "XADD stream 9000000000000-# level #",
    "XREADGROUP GROUP group# worker STREAMS stream >",
    "XNACK stream group# FAIL IDS 1 9000000000000-#",
    "CONFIG SET debug-spill-bytes 256",
    `HSET pages field# ${"#".repeat(200)}`,
    "RENAME cold cold:#",
    "CONFIG SET debug-spill-bytes 0",
  ],
};

const nodes = await RecordedNodes.prepare(1);
const { cluster } = nodes;
try {
  for (const [commit, level] of Object.entries(RELEASE_LEVELS)) {
    await cluster.endAll();
    nodes.program = releasedProgram(commit);
    await nodes.start();
    await until("the feature level has risen", async () => {
      return (await cluster.status(0)).get("feature_level") === level;
    });
    const lines = Object.entries(WRITES).flatMap(([since, own]) =>
      Number(since) > level ? [] : own,
    );
    for (const line of lines) await nodes.run(...line.replaceAll("#", `${level}`).split(" "));
  }
  const contents = await nodes.contents();
  await killAndDeleteSnapshots();
  nodes.saveDirectories("every-release");
  await nodes.start();
  deepStrictEqual(await nodes.contents(), contents, "the log alone lacks some of the contents");
  writeRecording("every-release", { contents });
} finally {
  await nodes.close();
}

/**
 * From release 0.4.0 on, a node takes a snapshot when the level rises. The log still begins with its first entry, so the directory
 * without the snapshot is that of a node that was killed before the snapshot was complete.
 */
async function killAndDeleteSnapshots(): Promise<void> {
  await cluster.endAll();
  const snapshots = join(cluster.nodes[0].dataDir, "snapshots");
  for (const file of readdirSync(snapshots)) rmSync(join(snapshots, file));
}

/**
 * The writes that fill a data directory before it is recorded. They cover every kind of data, both in a snapshot and in
 * the log after it. Add a new format's data here before recording its directories.
 */
import type { Redis } from "ioredis";
import { until } from "../../e2e/harness/cluster.ts";
import { changeAnswers, keepAnswers, type HttpAccess } from "./answers-life.ts";
import { changeApplications, writeApplications } from "./applications-life.ts";
import { changeCollections, writeCollections } from "./collections-life.ts";
import { changeDatabases, writeDatabases } from "./databases-life.ts";
import { FAR_MS, SOON_MS } from "./moments.ts";
import { changeWithRollback, writeWithRollback } from "./rollback-life.ts";
import { changeVectors, writeVectors } from "./vector-life.ts";
import {
  changeDocuments,
  changeNewerStreams,
  countBlessedKeys,
  writeDocuments,
  writeExpiringMembers,
  saveDuringFlush,
  writeNewerStreams,
} from "./redis-8-life.ts";

/** Test passwords that are used only for these directories. */
export const TEST_PASSWORDS: Readonly<Record<string, string>> = {
  shop: "made-up-test-password-of-shop",
  report: "made-up-test-password-of-report",
};

const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));

/** The writes before the snapshot. */
export async function liveUntilSnapshot(client: Redis, http: HttpAccess): Promise<void> {
  await writeKeys(client);
  await writeCollections(client);
  await writeApplications(client);
  await writeVectors(client);
  await writeDatabases(client);
  await writeNewerStreams(client);
  await writeDocuments(client);
  await writeExpiringMembers(client);
  await writeWithRollback(client);
  await keepAnswers(http);
  await makeUsers(client);
  await client.config("SET", "acl-new-commands", "deny");
  await writeUntilSnapshot(client);
}

/** Writes until the client's node has a snapshot. Each node takes its own. */
async function writeUntilSnapshot(client: Redis): Promise<void> {
  // Overwriting one key grows the log but not the data.
  let count = 0;
  await until("a snapshot is taken", async () => {
    await client.set("busy", `${count++} `.repeat(500));
    return (await statusNumber(client, "snapshot_index")) > 0;
  });
}

async function writeKeys(client: Redis): Promise<void> {
  await client.mset({ text: "a value", number: "41", empty: "", umlauts: "Grüße, 世界" });
  await client.set(ALL_BYTES, ALL_BYTES);
  await client.set("", "the value of the empty name");
  await client.set("long", "0123456789abcdef".repeat(256));
  for (let at = 0; at < 100; at++) await client.set(`many:${at}`, `value ${at}`);
  await client.set("expires:far", "until 2100", "PXAT", FAR_MS);
  await client.set("expires:moved", "moved behind the snapshot", "PXAT", FAR_MS);
  await client.set("expires:never-again", "made to stay behind the snapshot", "PXAT", FAR_MS);
  await client.set("expires:soon", "gone before anybody opens this", "PX", SOON_MS);
  await client.mset({ "deleted-later": "1", "renamed-later": "2", "appended-later": "first" });
}

async function makeUsers(client: Redis): Promise<void> {
  const { shop = "", report = "" } = TEST_PASSWORDS;
  const rules: readonly (readonly string[])[] = [
    ["shop", "on", `>${shop}`, "~shop:*", "~many:*", "+@read", "+@write", "+ping", "-@dangerous"],
    ["report", "on", `>${report}`, "%R~*", "&news:*", "+@read", "(%W~report:* +set)"],
    ["probe", "on", "nopass", "+ping", "max-clients=4", "ops-per-sec=500"],
    ["guest", "on", "nopass", "~guest:*", "+get", `expire-at=${FAR_MS / 1000}`],
    ["expiring", "on", "nopass", "~*", "+get", `expire-in=${SOON_MS / 1000}`],
    ["disabled", "off", "~*", "+@all"],
    ["deleted-later", "on", "nopass", "+ping"],
  ];
  for (const rule of rules) await client.call("ACL", "SETUSER", ...rule);
}

/** Changes the snapshot's data, so that recovery needs both the snapshot and the log. */
export async function liveOn(client: Redis, http: HttpAccess): Promise<void> {
  await writeUntilSnapshot(client);
  await saveDuringFlush(client);
  await client.incr("number");
  await client.append("appended-later", " and second");
  await client.del("deleted-later");
  await client.rename("renamed-later", "renamed");
  await client.pexpireat("expires:moved", FAR_MS + 1);
  await client.persist("expires:never-again");
  await changeCollections(client);
  await changeApplications(client);
  await changeVectors(client);
  await changeDatabases(client);
  await changeNewerStreams(client);
  await countBlessedKeys(client);
  await changeDocuments(client);
  await changeWithRollback(client);
  await changeAnswers(http);
  await client.set("behind", "written behind the snapshot", "PXAT", FAR_MS + 2);
  await client.call("ACL", "SETUSER", "shop", "~stock:*", "-getdel");
  await client.call("ACL", "DELUSER", "deleted-later");
  await client.call("ACL", "SAVE");
  const [snapshot, applied] = [
    await statusNumber(client, "snapshot_index"),
    await statusNumber(client, "applied_index"),
  ];
  if (snapshot === 0 || applied <= snapshot + 10) {
    throw new Error(`${applied - snapshot} entries after a snapshot at ${snapshot} are too few`);
  }
}

async function statusNumber(client: Redis, name: string): Promise<number> {
  const facts = (await client.call("FERRITE.STATUS")) as unknown[];
  return Number(facts[facts.indexOf(name) + 1]);
}

/** Sample data for databases other than 0, with repeated key names and keys that move between databases. */
import type { Redis } from "ioredis";
import { FAR_MS } from "./moments.ts";

const ELEMENTS = Array.from({ length: 300 }, (_, at) => `element ${at}`);

export async function writeDatabases(client: Redis): Promise<void> {
  for (const database of [1, 2, 15]) {
    await client.select(database);
    await client.mset({ text: `of database ${database}`, number: String(database), moving: "1" });
    await client.rpush("elements", ...ELEMENTS);
    await client.hset("fields", { stays: "1", expires: "2" });
    await client.call("HPEXPIREAT", "fields", String(FAR_MS + database), "FIELDS", "1", "expires");
    await client.set("expires:far", "until 2100", "PXAT", FAR_MS + database);
  }
  await client.select(0);
}

/** Changes the data after the snapshot. */
export async function changeDatabases(client: Redis): Promise<void> {
  await client.select(1);
  await client.incr("number");
  await client.lpop("elements");
  await client.move("elements", 0);
  await client.call("COPY", "fields", "fields", "DB", "15", "REPLACE");
  await client.select(2);
  await client.flushdb();
  await client.set("last", "the only one");
  await client.select(0);
}

/** Applications with a user and a key prefix each. */
import { FERRITE, type TestCluster } from "../harness/cluster.ts";
import { runProgram, type ProgramResult } from "../harness/program.ts";
import { RespError, type RespClient, type RespValue } from "../harness/resp-client.ts";

export const PASSWORD = "the-password-of-an-application";
export const ENDLESS_SCRIPT = "local i = 0 while true do i = i + 1 end";

/** Creates the user that the manual recommends for an application whose keys begin with its name. */
export async function addTenant(
  cluster: TestCluster,
  name: string,
  ...rules: readonly string[]
): Promise<void> {
  const usual = ["reset", "on", `>${PASSWORD}`, `~${name}:*`, `&${name}:*`, "+@all", "-@dangerous"];
  const reply = await cluster.call(0, "ACL", "SETUSER", name, ...usual, "+info", ...rules);
  if (reply !== "OK") throw new Error(JSON.stringify(reply));
  await cluster.caughtUp();
}

export async function logIn(cluster: TestCluster, node: number, name: string): Promise<RespClient> {
  const client = await cluster.client(node);
  const reply = await client.call("AUTH", name, PASSWORD);
  if (reply !== "OK") throw new Error(JSON.stringify(reply));
  return client;
}

export function errorOf(reply: RespValue): string | null {
  return reply instanceof RespError ? reply.text : null;
}

/** Writes `count` keys in pipelines of 100, and returns the error of each. */
export async function fill(
  client: RespClient,
  prefix: string,
  count: number,
  { bytes = 1000, options = [] as readonly string[] } = {},
): Promise<(string | null)[]> {
  const replies: RespValue[] = [];
  for (let first = 0; first < count; first += 100) {
    const writes = Array.from({ length: Math.min(100, count - first) }, (_, at) => [
      "SET",
      `${prefix}${first + at}`,
      String(first + at).padEnd(bytes, "."),
      ...options,
    ]);
    replies.push(...(await Promise.all(client.pipeline(writes))));
  }
  return replies.map(errorOf);
}

/** The fields of the line of `INFO quotas` or `INFO userstats` that begins with this name. */
export async function infoOf(
  cluster: TestCluster,
  node: number,
  section: "quotas" | "userstats",
  name: string,
): Promise<Record<string, number>> {
  const lines = [...(await cluster.info(node, section)).values()].map((line) => line.split(","));
  const fields = lines.find(([first]) => first.endsWith(`=${name}`)) ?? [];
  return Object.fromEntries(
    fields.map((field) => [field.split("=")[0], Number(field.split("=")[1])]),
  );
}

export function ferrite(
  cluster: TestCluster,
  node: number,
  ...words: readonly string[]
): Promise<ProgramResult> {
  const port = String(cluster.nodes[node].port);
  return runProgram(process.execPath, [FERRITE, ...words, "--port", port]);
}

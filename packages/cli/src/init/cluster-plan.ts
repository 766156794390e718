/** The record of a cluster's machines and shared settings, which `ferrite init` keeps between its runs. */
import { join } from "node:path";
import { readTextFile } from "@ferrite/node/text-files";
import { z } from "zod";
import { alternativeNameOf, checkNodeName } from "../certs/subject-names.ts";
import { CliError, badArgument } from "../errors.ts";
import { CLIENT_AUTHORITY, PEER_AUTHORITY, PLAN_FILE, SECRETS } from "./folder-layout.ts";
import type { Validated } from "@ferrite/node";

const REGION_DEFAULT = "main";
const PLAN_BYTES_MAX: number = 1024 * 1024;

export type Machine = Validated<typeof MACHINE>;
const MACHINE = z.object({
  name: z.hostname(),
  address: z.string(),
  /** Further names that its certificate for clients covers. */
  hosts: z.array(z.string()),
  region: z.string(),
  shard: z.int().nonnegative(),
  /** Whether it forms its shard's Raft group. The others join by invitation. */
  isFounder: z.boolean(),
});

export type ClusterPlan = Validated<typeof PLAN>;
const PLAN = z.object({
  token: z.string(),
  /** The `user` lines, with password hashes. */
  users: z.array(z.string()),
  backups: z.string(),
  machines: z.array(MACHINE),
});

/** @throws CliError damaged */
export async function readPlan(folder: string): Promise<ClusterPlan> {
  try {
    const text = await readTextFile(join(folder, PLAN_FILE), { bytesMax: PLAN_BYTES_MAX });
    return PLAN.parse(JSON.parse(text));
  } catch (cause) {
    // A syntax error would quote the file, which holds secrets.
    const reason =
      cause instanceof z.ZodError
        ? z.prettifyError(cause)
        : cause instanceof SyntaxError
          ? "it is not valid JSON"
          : (cause as Error).message;
    throw new CliError("damaged", `${PLAN_FILE} cannot be used: ${reason}`, { cause });
  }
}

/**
 * Returns the `known` machines and those that `words` name. A known machine without a folder is replaced by a new description of it.
 * @throws CliError badArgument, CertificateError
 */
export function withMachines(
  known: readonly Machine[],
  words: readonly string[],
  hasFolder: (name: string) => boolean,
): Machine[] {
  const all = [...known];
  for (const word of words) {
    const machine = parseMachine(word, all[0]?.region ?? REGION_DEFAULT);
    const replaced = known.find(
      ({ name, shard }) => name === machine.name && shard === machine.shard && !hasFolder(name),
    );
    const twin = all.find(
      (other) =>
        other !== replaced &&
        (other.name.toLowerCase() === machine.name.toLowerCase() ||
          other.address === machine.address),
    );
    if (twin === undefined && replaced !== undefined) {
      all[known.indexOf(replaced)] = { ...machine, isFounder: replaced.isFounder };
    } else if (twin === undefined) {
      const first = all.find(({ shard }) => shard === machine.shard);
      const isFounder =
        first === undefined || (!known.includes(first) && first.region === machine.region);
      all.push({ ...machine, isFounder });
    } else if (!known.includes(twin) || describe(twin) !== describe(machine)) {
      const remedy = known.includes(twin)
        ? `; to correct ${twin.name}, delete its folder and name it again`
        : "";
      refuse(`${word} conflicts with ${describe(twin)}${remedy}`);
    }
  }
  if (!all.some(({ shard }) => shard === 0)) {
    refuse("name the machines of the first shard, as in `ferrite init node1=10.0.0.1 ...`");
  }
  return all;
}

function parseMachine(word: string, defaultRegion: string): Omit<Machine, "isFounder"> {
  const [first = "", ...rest] = word.split(",");
  const [, name, host] = /^([^=]+)=(.+)$/.exec(first) ?? refuse(`"${word}" is not NAME=ADDRESS`);
  checkNodeName(name);
  if ([CLIENT_AUTHORITY, PEER_AUTHORITY, SECRETS, PLAN_FILE].includes(name.toLowerCase())) {
    refuse(`a machine cannot be named "${name}", because this folder uses that name`);
  }
  const address = alternativeNameOf(host).value;
  if (["0.0.0.0", "::"].includes(address)) refuse(`${word} needs the machine's own address`);
  const machine = { name, address, hosts: [] as string[], region: defaultRegion, shard: 0 };
  for (const part of rest) {
    const [, key, value] = /^(\w+)=(.*)$/.exec(part) ?? [];
    if (key === undefined) machine.hosts.push(alternativeNameOf(part).value);
    else if (key === "region" && /^\w[\w.-]*$/.test(value)) machine.region = value;
    else if (key === "shard" && /^\d{1,3}$/.test(value)) machine.shard = Number(value);
    else refuse(`"${part}" in ${word} is neither region=NAME nor shard=NUMBER`);
  }
  return machine;
}

function describe({ name, address, hosts, region, shard }: Omit<Machine, "isFounder">): string {
  return [`${name}=${address}`, ...hosts, `region=${region}`, `shard=${shard}`].join(",");
}

function refuse(message: string): never {
  throw badArgument(message);
}

/** The machine that takes the backups of a region. Adding machines does not change it. */
export function archiverOf(
  { machines }: Pick<ClusterPlan, "machines">,
  region: string,
): Machine | undefined {
  const local = machines.filter((machine) => machine.region === region && machine.shard === 0);
  return local.findLast(({ isFounder }) => isFounder) ?? local[0];
}

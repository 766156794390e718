/** What the checks look at: a node that runs, or the settings of one that does not. */
import type { UserTable } from "@ferrite/acl";
import type { CredentialHealth } from "../../platform/tls/live-credentials.ts";
import type { AtRestView } from "../../engine/commands/views/at-rest-view.ts";
import type { AuditView } from "../../engine/commands/views/audit-log-view.ts";
import type { DiskFacts } from "../../engine/commands/views/disk-facts.ts";
import { parseHostPort } from "../../config/host-port.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { SETTINGS, type SettingField } from "../../config/schema.ts";
import { originOfAddress } from "../../security/authentication/client-origin.ts";

export interface CheckedNode {
  readonly config: NodeConfig;
  /** Null: it does not run. */
  readonly live: LiveNode | null;
}

/** What only a running node knows. */
export interface LiveNode {
  readonly users: UserTable;
  readonly atRest: AtRestView;
  readonly audit: AuditView;
  readonly disk: DiskFacts;
  readonly certificates: readonly CredentialHealth[];
  /** Bytes of keys and values. */
  readonly usedBytes: number;
  /** Of the whole process. */
  readonly residentBytes: number;
  /** By what the wall clock was set since the start. */
  readonly clockStepMs: number;
  /** The cluster's time less the wall clock. */
  readonly clockOffsetMs: number;
  /** The cluster's default-read-consistency. */
  readonly defaultConsistency: string;
  /** On the leader, the members whose read lease is suspended. */
  readonly suspendedHolders: readonly string[];
  /** Why answers of language models are not searched by meaning; null: they are. */
  readonly answersRefusal: string | null;
  /** How many Redis Sentinel processes monitor the node. */
  readonly externalSentinels: number;
  readonly nowMs: number;
}

/** What to type to give a setting this value: at once where that can be done, else for the next start. */
export function toSet(node: CheckedNode, field: SettingField, value: string): string {
  const { name, live } = SETTINGS[field];
  const { origin } = node.config;
  if (node.live !== null && live === true) {
    return `${redisCli(node.config)} config set ${name} ${shellWord(value)}`;
  }
  const file = origin?.file ?? null;
  return file === null
    ? `ferrite start --${name} ${shellWord(value)}`
    : `echo ${shellWord(`${name} ${value}`)} >> ${shellWord(file)}   # then restart the node`;
}

/** As far as it is known from here: who needs a password or TLS adds what belongs to it. */
export function redisCli({ clientAnnounce, port }: NodeConfig): string {
  const address = parseHostPort(clientAnnounce);
  const host = address === null || address.host === "127.0.0.1" ? "" : ` -h ${address.host}`;
  return `redis-cli${host} -p ${port ?? address?.port ?? 6379}`;
}

/** What can be pasted into a shell. */
export function shellWord(text: string): string {
  return /^[\w./:=,@+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Whether a setting names this machine and no other can come that way. */
export function isThisMachine(host: string): boolean {
  return host === "localhost" || originOfAddress(host) === "loopback";
}

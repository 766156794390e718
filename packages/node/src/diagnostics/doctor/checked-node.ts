/** The input of the checks: a node's configuration and, if it is running, its state. */
import type { X509Certificate } from "node:crypto";
import type { UserTable } from "@ferrite/acl";
import type { KeyspaceApi } from "@ferrite/storage";
import type { MemoryQuotas } from "../../engine/commands/memory-quotas.ts";
import type { SlowCommand } from "../../server/monitoring/slow-log.ts";
import type { UserAccount } from "../../server/monitoring/user-accounts.ts";
import type { CredentialHealth } from "../../platform/tls/live-credentials.ts";
import type { AtRestView } from "../../security/encryption-at-rest/at-rest-view.ts";
import type { AuditView } from "../../security/audit/audit-log-view.ts";
import type { DiskFacts } from "../../cluster/replica/disk/disk-watch.ts";
import type { TieringFacts } from "../../cluster/replica/tiering/tiering-facts.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { SETTINGS, type SettingField } from "../../config/schema.ts";
import { originOfAddress } from "../../security/authentication/client-origin.ts";

export interface CheckedNode {
  readonly config: NodeConfig;
  /** Null if the node is not running. */
  readonly live: LiveNode | null;
}

export interface TenantFacts {
  readonly keyspace: KeyspaceApi;
  readonly quotas: MemoryQuotas;
  /** The error that every write gets now if it needs memory, or null. */
  readonly memoryRefusal: string | null;
  /** Newest first. */
  readonly slowCommands: readonly SlowCommand[];
  readonly accounts: readonly UserAccount[];
  readonly clusterNowMs: number;
  readonly monotonicMs: number;
}

export interface LiveNode {
  readonly users: UserTable;
  readonly atRest: AtRestView;
  readonly audit: AuditView;
  readonly disk: DiskFacts;
  readonly certificates: readonly CredentialHealth[];
  /** The certificate that the node presents to clients. */
  readonly clientCertificate: X509Certificate | null;
  /** Bytes of keys and values. */
  readonly usedBytes: number;
  /** Whether `maxmemory-policy` allows any key to be evicted. */
  readonly hasEvictable: boolean;
  readonly tiering: TieringFacts & { readonly hitRate: number };
  /** The resident memory of the process. */
  readonly residentBytes: number;
  /** The sum of wall clock jumps since startup. */
  readonly clockStepMs: number;
  /** Cluster time minus the wall clock. */
  readonly clockOffsetMs: number;
  /** The cluster's default-read-consistency. */
  readonly defaultConsistency: string;
  /** On the leader, the members whose read lease is suspended. */
  readonly suspendedHolders: readonly string[];
  /** Why the semantic cache cannot search by similarity, or null. */
  readonly answersRefusal: string | null;
  /** How many Redis Sentinel processes monitor the node. */
  readonly externalSentinels: number;
  /** The address of a cluster client that has recently been refused on a standalone port, or null. */
  readonly misdirectedClient: string | null;
  readonly tenants: TenantFacts;
  readonly nowMs: number;
}

/**
 * The shell command that sets a value: CONFIG SET if possible, otherwise a flag or a line for the file. Only `ferrite doctor` knows
 * how the operator reaches a node, so it adds the connection options to every `redis-cli` and `ferrite` command.
 */
export function toSet(node: CheckedNode, field: SettingField, value: string): string {
  const { name, live } = SETTINGS[field];
  const { origin } = node.config;
  if (node.live !== null && live === true) {
    return `redis-cli config set ${name} ${shellWord(value)}`;
  }
  const file = origin?.file ?? null;
  return file === null
    ? `ferrite start --${name} ${shellWord(value)}   # with the node's other options`
    : `echo ${shellWord(`${name} ${value}`)} >> ${shellWord(file)}   # then restart the node`;
}

/** Quotes a word for the shell if necessary. */
export function shellWord(text: string): string {
  return /^[\w./:=,@+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Whether the host is a loopback address, which other machines cannot reach. */
export function isThisMachine(host: string): boolean {
  return host === "localhost" || originOfAddress(host) === "loopback";
}

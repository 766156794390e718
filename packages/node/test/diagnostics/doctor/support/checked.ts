/** Builds stopped and running nodes for the doctor's checks. */
import { createUserTable, type UserTable } from "@ferrite/acl";
import { Keyspace } from "@ferrite/storage";
import { MemoryQuotas } from "../../../../src/engine/commands/memory-quotas.ts";
import type {
  CheckedNode,
  LiveNode,
  TenantFacts,
} from "../../../../src/diagnostics/doctor/checked-node.ts";
import { AT_REST_OFF } from "../../../../src/security/encryption-at-rest/at-rest-view.ts";
import { commandCatalogue } from "../../../../src/engine/commands/registry/catalogue.ts";
import { createCommandTable } from "../../../../src/server/commands/all-commands.ts";
import { parseConfig } from "../../../../src/config/parse-config.ts";
import { TIERING_OFF } from "../../../../src/cluster/replica/tiering/tiering-facts.ts";

export function stopped(settings: Readonly<Record<string, string>> = {}): CheckedNode {
  const flags = Object.entries(settings).map(([name, value]) => ({
    name,
    value,
    flag: `--${name}`,
  }));
  const host = { hostname: "box", workingDirectory: "/srv", isTerminal: false };
  return { config: parseConfig({ flags }, host).config, live: null };
}

export function running(
  settings: Readonly<Record<string, string>> = {},
  live: Partial<LiveNode> = {},
): CheckedNode {
  const all: LiveNode = {
    users: usersWith({}),
    atRest: AT_REST_OFF,
    audit: { refusal: () => null },
    disk: { stalledMs: null, stalls: 0, damages: 0, missingUpTo: null },
    certificates: [],
    clientCertificate: null,
    usedBytes: 0,
    hasEvictable: false,
    tiering: { ...TIERING_OFF, hitRate: 1 },
    residentBytes: 0,
    clockStepMs: 0,
    defaultConsistency: "lease",
    suspendedHolders: [],
    clockOffsetMs: 0,
    answersRefusal: null,
    externalSentinels: 0,
    misdirectedClient: null,
    nowMs: 1_700_000_000_000,
    tenants: tenantsWith(),
    ...live,
  };
  return { ...stopped(settings), live: all };
}

export function tenantsWith(facts: Partial<TenantFacts> = {}): TenantFacts {
  const { keyspace = new Keyspace({ hashSeed: 1 }) } = facts;
  return {
    keyspace,
    quotas: new MemoryQuotas(keyspace),
    memoryRefusal: null,
    slowCommands: [],
    accounts: [],
    clusterNowMs: 1_700_000_000_000,
    monotonicMs: 0,
    ...facts,
  };
}

/** A user table with the default user and these users. */
export function usersWith(rules: Readonly<Record<string, string>>): UserTable {
  const table = createUserTable(commandCatalogue(createCommandTable()));
  for (const [name, text] of Object.entries(rules)) {
    const outcome = table.setUser(name, text.split(" "), 0);
    if (!outcome.ok) throw new Error(outcome.errorText);
  }
  return table;
}

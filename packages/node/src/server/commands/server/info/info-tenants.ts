/** INFO userstats and INFO quotas. Applications may run INFO, so a user with key patterns sees only what concerns itself. */
import { escapeBytes, KeyAccess, type User } from "@ferrite/acl";
import type { Quota } from "../../../../engine/commands/memory-quotas.ts";
import type { Parties } from "../../presentation.ts";
import type { InfoLine } from "./printed-section.ts";

/** These bytes of a user's name would end a field, or might not be valid text. */
const NEEDS_ESCAPE = /[^!-~]|[,=\\]/g;

export function userLines(parties: Parties): readonly InfoLine[] {
  const asker = restrictedUser(parties);
  return parties.server
    .userAccounts()
    .filter(({ user }) => asker === null || user.id === asker?.id)
    .map(({ user, totals }) => {
      const fields = {
        name: user.name.replaceAll(NEEDS_ESCAPE, escapeBytes),
        commands: totals.commands,
        errors: totals.errors,
        work_usec: Math.round(totals.workMs * 1000),
        waited_usec: Math.round(totals.waitedMs * 1000),
        net_input_bytes: totals.inputBytes,
        net_output_bytes: totals.outputBytes,
      };
      return [`user${user.id}`, fieldsText(fields)];
    });
}

export function quotaLines(parties: Parties): readonly InfoLine[] {
  const asker = restrictedUser(parties);
  const { quotas } = parties.server.replica.settings;
  return quotas.all
    .filter((quota) => asker === null || (asker !== undefined && concerns(quota, asker)))
    .map((quota, at) => {
      const fields = {
        scope: quota.scope,
        policy: quota.policy,
        limit_bytes: quota.limitBytes,
        used_bytes: quotas.usedBytes(quota),
        keys: quotas.keyCount(quota),
        evicted_keys: quota.counts.evictedKeys,
        refused_writes: quota.counts.refusedWrites,
      };
      return [`quota${at}`, fieldsText(fields)];
    });
}

/** Null if the client may see everything, and undefined if it has no user. */
function restrictedUser({ server, client }: Parties): User | null | undefined {
  const user = server.userOf(client);
  const hasAllKeys = user?.keyFilter(0, KeyAccess.Read) === null;
  return hasAllKeys || server.allows(client, "acl|users") ? null : user;
}

function concerns({ database, prefix }: Quota, user: User): boolean {
  const own = user.keyFilter(database, KeyAccess.None);
  if (own === null) return true;
  if (prefix === null) return own.patternCount > 0;
  return own.allows(Buffer.from(prefix, "latin1"), 0, prefix.length);
}

function fieldsText(fields: Readonly<Record<string, string | number>>): string {
  return Object.entries(fields)
    .map(([name, value]) => `${name}=${value}`)
    .join(",");
}

/** Names what takes the memory and the time that applications share: prefixes, quotas, slow requests and users. */
import type { Quota } from "../../engine/commands/memory-quotas.ts";
import { prefixScope } from "../../engine/commands/quota-text.ts";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import type { SlowCommand } from "../../server/monitoring/slow-log.ts";
import { dataLimitOf } from "../../config/max-memory.ts";
import { shellWord, type CheckedNode, type TenantFacts } from "./checked-node.ts";
import { error, good, sizeText, timeText, warning } from "./results.ts";

/** A request is reported if it took this long, and for this long afterwards. */
export const SLOW_REQUEST_MS_MIN = 250;
export const SLOW_REQUEST_AGE_MS_MAX: number = 10 * 60_000;
/** A user is reported for this long after its requests were held back. */
const HELD_AGE_MS_MAX = 10_000;
/** The data or a quota is nearly full from this part of its limit on. */
const NEARLY_FULL = 0.9;
export const SAMPLED_KEYS = 10_000;
const PREFIX_BYTES_MAX = 64;
const NAMED_MAX = 3;
/** A sample that explains less than this part of the data has missed large keys. */
const EXPLAINED_MIN = 0.5;
const COLON = 0x3a;

export function tenantChecks(node: CheckedNode): readonly CheckResult[] {
  if (node.live === null) return [];
  const { tenants, nowMs } = node.live;
  return [
    memoryUseCheck(node, tenants),
    ...tenants.quotas.all.flatMap((quota) => quotaCheck(quota, tenants) ?? []),
    ...slowRequestChecks(tenants.slowCommands, nowMs),
    ...heldUserChecks(tenants),
  ];
}

function memoryUseCheck(node: CheckedNode, tenants: TenantFacts): CheckResult {
  const check = "memory-use";
  const { keyspace, memoryRefusal } = tenants;
  const limitBytes = dataLimitOf(node.config);
  const used = `the data takes ${sizeText(keyspace.dataBytes)}${limitBytes === 0 ? "" : ` of ${sizeText(limitBytes)}`}`;
  const prefixes = largestPrefixes(tenants);
  const command = "redis-cli --memkeys   # then delete keys, raise maxmemory, or set memory-quota";
  if (memoryRefusal !== null)
    return error(check, { symptom: `writes fail with OOM: ${used}`, cause: prefixes, command });
  const freesMemory =
    node.live!.hasEvictable || node.config.maxDiskBytes > 0 || keyspace.cold.segments.count > 0;
  if (limitBytes > 0 && !freesMemory && keyspace.dataBytes >= limitBytes * NEARLY_FULL)
    return warning(check, {
      symptom: `writes will soon fail with OOM: ${used}`,
      cause: prefixes,
      command,
    });
  return good(check, `${used}; ${prefixes}`);
}

/** A prefix ends with the first colon. Keys are in the order of their hashes, so the first ones are a random sample. */
function largestPrefixes({ keyspace, clusterNowMs }: TenantFacts): string {
  const bytesOf = new Map<string, number>();
  let sampled = 0;
  keyspace.scanAll(0n, SAMPLED_KEYS, clusterNowMs, (ref) => {
    const start = keyspace.keyStart(ref);
    const name = keyspace
      .keyBuffer(ref)
      .subarray(start, start + Math.min(keyspace.keyLength(ref), PREFIX_BYTES_MAX));
    const prefix = name.toString("latin1", 0, name.indexOf(COLON) + 1);
    const database = keyspace.databaseOf(ref);
    const text = `${prefix === "" ? "keys without a prefix" : prefixScope(prefix)}${database === 0 ? "" : ` in db${database}`}`;
    bytesOf.set(text, (bytesOf.get(text) ?? 0) + keyspace.entryBytes(ref, true));
    sampled++;
  });
  if (sampled === 0) return "there are no keys";
  const scale = keyspace.size / sampled;
  const largest = [...bytesOf]
    .toSorted(([, one], [, other]) => other - one)
    .slice(0, NAMED_MAX)
    .map(([text, bytes]) => `${text} (${sizeText(bytes * scale)})`);
  const explainedBytes = bytesOf.values().reduce((sum, bytes) => sum + bytes * scale, 0);
  const isPartial = sampled < keyspace.size;
  const missed = isPartial && explainedBytes < keyspace.dataBytes * EXPLAINED_MIN;
  const source = isPartial ? `, in a sample of ${sampled} keys,` : "";
  return `the largest prefixes${source} are ${largest.join(", ")}${missed ? "; most of the memory is in a few large keys outside the sample" : ""}`;
}

function quotaCheck(quota: Quota, { quotas, clusterNowMs }: TenantFacts): CheckResult | null {
  const { scope, limitBytes, counts } = quota;
  const usedBytes = quotas.usedBytes(quota);
  const command =
    "redis-cli config get memory-quota   # raise the quota, or delete some of its keys";
  const cause = `its keys take ${sizeText(usedBytes)} of ${sizeText(limitBytes)}; other keys are not affected`;
  if (quotas.refusesWrites(quota, clusterNowMs)) {
    const symptom = `the memory quota ${scope} refuses writes of the user ${nameOf(counts.refusedUser)} with OOM`;
    return error("memory-quota", { symptom, cause, command });
  }
  if (quotas.canEvict(quota) || usedBytes < limitBytes * NEARLY_FULL) return null;
  const symptom = `the memory quota ${scope} is ${usedBytes < limitBytes ? "nearly " : ""}full`;
  return warning("memory-quota", { symptom, cause, command });
}

/** A write is in the slow log of its client's node only, and `ferrite doctor` asks every node. */
function slowRequestChecks(
  commands: readonly SlowCommand[],
  nowMs: number,
): readonly CheckResult[] {
  const check = "slow-requests";
  const slow = commands.filter(
    ({ microseconds, atSeconds }) =>
      microseconds >= SLOW_REQUEST_MS_MIN * 1000 &&
      nowMs - atSeconds * 1000 <= SLOW_REQUEST_AGE_MS_MAX,
  );
  if (slow.length === 0)
    return [good(check, `the slow log has no recent request of ${SLOW_REQUEST_MS_MIN} ms or more`)];
  const groups = Map.groupBy(slow, (command) =>
    JSON.stringify([command.user, requestName(command)]),
  );
  const totalOf = (group: readonly SlowCommand[]): number =>
    group.reduce((sum, { microseconds }) => sum + microseconds, 0);
  return [...groups.values()]
    .toSorted((one, other) => totalOf(other) - totalOf(one))
    .slice(0, NAMED_MAX)
    .map((group) => {
      const [{ user, id, address }] = group;
      const longestMs = Math.max(...group.map(({ microseconds }) => microseconds)) / 1000;
      const times = group.length === 1 ? "once, for" : `${group.length} times, for up to`;
      return warning(check, {
        symptom: `the user ${nameOf(user)} ran ${requestName(group[0])} ${times} ${timeText(longestMs)}`,
        cause: `all other requests wait meanwhile; the latest is entry ${id} of SLOWLOG GET, from ${address}`,
        command: `ferrite user set ${shellWord(nameOf(user))} work-limit=100   # if its requests may fail instead`,
      });
    });
}

/** The text of a script and the other arguments may be data, so only a script's hash or a function's name is shown. */
function requestName({ words }: SlowCommand): string {
  const name = words[0].toString("latin1").toUpperCase();
  if (name.startsWith("EVALSHA")) return `the script ${words[1].toString("latin1")}`;
  if (name.startsWith("FCALL")) return `the function ${words[1].toString()}`;
  return name.startsWith("EVAL") ? `a script with ${name}` : name;
}

function heldUserChecks({ accounts, monotonicMs }: TenantFacts): readonly CheckResult[] {
  return accounts
    .filter(({ heldAtMs }) => monotonicMs - heldAtMs <= HELD_AGE_MS_MAX)
    .toSorted((one, other) => other.totals.workMs - one.totals.workMs)
    .slice(0, NAMED_MAX)
    .map(({ user }) =>
      warning("user-time", {
        symptom: `the requests of the user ${nameOf(user.name)} are being held back`,
        cause:
          user.workMsPerSecondMax > 0
            ? `they need more time than its work-per-sec of ${user.workMsPerSecondMax} ms, or than its share`
            : "they need more than its share of the node's time, while other users have requests too",
        command: "redis-cli info userstats",
      }),
    );
}

/** Names are byte strings. An API token has no user. */
function nameOf(name: string): string {
  return name === "" ? "(none)" : Buffer.from(name, "latin1").toString();
}

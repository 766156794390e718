/**
 * Brings this node's configuration into the cluster-wide settings: all of it in a new cluster, and otherwise the values
 * that have changed since the node's last start.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fastDigest, type PasswordWork } from "@ferrite/acl";
import {
  AGREED_FIELDS,
  agreedName,
  defaultAgreedSettings,
  KEYSPACE_EVENTS,
  MAX_MEMORY,
  type AgreedSettings,
} from "../../engine/commands/agreed-settings.ts";
import type { AgreedChange } from "../../cluster/replica/metadata/replicated-settings.ts";
import { isIncomplete } from "../../cluster/shards/shards-view.ts";
import { RELEASED_LEVEL } from "../../engine/feature-level.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { AppliedConfig } from "./identity/applied-config-file.ts";
import type { Replica } from "../../cluster/replica/replica.ts";

const RETRY_DELAY_MS = 100;
const LEVEL_POLL_MS = 5;
const NEW_COMMANDS = "acl-new-commands";
const DEFAULTS: AgreedSettings = defaultAgreedSettings();

export interface ConfiguredSettingsParts {
  readonly replica: Replica;
  /** These change all shards, as CONFIG SET does, and resolve with an error reply or null. */
  readonly change: (changes: readonly AgreedChange[]) => Promise<string | null>;
  readonly changeNewCommands: (policy: NodeConfig["aclNewCommands"]) => Promise<string | null>;
  readonly configured: NodeConfig;
  readonly logger: ServerLogger;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Resolves when the cluster accepts writes and has its settings, so that they apply to the first writes. */
export async function beginSettings(parts: ConfiguredSettingsParts): Promise<void> {
  const { configured, signal } = parts;
  const { settings, members } = parts.replica;
  while (members.featureLevel() < RELEASED_LEVEL && !signal.aborted) await sleep(LEVEL_POLL_MS);
  // Default values are not proposed, so that a cluster created by an older release keeps that release's defaults.
  const given = AGREED_FIELDS.filter((field) => configured[field] !== DEFAULTS[field]);
  const changes = given.map((field) => [field, String(configured[field])] as const);
  const propose = async (): Promise<void> => {
    if (settings.isOpen)
      await commit(parts, () => new Promise((done) => settings.begin(changes, done)));
    const { replacedSession } = settings;
    if (replacedSession === null) return;
    if (replacedSession === "chosen" || configured.defaultReadConsistency === "session")
      await commit(parts, () => parts.change([["defaultReadConsistency", "session"]]));
  };
  // The listener runs inside apply, which must not propose.
  const end = members.onChanged(() => void setImmediate(() => void propose()));
  signal.addEventListener("abort", end, { once: true });
  await propose();
}

/** What applying the configured users needs from the node's access control. */
export interface ConfiguredUsersPort {
  readonly passwords: PasswordWork;
  /** Everything that the configuration says about users, including plaintext passwords. */
  readonly definitions: unknown;
  apply(isNewEdit: () => Promise<boolean>): Promise<AppliedConfig["users"]>;
}

/**
 * Applies what differs from `last`, and returns the record for the next start. The cluster remembers the last edit, so that a node
 * which restarts later with the same one does not undo what commands have changed in between.
 */
export async function applyEdits(
  parts: ConfiguredSettingsParts,
  users: ConfiguredUsersPort,
  last: AppliedConfig | null,
): Promise<AppliedConfig> {
  const { passwords, definitions } = users;
  const texts = configuredValues(parts).flatMap(({ text, isOwn }) =>
    isOwn === true ? [] : [text],
  );
  const digest = (): Buffer =>
    Buffer.from(fastDigest(Buffer.from(JSON.stringify([texts, definitions]))));
  let edit = parts.replica.settings.current.appliedEdit;
  const known = edit === last?.edit ? undefined : edit;
  let isNew: Promise<boolean> | undefined;
  const isNewEdit = (): Promise<boolean> =>
    (isNew ??=
      known === undefined
        ? Promise.resolve(true)
        : passwords.verify(digest(), known).then((isSame) => !isSame));
  const { settings, isComplete } = await applyChangedSettings(
    parts,
    last?.settings ?? null,
    isNewEdit,
  );
  const applied = { settings, users: await users.apply(isNewEdit) };
  if (isComplete && (await isNew) === true) {
    const hash = await passwords.hash(digest());
    if (await commit(parts, () => parts.change([["appliedEdit", hash]]))) edit = hash;
  }
  return { ...applied, edit };
}

/** `last` is null for a new node, which changes nothing, because its configuration may be older than the cluster's values. */
async function applyChangedSettings(
  parts: ConfiguredSettingsParts,
  last: AppliedConfig["settings"] | null,
  isNewEdit: () => Promise<boolean>,
): Promise<{ readonly settings: AppliedConfig["settings"]; readonly isComplete: boolean }> {
  const values = configuredValues(parts);
  const before = ({ name, text, defaultText }: ConfiguredValue): string =>
    last === null ? text : (last[name] ?? defaultText);
  const edited = values.filter((value) => value.isOwn !== true && before(value) !== value.text);
  const due = edited.length > 0 && (await isNewEdit()) ? edited : [];
  // The settings change together, because a new eviction policy must not meet the former limits.
  const changes = due.flatMap(({ change }) => (change === undefined ? [] : [change]));
  const isComplete =
    (changes.length === 0 || (await commit(parts, () => parts.change(changes)))) &&
    (!due.some(({ name }) => name === NEW_COMMANDS) ||
      (await commit(parts, () => parts.changeNewCommands(parts.configured.aclNewCommands))));
  const applied: Record<string, string> = {};
  for (const value of values) {
    const { name, text, defaultText } = value;
    // An edit that could not be applied is tried again at the next start.
    const kept = due.includes(value) && !isComplete ? before(value) : text;
    if (kept !== defaultText) applied[name] = kept;
    if (due.includes(value) && isComplete)
      parts.logger.info({ setting: name, value: text }, "applied a changed cluster-wide setting");
  }
  if (!parts.signal.aborted) reportDifferences(parts);
  return { settings: applied, isComplete };
}

interface ConfiguredValue {
  readonly name: string;
  readonly text: string;
  readonly defaultText: string;
  /** What an edit changes in the cluster-wide settings. */
  readonly change?: AgreedChange | undefined;
  /** The value applies only to this node and may differ between nodes, so it is no part of an edit. */
  readonly isOwn?: boolean;
}

function configuredValues({
  configured,
  replica,
}: ConfiguredSettingsParts): readonly ConfiguredValue[] {
  const { keyspaceEvents, maxMemoryBytes } = replica.settings.current;
  const events = String(configured.notifyKeyspaceEvents);
  const memory = String(configured.maxMemoryBytes);
  return [
    ...AGREED_FIELDS.map((field) => ({
      name: agreedName(field),
      text: String(configured[field]),
      defaultText: String(DEFAULTS[field]),
      change: [field, String(configured[field])] as const,
    })),
    {
      name: KEYSPACE_EVENTS,
      text: events,
      defaultText: "0",
      // Until the cluster has a value, each node follows its own.
      change: keyspaceEvents === undefined ? undefined : ["keyspaceEvents", events],
    },
    { name: NEW_COMMANDS, text: configured.aclNewCommands, defaultText: "allow" },
    {
      name: MAX_MEMORY,
      // Resizing a container is no edit.
      text: configured.isMaxMemoryDerived === true ? "default" : memory,
      defaultText: "0",
      change: ["maxMemoryBytes", memory],
      isOwn: maxMemoryBytes === undefined,
    },
  ];
}

/** Repeats a proposal until it is committed, the cluster rejects it or the node stops. Resolves with whether it was committed. */
async function commit(
  { logger, signal }: ConfiguredSettingsParts,
  propose: () => Promise<string | null>,
): Promise<boolean> {
  while (!signal.aborted) {
    const reason = await propose();
    if (reason === null || isIncomplete(reason)) return true;
    if (/^(?:ERR|REFUSED) /.test(reason)) {
      logger.error(
        { reason },
        "the cluster rejected a configured setting and keeps its value; use CONFIG SET once the cause is removed",
      );
      break;
    }
    logger.info({ reason }, "waiting for the cluster to commit the configured settings");
    await sleep(RETRY_DELAY_MS);
  }
  return false;
}

/** Ignores default values, because they may not have been configured at all. */
function reportDifferences({ replica, configured, logger }: ConfiguredSettingsParts): void {
  for (const field of [...AGREED_FIELDS, "maxMemoryBytes" as const]) {
    const agreed = replica.settings.current[field] ?? configured[field];
    if (configured[field] === agreed || configured[field] === (DEFAULTS[field] ?? 0)) continue;
    logger.warn(
      { setting: agreedName(field), configured: configured[field], agreed },
      "a cluster-wide setting differs from this node's configuration; the cluster's value " +
        "applies, and CONFIG SET changes it on all nodes",
    );
  }
}

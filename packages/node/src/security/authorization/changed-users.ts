/**
 * Applies the changes that an operator has made to this node's `requirepass`, `user` lines and `aclfile` since its last
 * start. Users whose definition is unchanged keep what commands have made of them.
 */
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { fastDigest, prepareRules, type AclFileUser, type PasswordWork } from "@ferrite/acl";
import { committedOutcome, proposeAsNode } from "../access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import { requirepassRules } from "./access-service.ts";
import type { BootUsersParts } from "./boot-users.ts";
import { AccessError } from "./errors.ts";
import { usersOfLines } from "./settings-users.ts";

const RETRY_DELAY_MS = 100;
const DEFAULT_USER = "default";
/** Marks the fingerprint of a definition that has no plaintext password. */
const FAST_PREFIX = "sha256$";

/** Pairs of a user's name and the hash of its definition. */
export type Fingerprints = readonly (readonly [name: string, hash: string])[];

/** The fingerprints of each source of users. */
export interface ConfiguredUsers {
  readonly aclFile: Fingerprints;
  readonly userLines: Fingerprints;
  readonly requirepass: Fingerprints;
}

type Definition = Pick<AclFileUser, "name" | "rules">;
interface Parts extends Omit<BootUsersParts, "catalogue"> {
  /** Called before each change. False if another node has already applied the same edit. */
  readonly isNewEdit: () => Promise<boolean>;
}

/**
 * Returns the fingerprints for the next start. `last` is null for a new node, whose configuration may be older than the
 * cluster's users. Such a node changes nothing, except that its `requirepass` protects a default user without a password.
 * @throws AccessError SETTINGS_REFUSED if the cluster rejects a change
 */
export async function applyChangedUsers(
  parts: Parts,
  fileUsers: readonly AclFileUser[],
  last: ConfiguredUsers | null,
): Promise<ConfiguredUsers> {
  const { file, settings, state } = parts;
  const aclFile = await applySource(parts, file.path, fileUsers.map(withReset), last?.aclFile);
  const lines = usersOfLines(settings.userLines).map(withReset);
  const userLines = await applySource(parts, "the user lines", lines, last?.userLines);
  const isUsed = settings.requirepass !== "" && !lines.some(({ name }) => name === DEFAULT_USER);
  const password = isUsed
    ? [{ name: DEFAULT_USER, rules: requirepassRules(settings.requirepass) }]
    : [];
  const isOpen = state.users().get(DEFAULT_USER)?.hasNoPassword === true;
  const before = last?.requirepass ?? (isOpen ? [] : undefined);
  return {
    aclFile,
    userLines,
    requirepass: await applySource(parts, "requirepass", password, before),
  };
}

/** An ACL file has no plaintext passwords, so this needs no slow hash. */
export function fileFingerprints(users: readonly AclFileUser[]): Fingerprints {
  return users.map(withReset).map(({ name, rules }) => [name, fastFingerprint(rules)]);
}

async function applySource(
  parts: Parts,
  source: string,
  definitions: readonly Definition[],
  last: Fingerprints | undefined,
): Promise<Fingerprints> {
  const removed = new Map(last);
  const fingerprints: (readonly [string, string])[] = [];
  for (const { name, rules } of definitions) {
    const known = removed.get(name);
    const hash = await fingerprint(parts.passwords, rules, known);
    removed.delete(name);
    fingerprints.push([name, hash]);
    if (last === undefined || hash === known || !(await parts.isNewEdit())) continue;
    const prepared = await prepareRules(rules, undefined, parts.passwords);
    if (!prepared.ok) throw refused(source, prepared.errorText);
    await commit(parts, source, { kind: "set", name, rules: prepared.rules });
  }
  removed.delete(DEFAULT_USER);
  // An operator who removes a whole source has stopped managing the users there, and does not mean to delete them.
  if (definitions.length > 0 && removed.size > 0 && (await parts.isNewEdit()))
    await commit(parts, source, { kind: "delete", names: [...removed.keys()] });
  return fingerprints;
}

/** Returns `known` if it belongs to these rules. Rules with a plaintext password are hashed like a password. */
async function fingerprint(
  passwords: PasswordWork,
  rules: readonly string[],
  known: string | undefined,
): Promise<string> {
  if (!rules.some((rule) => /^[<>]/.test(rule))) return fastFingerprint(rules);
  const digest = (): Buffer => Buffer.from(fastDigest(Buffer.from(JSON.stringify(rules))));
  const isSlow = known !== undefined && !known.startsWith(FAST_PREFIX);
  return isSlow && (await passwords.verify(digest(), known)) ? known : passwords.hash(digest());
}

function fastFingerprint(rules: readonly string[]): string {
  return FAST_PREFIX + createHash("sha256").update(JSON.stringify(rules)).digest("hex");
}

async function commit(parts: Parts, source: string, proposal: UsersProposal): Promise<void> {
  const { state, logger, signal } = parts;
  for (;;) {
    const outcome = committedOutcome(await proposeAsNode(state, proposal));
    if (outcome.ok) return logger.info({ source }, "applied a changed user of the configuration");
    const reason = outcome.errorText;
    if (/^(?:ERR|NOPERM) /.test(reason)) throw refused(source, reason);
    logger.info({ source, reason }, "waiting for the cluster to commit a changed user");
    await sleep(RETRY_DELAY_MS, undefined, { signal });
  }
}

function withReset({ name, rules }: Definition): Definition {
  return { name, rules: ["reset", ...rules] };
}

function refused(source: string, errorText: string): AccessError {
  return new AccessError("SETTINGS_REFUSED", `${source}: ${errorText.replace(/^\w+ /, "")}`);
}

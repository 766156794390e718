/**
 * Sets up users at node startup. A cluster whose users have never changed takes its initial users from the ACL file or the
 * settings. Later edits of those are applied by changed-users.ts.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { AclFileUser, PasswordWork } from "@ferrite/acl";
import { committedOutcome, proposeAsNode, type AccessState } from "../access-state.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { AclFile } from "./acl-file.ts";
import type { ComparisonParts } from "./compare-users.ts";
import { AccessError } from "./errors.ts";
import { linesOfSettings } from "./settings-users.ts";

const RETRY_DELAY_MS = 100;
/** The polling interval for the ACL state. It is short because clients receive LOADING in the meantime. */
const STATE_LOOK_MS = 10;
const FOUNDERS_NOTICE_MS = 200 * STATE_LOOK_MS;

export interface BootUsersParts extends Omit<ComparisonParts, "fileUsers"> {
  readonly state: AccessState;
  readonly file: AclFile;
  readonly passwords: PasswordWork;
  readonly logger: ServerLogger;
  /** Aborted when the node stops, which cancels all waiting. */
  readonly signal: AbortSignal;
}

/**
 * Must be awaited before the node accepts any credentials. Waits for a leader if the cluster has no users yet and this node
 * has some to propose. Otherwise it waits until `awaitedFounders` is empty. Resolves with whether the cluster's users came from elsewhere.
 * @throws AccessError ACL_FILE_REFUSED or USERS_NOT_SEEDED; the reason of `signal` when it is aborted
 */
export async function bootUsers(
  parts: BootUsersParts,
  awaitedFounders: () => readonly string[] = () => [],
): Promise<boolean> {
  const fileUsers = await parts.file.parse();
  await stateKnown(parts);
  const isSeeded = parts.state.users().revision === 0 && (await seedUsers(parts, fileUsers));
  await foundersDone(parts, awaitedFounders);
  return !isSeeded && parts.state.users().revision > 0;
}

/** Waits until this node's ACL state is current. */
async function stateKnown({ state, signal }: BootUsersParts): Promise<void> {
  while (state.credentialsRefusal() !== null) await pause(STATE_LOOK_MS, signal);
}

/** Serving any earlier would admit clients as the default user without a password. */
async function foundersDone(
  { logger, signal }: BootUsersParts,
  awaited: () => readonly string[],
): Promise<void> {
  for (let waitedMs = 0; awaited().length > 0; waitedMs += STATE_LOOK_MS) {
    if (waitedMs === FOUNDERS_NOTICE_MS) {
      logger.warn(
        { founders: awaited() },
        "this node refuses clients until the other founders have committed their initial users; check that they run",
      );
    }
    await pause(STATE_LOOK_MS, signal);
  }
}

/** Returns whether this node's initial users were adopted. Other nodes may propose theirs concurrently. */
async function seedUsers(
  parts: BootUsersParts,
  fileUsers: readonly AclFileUser[] | null,
): Promise<boolean> {
  const lines = await firstLines(parts, fileUsers);
  if (lines === null) return false;
  for (;;) {
    parts.signal.throwIfAborted();
    // The commit is enough. Waiting for other shards could block, because they may be waiting for this node to start.
    const outcome = committedOutcome(await proposeAsNode(parts.state, { kind: "seed", lines }));
    if (outcome.ok) return outcome.count > 0;
    if (/^(?:ERR|NOPERM) /.test(outcome.errorText)) {
      const why = outcome.errorText.replace(/^\w+ /, "");
      const source = fileUsers === null ? "the users of the settings" : parts.file.path;
      throw new AccessError("USERS_NOT_SEEDED", `${source}: ${why}`);
    }
    parts.logger.info(
      { reason: outcome.errorText },
      "waiting for the cluster to commit the initial users",
    );
    await pause(RETRY_DELAY_MS, parts.signal);
  }
}

/** Returns the initial users, or null if this node defines none. The ACL file takes precedence over the settings. */
async function firstLines(
  parts: BootUsersParts,
  fileUsers: readonly AclFileUser[] | null,
): Promise<readonly string[] | null> {
  if (fileUsers === null) return linesOfSettings(parts.settings, parts.passwords);
  checkContradiction(parts, fileUsers);
  return parts.file.hashed(fileUsers);
}

/** Warns about settings that the file overrides. `requirepass` with a `nopass` default user is an error, as the intent is unclear. */
function checkContradiction(
  { settings: { requirepass, userLines }, file, logger }: BootUsersParts,
  users: readonly AclFileUser[],
): void {
  if (userLines.length > 0) {
    const fields = { file: file.path, users: userLines.map(({ name }) => name) };
    logger.warn(fields, "user lines of the settings are not used: there is an ACL file");
  }
  if (requirepass === "") return;
  const defaultUser = users.find(({ name }) => name === "default");
  const isOpen = defaultUser?.rules.findLast((rule) =>
    /^(?:nopass|resetpass|reset|#.*)$/i.test(rule),
  );
  if (isOpen?.toLowerCase() === "nopass") {
    throw new AccessError(
      "ACL_FILE_REFUSED",
      `${file.path}:${defaultUser?.lineNumber}: the default user needs no password here ` +
        "(nopass), but requirepass is set; remove one of the two",
    );
  }
  logger.warn({ file: file.path }, "requirepass is ignored: the ACL file defines the default user");
}

function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  return sleep(delayMs, undefined, { signal }).catch(() => signal.throwIfAborted());
}

/** `ferrite audit`: reads the audit logs of all nodes and verifies their files. */
import { Command, Option } from "commander";
import type { World, Finish } from "../world.ts";
import { stopSignal, pause } from "../stop-signal.ts";
import {
  askMembers,
  findMembers,
  membersOf,
  readStatus,
  type Member,
} from "../status/node-report.ts";
import {
  wholeNumber,
  withConnection,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { auditVerify } from "./audit-verify.ts";
import {
  readNewest,
  readFrom,
  mergeByTime,
  recordText,
  moment,
  recordFilter,
  hasRecord,
  askRecords,
  type RecordView,
  type SearchFlags,
} from "./audit-records.ts";
import { AUDIT_CATEGORIES } from "@ferrite/node/audit";
import type { NodeSession } from "../connection/node-session.ts";
import { addAbortListener, setMaxListeners } from "node:events";
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";

/** The delay before an unreachable node is tried again. */
const RETRY_DELAY_MS = 1000;

type LogPosition = Pick<RecordView, "sequence" | "chain">;

const BEGINNING: LogPosition = { sequence: 0, chain: "" };

export interface Following {
  readonly world: World;
  /** The members at the start of the command. */
  readonly members: readonly Member[];
  readonly show: (record: RecordView) => void;
  readonly stop: AbortSignal;
}

/** `ferrite audit tail --follow`: streams new audit records from all members, while members join, move and leave. */
export class AuditLogFollower {
  readonly #following: Following;
  /** By name, as reported by the most recently queried node. */
  #members: ReadonlyMap<string, Member> = new Map();
  /** The last record shown, by member name. Null for an initial member that has not been reached yet. */
  readonly #positions = new Map<string, LogPosition | null>();
  readonly #followed = new Set<string>();
  readonly #ended = Promise.withResolvers<void>();

  constructor(following: Following) {
    this.#following = following;
    // Each member adds a listener.
    setMaxListeners(0, following.stop);
  }

  /** Runs until the stop signal. @param shown the records already printed, by name of the members that replied */
  run(shown: ReadonlyMap<string, readonly RecordView[]>): Promise<void> {
    const { members } = this.#following;
    for (const { name } of members) this.#positions.set(name, null);
    for (const [name, records] of shown) this.#positions.set(name, records.at(-1) ?? BEGINNING);
    this.#take(members);
    return this.#ended.promise;
  }

  #take(members: readonly Member[]): void {
    // Keep the address that the user gave, because the announced one may be unreachable from here.
    const asReached = (member: Member): Member =>
      this.#following.members.find(
        ({ name, announced }) => name === member.name && announced === member.announced,
      ) ?? member;
    this.#members = new Map(members.map((member) => [member.name, asReached(member)]));
    for (const name of this.#members.keys()) {
      if (!this.#positions.has(name)) this.#positions.set(name, BEGINNING);
      if (!this.#followed.has(name)) this.#follow(name).catch(this.#ended.reject);
    }
  }

  /** After a reconnect, resumes at the last record shown, provided that the node still has its successors. */
  async #follow(name: string): Promise<void> {
    const { world, stop } = this.#following;
    this.#followed.add(name);
    let lastComplaint = "";
    while (!stop.aborted) {
      const member = this.#members.get(name);
      if (member === undefined) break;
      try {
        await withSession(world, member.flags, (session) => this.#read(session, member));
      } catch (error) {
        if (stop.aborted) break;
        if (!(error instanceof CliError)) throw error;
        if (error.message !== lastComplaint) world.complain(`ferrite: ${name}: ${error.message}`);
        lastComplaint = error.message;
        await pause(RETRY_DELAY_MS, stop);
      }
    }
    this.#followed.delete(name);
    if (this.#followed.size === 0) this.#ended.resolve();
  }

  async #read(session: NodeSession, { name, flags }: Member): Promise<void> {
    const { stop } = this.#following;
    using _listener = addAbortListener(stop, () => session.close());
    let after = await this.#findPosition(session, name);
    // The long poll must end well before the reply timeout.
    const waitMs = Math.max(1, Math.floor(flags.timeout / 2));
    let askAtMs = 0;
    while (!stop.aborted) {
      this.#positions.set(name, after);
      // Refresh the members over this connection, because each new login would add an audit record.
      if (performance.now() >= askAtMs) {
        askAtMs = performance.now() + waitMs / 2;
        const members = membersOf(await readStatus(session), flags);
        // A node that does not list itself is lagging or being removed.
        if (members.some((member) => member.name === name)) this.#take(members);
      }
      for (const record of await askRecords(session, "FOLLOW", after.sequence, waitMs)) {
        this.#show(name, record, after);
        after = record;
      }
    }
  }

  async #findPosition(session: NodeSession, name: string): Promise<LogPosition> {
    const newest = (await readNewest(session, 1)).at(-1) ?? BEGINNING;
    const after = this.#positions.get(name) ?? newest;
    const isOtherChain = after !== BEGINNING && newest.chain !== after.chain;
    if (!isOtherChain || (await hasRecord(session, after))) return after;
    this.#following.world.complain(
      `ferrite: ${name} has started a new audit log; showing it from the beginning`,
    );
    return BEGINNING;
  }

  #show(name: string, record: RecordView, after: LogPosition): void {
    const missed = record.sequence - after.sequence - 1;
    if (missed > 0 && record.chain === after.chain) {
      this.#following.world.complain(
        `ferrite: ${name}: ${missed} records before ${record.sequence} were deleted before they ` +
          "could be read (audit-keep-files)",
      );
    }
    this.#following.show(record);
  }
}

/** `--user` is a search filter in these commands, so the login name is `--login`. */
interface NodeFlags extends Omit<ConnectionFlags, "user"> {
  readonly login?: string;
}

const SAME_PASSWORD = "The same password is used on every node.";

export function withNode(command: Command): Command {
  const jsonHelp = "print the records as stored, one JSON object per line";
  return withConnection(command, "--login", jsonHelp).addHelpText("after", SAME_PASSWORD);
}

/** Replaces the `--user` filter, so that it is never used as a login name. */
export function connectionFlags(flags: NodeFlags): ConnectionFlags {
  return { ...flags, user: flags.login };
}

const LIMIT_DEFAULT = 10_000;
const LIMIT_MAX = 10_000_000;

type AuditSearchFlags = NodeFlags & SearchFlags & { readonly limit: number };

/** The exit status is 1 if a node could not be queried. */
export function auditSearch(world: World, finish: Finish): Command {
  const time = moment(() => Date.now());
  const command = withNode(new Command("search"))
    .description("search the audit logs of all nodes")
    .option("--user <name>", "only records of this user, including failed logins")
    .option("--action <action>", "only this action, such as auth.refused or acl.*")
    .addOption(new Option("--category <category>").choices(AUDIT_CATEGORIES))
    .addOption(new Option("--severity <severity>").choices(["info", "notice", "warning", "alert"]))
    .addOption(new Option("--outcome <outcome>").choices(["success", "failure"]))
    .option("--command <name>", "only this command, such as config|set")
    .option("--client <address>", "only clients whose address starts with this prefix")
    .option("--text <text>", "only records that contain this text, ignoring case")
    .option("--since <time>", "start time: 2026-01-02T03:04:05Z, 2026-01-02, 2h", time)
    .option("--until <time>", "end time, in the same formats", time)
    .option(
      "--limit <count>",
      "maximum number of records per node",
      wholeNumber(LIMIT_MAX),
      LIMIT_DEFAULT,
    );
  return command.action(async (flags: AuditSearchFlags) => {
    const members = await findMembers(world, connectionFlags(flags));
    const { results, silent } = await askMembers(world, members, (session) =>
      search(session, flags),
    );
    for (const record of mergeByTime(results.map(({ result }) => result.found))) {
      world.print(flags.json ? record.line : recordText(record, world.style));
    }
    for (const { member, result } of results) {
      if (result.isCut)
        world.complain(`ferrite: ${member.name}: more records match than --limit allows`);
    }
    for (const reason of silent) world.complain(`ferrite: skipped a node: ${reason}`);
    finish(silent.length > 0 ? 1 : 0);
  });
}

/** `isCut` means that more records match than the limit allows. */
async function search(session: NodeSession, flags: AuditSearchFlags) {
  const fits = recordFilter(flags);
  const found: RecordView[] = [];
  for await (const record of readFrom(session, flags.since ?? null)) {
    if (!fits(record)) continue;
    if (found.length === flags.limit) return { found, isCut: true };
    found.push(record);
  }
  return { found, isCut: false };
}

const EXAMPLES = `
Examples:
  $ ferrite audit tail --follow
  $ ferrite audit search --since 2h --outcome failure
  $ ferrite audit search --user alice --action 'acl.*' --json
  $ ferrite audit verify /var/lib/ferrite/audit --node 10.0.0.1:6379`;

export function auditCommand(world: World, finish: Finish): Command {
  return new Command("audit")
    .description("read the audit logs of all nodes and verify their files")
    .addHelpText("after", EXAMPLES)
    .addCommand(auditTail(world, finish))
    .addCommand(auditSearch(world, finish))
    .addCommand(auditVerify(world, finish));
}

const LINES_MAX = 1000;

/** `ferrite audit tail`. The exit status is 1 if a node could not be queried, except with `--follow`. */
function auditTail(world: World, finish: Finish): Command {
  return withNode(new Command("tail"))
    .description("show the newest audit records of all nodes, in time order")
    .option("-n, --lines <count>", "number of records per node", wholeNumber(LINES_MAX), 20)
    .option("-f, --follow", "keep printing new records until interrupted", false)
    .action(async (flags: NodeFlags & { readonly lines: number; readonly follow: boolean }) => {
      const show = (record: RecordView): void =>
        world.print(flags.json ? record.line : recordText(record, world.style));
      const members = await findMembers(world, connectionFlags(flags));
      const { results, silent } = await askMembers(world, members, (session) =>
        readNewest(session, flags.lines),
      );
      for (const record of mergeByTime(results.map(({ result }) => result))) show(record);
      for (const reason of silent) world.complain(`ferrite: skipped a node: ${reason}`);
      if (!flags.follow) return finish(silent.length > 0 ? 1 : 0);
      const shown = new Map(results.map(({ member, result }) => [member.name, result]));
      await new AuditLogFollower({ world, members, show, stop: stopSignal(world) }).run(shown);
      return finish(0);
    });
}

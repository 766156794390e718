/** Runs the ACL commands on a real user table, with everything else faked, and returns raw replies. */
import {
  createUserTable,
  explainAccess,
  fastDigest,
  formatStoredPassword,
  Verdict,
  type User,
  type UserTable,
} from "@ferrite/acl";
import { AclLog } from "../../../../src/security/authorization/acl-log.ts";
import type {
  AccessCheckResult,
  AccessService,
} from "../../../../src/security/authorization/access-service.ts";
import {
  AccessRequestFiller,
  newAccessRequest,
} from "../../../../src/security/authorization/request-filler.ts";
import { createCommandTable } from "../../../../src/server/commands/all-commands.ts";
import { commandCatalogue } from "../../../../src/engine/commands/registry/catalogue.ts";
import type { UsersOutcome } from "../../../../src/security/access-state.ts";
import type { UsersProposal } from "../../../../src/engine/state-machine/internal-writes.ts";
import { Argv } from "../../../../src/engine/resp/argv.ts";
import { RespReply } from "../../../../src/engine/resp/encoder.ts";
import type { ClientView } from "../../../../src/security/client/client-view.ts";
import type { LaterContext } from "../../../../src/server/commands/edge-command.ts";
import type { ServerView } from "../../../../src/server/commands/server-view.ts";

type FileRead = Awaited<ReturnType<AccessService["file"]["read"]>>;

export class AclWorld {
  readonly table = createCommandTable();
  readonly catalogue = commandCatalogue(this.table);
  readonly users: UserTable = createUserTable(this.catalogue);
  readonly log = new AclLog(() => 128);
  readonly client = { id: 7, user: "default" } as unknown as { user: string | null };
  /** The proposals so far, in order. */
  readonly proposals: { proposal: UsersProposal; client: ClientView | null }[] = [];
  nowMs = 1_000_000;
  /** If set, `propose` fails with this error. */
  proposalError: string | null = null;
  saveError: string | null = null;
  saves = 0;
  file: FileRead = { ok: true, lines: [] };
  judgement: AccessCheckResult = { kind: "judged", verdict: Verdict.Allowed, denied: null };
  /** The arguments of the last `evaluate` call. */
  judged: { user: User; words: readonly string[] } | null = null;
  /** Whether a deferred reply is waiting for `resume`. */
  isWaiting = false;
  #leave: (() => void) | null = null;
  /** The key or channel that `explain` names as denied. */
  denied: string | null = null;
  readonly #reply = new RespReply();
  readonly #filler = new AccessRequestFiller(this.catalogue);
  readonly #request = newAccessRequest();

  /** Runs a request and waits for its reply. The arguments are latin1 strings. */
  async ask(words: readonly string[], protocol: 2 | 3 = 2): Promise<string> {
    this.begin(words, protocol);
    for (let turn = 0; this.isWaiting && turn < 20; turn++) await Promise.resolve();
    if (this.isWaiting) throw new Error("no answer came");
    return this.taken();
  }

  /** Starts a request, and then overwrites its arguments, as a connection does when it reuses its buffer. */
  begin(words: readonly string[], protocol: 2 | 3 = 2): void {
    const argv = toArgv(words);
    this.#reply.protocol = protocol;
    const command = this.table.lookup(argv);
    if (command === null) this.#reply.error(this.table.refusal(argv));
    else if (command.kind === "edge") command.run(this.#context(argv, command) as never);
    else throw new Error(`${command.name} is no edge command`);
    argv.buffer.fill(0x58);
  }

  taken(): string {
    return this.#reply.takePending().toString("latin1");
  }

  /** Disconnects the client while its command waits. */
  leave(): void {
    this.#leave?.();
    this.isWaiting = false;
  }

  #context(argv: Argv, command: LaterContext["command"]): LaterContext {
    return {
      argv,
      reply: this.#reply,
      command,
      client: this.client as unknown as ClientView,
      server: {
        access: this.#access(),
        nowMs: () => this.nowMs,
        randomBytes: (count: number) => Buffer.alloc(count, 0xab),
      } as unknown as ServerView,
      answersNow: false,
      answerLater: () => (expectedReply) => expectedReply(this.#reply),
      defer: (onGone) => {
        this.isWaiting = true;
        this.#leave = onGone;
        return {
          resume: () => {
            this.isWaiting = false;
          },
        };
      },
    };
  }

  #access(): AccessService {
    return {
      users: () => this.users,
      catalogue: this.catalogue,
      log: this.log,
      file: {
        save: () => {
          this.saves++;
          return Promise.resolve(this.saveError);
        },
        read: () => Promise.resolve(this.file),
      },
      prepareRules: (rules) => Promise.resolve(prepared(rules)),
      propose: (proposal, client, done) => {
        this.proposals.push({ proposal, client });
        queueMicrotask(() => done(this.#apply(proposal)));
      },
      evaluate: (user, words) => {
        this.judged = { user, words: words.map((word) => word.toString("latin1")) };
        return this.judgement;
      },
      explain: (user, words) => {
        const argv = toArgv(words.map((word) => word.toString("latin1")));
        const command = this.table.resolve(argv);
        if (command === null) return { kind: "notACommand", errorText: "ERR no such command" };
        this.#filler.fill(command, argv, 0, this.#request);
        const explanation = explainAccess(user, this.#request);
        return { kind: "explained", explanation, denied: this.denied };
      },
    } satisfies Partial<AccessService> as unknown as AccessService;
  }

  #apply(proposal: UsersProposal): UsersOutcome {
    if (this.proposalError !== null) return { ok: false, errorText: this.proposalError };
    const outcome = applied(this.users, proposal, this.nowMs);
    return outcome.ok ? { ...outcome, index: 1 } : outcome;
  }
}

function applied(
  users: UserTable,
  proposal: UsersProposal,
  nowMs: number,
): ReturnType<UserTable["setUser"]> {
  if (proposal.kind === "set") return users.setUser(proposal.name, proposal.rules, nowMs);
  if (proposal.kind === "delete") return users.deleteUsers(proposal.names);
  if (proposal.kind === "replace") return users.replaceAll(proposal.lines, nowMs);
  if (proposal.kind === "policy") return users.setCommandPolicy(proposal);
  return users.seed(proposal.lines, nowMs);
}

/** Hashes the passwords in the rules. The password `busy` fails like an overloaded hashing worker. */
function prepared(rules: readonly string[]): Awaited<ReturnType<AccessService["prepareRules"]>> {
  if (rules.includes(">busy")) return { ok: false, errorText: "ERR too busy" };
  return {
    ok: true,
    rules: rules.map((rule) => (rule.startsWith(">") ? `#${storedForm(rule.slice(1))}` : rule)),
  };
}

/** A cheap hash in the real stored format. */
export function storedForm(password: string): string {
  const hash = fastDigest(Buffer.from(password, "latin1"));
  return formatStoredPassword({ salt: Buffer.alloc(8, 1), iterations: 1, hash });
}

function toArgv(words: readonly string[]): Argv {
  const argv = new Argv();
  argv.reset(Buffer.from(words.join(""), "latin1"));
  let at = 0;
  for (const word of words) argv.push(at, (at += word.length));
  return argv;
}

/** Creates the test fixture with these users, each given as a name and its rules. */
export async function worldWith(...requests: readonly (readonly string[])[]): Promise<AclWorld> {
  const world = new AclWorld();
  for (const request of requests) {
    const reply = await world.ask(["ACL", "SETUSER", ...request]);
    if (reply !== "+OK\r\n") throw new Error(reply);
  }
  return world;
}

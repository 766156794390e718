import { DEFAULT_ACL_LIMITS, type UsersChange } from "@ferrite/acl";
import { EntryKind, encodeConfiguration, type Entry } from "@ferrite/raft";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { LEVEL_0_3 } from "../../../src/engine/feature-level.ts";
import { encodeAnchor } from "../../../src/engine/state-machine/anchors.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import {
  encodeHeader,
  SNAPSHOT_HEADER_BYTES_MAX,
  SnapshotReader,
} from "../../../src/engine/state-machine/snapshot-format.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import {
  encodeUsersWrite,
  type UsersProposal,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { KeyEvent } from "../../../src/engine/commands/key-event.ts";

const NODES = ["00000000-0000-4000-8000-000000000001", "00000000-0000-4000-8000-000000000002"];
const CONFIGURATION = { voters: NODES, votersOutgoing: [], learners: [], learnersNext: [] };
const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);
const DEFAULT_LINE = "user default on nopass ~* &* +@all";
const GONE =
  "-NOPERM this user was deleted or disabled before the command was applied; it was not applied\r\n";

interface Record {
  readonly bytes: Buffer;
  readonly userId: number;
}

let machine: StateMachine;
let changes: UsersChange[];
let sequences: Map<string, number>;
/** The ACL denials that the state machine has reported, each as "command: error text". */
let denials: string[];

function newMachine(): StateMachine {
  return new StateMachine({
    commands: TABLE,
    sha1,
    hashSeed: 1,
    configuration: CONFIGURATION,
    members: [],
    access: ACCESS,
  });
}

function command(userId: number, ...words: readonly string[]): Record {
  const text = words.map((word) => `$${word.length}\r\n${word}\r\n`).join("");
  return { bytes: Buffer.from(`*${words.length}\r\n${text}`), userId };
}

function change(proposal: UsersProposal, actorId: number = NODE_ACTOR_ID): Record {
  return { bytes: encodeUsersWrite(proposal), userId: actorId };
}

function entry(
  records: readonly Record[],
  options: {
    readonly revision?: number;
    readonly timeMs?: number;
    readonly node?: string;
    readonly kind?: BatchKind;
  } = {},
): Entry {
  const node = options.node ?? NODES[0];
  const sequence = (sequences.get(node) ?? 0) + 1;
  const builder = new BatchBuilder(options.kind ?? BatchKind.Commands);
  for (const { bytes, userId } of records) builder.add(bytes, 0, bytes.length, userId);
  if ((options.kind ?? BatchKind.Commands) === BatchKind.Commands) sequences.set(node, sequence);
  const data = builder.seal({
    nodeBytes: uuidBytes(node),
    incarnation: 1,
    sequence,
    aclRevision: options.revision ?? machine.users.revision,
  });
  stamp(data, { timeMs: options.timeMs ?? 1000, seed: 1 });
  return { index: machine.appliedIndex + 1, term: 1, kind: EntryKind.Normal, data };
}

const listener: Omit<ApplyListener, "batch"> = {
  commandThrew: (name, error) => {
    throw new Error(`${name} threw`, { cause: error });
  },
  expired: () => undefined,
  usersChanged: (found, index) => {
    expect(index).toBe(machine.appliedIndex + 1);
    changes.push(found);
  },
  membersChanged: () => undefined,
};

/** Applies a batch and returns its clients' replies. */
function apply(...given: Parameters<typeof entry>): string {
  const reply = new RespReply();
  const client = {
    replyForWrite: () => reply,
    writeDenied: ({ name }: { readonly name: string }, text: string) =>
      void denials.push(`${name}: ${text}`),
    writeApplied: () => undefined,
    writeFailed: (text: string) => expect.fail(text),
  };
  machine.apply(entry(...given), {
    ...listener,
    batch: (reader) => Array.from({ length: reader.count }, () => client),
  });
  return reply.takePending().toString();
}

/** Creates a user "bob" that may SET the key k, and returns its ID. */
function makeBob(...rules: readonly string[]): number {
  apply([change({ kind: "set", name: "bob", rules: ["on", "+set", "~k", ...rules] })]);
  return machine.users.get("bob")!.id;
}

beforeEach(() => {
  machine = newMachine();
  changes = [];
  denials = [];
  sequences = new Map();
});

describe("a client's write, when it is applied from the Raft log,", () => {
  it("is reported to the client's node if it is denied, for ACL LOG and the audit log (S12, F92)", () => {
    const bob = makeBob();
    const before = machine.users.revision;
    apply([change({ kind: "delete", names: ["bob"] })]);
    expect(apply([command(bob, "SET", "k", "1")], { revision: before })).toBe(GONE);
    expect(denials).toEqual([`set: ${GONE.slice(1, -2)}`]);
  });

  it("gets no second permission check if the ACL users have not changed since it was proposed", () => {
    const bob = makeBob();
    // Bob lacks this permission. The write succeeds because the state machine trusts the check that the server made at the same ACL
    // revision.
    expect(apply([command(bob, "APPEND", "other", "v")])).toBe(":1\r\n");
  });

  it("is refused if its user was deleted after the first permission check (S03, S09)", () => {
    const bob = makeBob();
    const before = machine.users.revision;
    expect(apply([change({ kind: "delete", names: ["bob"] }, 0)])).toBe(":1\r\n");
    expect(apply([command(bob, "SET", "k", "v")], { revision: before })).toBe(GONE);
    expect(machine.keyspace.size).toBe(0);
  });

  it("has its permissions checked again after an ACL change in the same batch (S03)", () => {
    const bob = makeBob();
    const replies = apply([
      command(bob, "SET", "k", "v"),
      change({ kind: "set", name: "bob", rules: ["off"] }, 0),
      command(bob, "SET", "k", "w"),
    ]);
    expect(replies).toBe(`+OK\r\n:1\r\n${GONE}`);
  });

  it("is refused if its user was deleted, even if a new user has the same name (S03)", () => {
    const bob = makeBob();
    const before = machine.users.revision;
    apply([change({ kind: "delete", names: ["bob"] })]);
    const next = makeBob();
    expect(next).not.toBe(bob);
    expect(apply([command(bob, "SET", "k", "v")], { revision: before })).toBe(GONE);
    expect(apply([command(next, "SET", "k", "v")], { revision: before })).toBe("+OK\r\n");
  });

  it("gets Redis' NOPERM error if the recheck after an ACL change denies it, and runs if the user's permissions allow it", () => {
    const bob = makeBob("+append");
    apply([change({ kind: "set", name: "eve", rules: ["on"] })]);
    const replies = apply(
      [
        command(bob, "SET", "k", "v"),
        command(bob, "DEL", "k"),
        command(bob, "SET", "secret", "v"),
        command(0, "SET", "secret", "by the unrestricted"),
      ],
      { revision: 1 },
    );
    expect(replies).toBe(
      "+OK\r\n" +
        "-NOPERM User bob has no permissions to run the 'del' command\r\n" +
        "-NOPERM No permissions to access a key\r\n" +
        "+OK\r\n",
    );
  });

  it("is refused from the moment its user expires, even before the cluster has removed that user", () => {
    const bob = makeBob("expire-at=5");
    expect(apply([command(bob, "SET", "k", "v")], { timeMs: 4999 })).toBe("+OK\r\n");
    expect(apply([command(bob, "SET", "k", "w")], { timeMs: 5000 })).toBe(
      "-NOPERM this user has expired before the command was applied; it was not applied\r\n",
    );
    expect(apply([command(0, "SET", "k", "x")], { timeMs: 5000 })).toBe("+OK\r\n");
  });

  it("is allowed or denied alike on every node", () => {
    const bob = makeBob();
    apply([change({ kind: "set", name: "bob", rules: ["off"] })]);
    const otherMachine = newMachine();
    otherMachine.restoreHeader(machine.header(), {
      index: 2,
      term: 1,
      configuration: CONFIGURATION,
    });
    const next = entry([command(bob, "SET", "k", "v"), command(0, "INCR", "n")], { revision: 1 });
    machine.apply(next, { ...listener, batch: () => null });
    otherMachine.apply(next, { ...listener, batch: () => null });
    expect(otherMachine.stateHash()).toBe(machine.stateHash());
    expect(machine.keyspace.size).toBe(1);
  });
});

describe("an ACL change in the Raft log", () => {
  it("notifies listeners before its reply is sent, and replies with a count of changed users or an error", () => {
    const order: string[] = [];
    const reply = new RespReply();
    const client = {
      replyForWrite: () => reply,
      writeApplied: () => void order.push("answered"),
      writeFailed: () => undefined,
    };
    machine.apply(
      entry([
        change({ kind: "set", name: "bob", rules: ["on"] }),
        change({ kind: "set", name: "eve", rules: ["nonsense"] }),
        change({ kind: "delete", names: ["bob", "nobody"] }),
        change({ kind: "delete", names: ["nobody"] }),
      ]),
      {
        ...listener,
        usersChanged: (found) => void order.push(found.kind),
        batch: (reader) => Array.from({ length: reader.count }, () => client),
      },
    );
    expect(order).toEqual(["set", "answered", "answered", "delete", "answered", "answered"]);
    expect(reply.takePending().toString()).toBe(
      ":1\r\n-ERR Error in ACL SETUSER modifier 'nonsense': Syntax error\r\n:1\r\n:0\r\n",
    );
  });

  it("is applied only if the requesting user still has the permission at that point (S03)", () => {
    apply([change({ kind: "set", name: "admin", rules: ["on", "+acl|setuser"] })]);
    const admin = machine.users.get("admin")!.id;
    const setEve = change({ kind: "set", name: "eve", rules: ["on"] }, admin);
    expect(apply([setEve])).toBe(":1\r\n");
    expect(apply([change({ kind: "delete", names: ["eve"] }, admin)], { revision: 1 })).toBe(
      "-NOPERM User admin has no permissions to run the 'acl|deluser' command\r\n",
    );
    apply([change({ kind: "set", name: "admin", rules: ["off"] })]);
    expect(apply([setEve], { revision: 1 })).toBe(GONE);
  });

  it("that sets the initial users is applied once, from the first node to propose it, and never from a user", () => {
    expect(apply([change({ kind: "seed", lines: [DEFAULT_LINE, "user bob on"] }, 0)])).toBe(
      "-NOPERM only a node itself may write this\r\n",
    );
    expect(apply([change({ kind: "seed", lines: [DEFAULT_LINE, "user bob on"] })])).toBe(":2\r\n");
    expect(
      apply([change({ kind: "seed", lines: [DEFAULT_LINE, "user eve on"] })], { node: NODES[1] }),
    ).toBe(":0\r\n");
    expect(machine.users.all().map(({ name }) => name)).toEqual(["bob", "default"]);
    expect(changes).toHaveLength(1);
  });

  it("keeps names and rules byte for byte", () => {
    const bytes = Array.from({ length: 256 }, (_, byte) => byte);
    // Redis allows no whitespace and no zero byte in a name.
    const name = String.fromCharCode(...bytes.filter((byte) => byte > 0x20 && byte !== 0xa0));
    expect(apply([change({ kind: "set", name, rules: ["on", `~${name}`] })])).toBe(":1\r\n");
    const record = machine.users.record();
    const copy = ACCESS.newUsers();
    copy.restore(record);
    expect(copy.get(name)?.describe()).toBe(machine.users.get(name)?.describe());
    expect(record.users.map(([, line]) => line).join("")).toContain("\xfe");
  });

  it("is refused if it contains a character that does not fit in one byte", () => {
    expect(() => change({ kind: "set", name: "bob", rules: ["~\u20ac"] })).toThrow(RangeError);
  });

  it("removes the users that have expired by the log entry's timestamp", () => {
    makeBob("expire-at=5");
    const expiry = { kind: BatchKind.UserExpiry, timeMs: 4999 };
    apply([], expiry);
    expect(machine.users.get("bob")).toBeDefined();
    apply([], { ...expiry, timeMs: 5000 });
    expect(machine.users.get("bob")).toBeUndefined();
    expect(changes.map(({ kind }) => kind)).toEqual(["set", "expire"]);
  });

  it("gets an error reply if its record is malformed, and the next record is still applied", () => {
    const replies = apply([
      { bytes: Buffer.from("\0nonsense"), userId: NODE_ACTOR_ID },
      { bytes: Buffer.from("\0*1\r\n$3\r\nfoo\r\n"), userId: NODE_ACTOR_ID },
      { bytes: Buffer.from("\0*1\r\n$7\r\nacl.set\r\n"), userId: NODE_ACTOR_ID },
      command(0, "SET", "k", "v"),
    ]);
    expect(replies).toMatch(
      /^-ERR Protocol error.*\r\n-ERR unknown internal write.*\r\n-ERR .*no user\r\n\+OK\r\n$/,
    );
  });
});

describe("audit log anchors (checkpoints of each node's audit log)", () => {
  const anchor = (sequence: number, head: string): Record => ({
    bytes: encodeAnchor({ sequence, head }),
    userId: NODE_ACTOR_ID,
  });

  it("are kept per node, and cannot be moved back or rewritten (S50)", () => {
    expect(apply([anchor(5, "aa"), anchor(9, "bb"), anchor(9, "bb")])).toBe(
      "+OK\r\n+OK\r\n+OK\r\n",
    );
    expect(apply([anchor(7, "cc")], { node: NODES[1] })).toBe("+OK\r\n");
    expect(apply([anchor(9, "other"), anchor(4, "aa")])).toMatch(
      /^-ERR the audit trail is anchored at 9 already.*\r\n-ERR .*\r\n$/,
    );
    expect([...machine.anchors.all]).toEqual([
      [NODES[0], { sequence: 9, head: "bb" }],
      [NODES[1], { sequence: 7, head: "cc" }],
    ]);
  });

  it("are refused from a user or a non-member, or if they are malformed", () => {
    const nonMember = "00000000-0000-4000-8000-000000000009";
    expect(apply([anchor(1, "aa")], { node: nonMember })).toMatch(/^-ERR only a member/);
    expect(apply([{ ...anchor(1, "aa"), userId: 0 }])).toMatch(/^-ERR unknown internal write/);
    expect(apply([anchor(1, "a".repeat(129))])).toMatch(/^-ERR this is no anchor/);
    expect(apply([anchor(1.5, "aa")])).toMatch(/^-ERR this is no anchor/);
    expect(machine.anchors.all.size).toBe(0);
  });

  it("are dropped when their member is removed", () => {
    apply([anchor(5, "aa")]);
    const left = { ...CONFIGURATION, voters: [NODES[1]] };
    machine.apply(
      { index: 2, term: 1, kind: EntryKind.Configuration, data: encodeConfiguration(left) },
      { ...listener, batch: () => null },
    );
    expect(machine.anchors.all.size).toBe(0);
  });
});

describe("a snapshot's header", () => {
  function read(bytes: Buffer): StateMachine {
    const copy = newMachine();
    const reader = new SnapshotReader(copy.keyspace.restore(), (header) =>
      copy.restoreHeader(header, { index: 1, term: 1, configuration: CONFIGURATION }),
    );
    reader.write(bytes);
    return copy;
  }

  it("carries the users and the audit log anchors", () => {
    makeBob("expire-at=77");
    apply([{ bytes: encodeAnchor({ sequence: 3, head: "ab" }), userId: NODE_ACTOR_ID }]);
    const copy = read(encodeHeader(machine.header()));
    expect(copy.users.get("bob")).toMatchObject({ id: 1, expiresAtMs: 77_000 });
    expect([...copy.anchors.all]).toEqual([...machine.anchors.all]);
    expect(copy.stateHash()).toBe(machine.stateHash());
  });

  it("restores users that are part of the state hash", () => {
    const empty = machine.stateHash();
    apply([change({ kind: "set", name: "bob", rules: [] })]);
    const otherMachine = newMachine();
    otherMachine.restoreHeader(
      { ...machine.header(), users: newMachine().users.record() },
      { index: 1, term: 1, configuration: CONFIGURATION },
    );
    expect(new Set([empty, machine.stateHash(), otherMachine.stateHash()]).size).toBe(3);
  });

  it("is refused if its users or anchors are missing or malformed", () => {
    const header = machine.header();
    for (const wrong of [
      { users: undefined },
      { users: null },
      { users: { format: 9 } },
      { anchors: undefined },
      { anchors: [["a", 1]] },
      { anchors: [["a", -1, "head"]] },
      { anchors: [["a", 1, ""]] },
    ]) {
      const bytes = encodeHeader({ ...header, ...wrong } as typeof header);
      expect(() => read(bytes)).toThrow(expect.objectContaining({ code: "BAD_SNAPSHOT" }));
    }
  });

  it("has space for the largest user table that apply accepts, even if non-ASCII text doubles its size", () => {
    const { tableBytesMax } = DEFAULT_ACL_LIMITS;
    const record = machine.users.record();
    const pattern = "\xff".repeat(64 * 1024);
    const users = Array.from(
      { length: tableBytesMax / pattern.length },
      (_, at) => [at + 1, `user u${at} off ~${pattern} resetchannels -@all`] as const,
    );
    const header = {
      ...machine.header(),
      users: { ...record, nextId: users.length + 1, users: [...record.users, ...users] },
    };
    const bytes = encodeHeader(header);
    expect(bytes.readUInt32LE(0)).toBeGreaterThan(2 * tableBytesMax);
    expect(bytes.readUInt32LE(0)).toBeLessThan(SNAPSHOT_HEADER_BYTES_MAX);
    expect(read(bytes).users.size).toBe(users.length + 1);
  });
});

describe("search indexes", () => {
  const ask = (userId: number, line: string): string =>
    apply([command(userId, ...line.split(" "))]);
  const create = (userId: number, prefixes: string): string =>
    ask(userId, `FT.CREATE i PREFIX ${prefixes.split(" ").length} ${prefixes} SCHEMA g TAG`);

  it.each([
    [["~a:*"], "a: a:b", true],
    [["%R~?:*", "~b*"], "a: b", true],
    [["~*"], "", true],
    [["~a:*"], "a", false],
    [["~a:*"], "a: b:", false],
    [["~a:"], "a:", false],
    [["~a:*x"], "a:x", false],
    [["~a\\*"], "a*", false],
    [["~a[b*"], "ab", false],
    [["%W~a:*"], "a:", false],
    [["(+get ~a:*)"], "a:", false],
  ])(
    "can be created only by a user who may read all indexed keys: rules %j, prefixes '%s', allowed: %s",
    (rules, prefixes, isAllowed) => {
      const reply = create(makeBob("+@search", ...rules), prefixes);
      expect(reply).toMatch(isAllowed ? /^\+OK/ : /^-NOPERM .* read all keys with the prefixes/);
      expect(machine.searchIndexes.all()).toHaveLength(Number(isAllowed));
      expect(denials).toHaveLength(Number(!isAllowed));
    },
  );

  it("can be dropped only by a user who may read the indexed keys, and with DD only by a user who may also write those keys", () => {
    create(0, "a:");
    ask(0, "HSET a:1 g x");
    expect(ask(makeBob("+@search"), "FT.DROPINDEX i")).toMatch(/^-NOPERM/);
    expect(ask(makeBob("%R~a:*"), "FT.DROPINDEX i DD")).toMatch(/^-NOPERM .* read and write/);
    expect([machine.keyspace.size, machine.searchIndexes.all().length]).toEqual([1, 1]);
    const changed = vi.spyOn(machine.changes, "changed");
    expect(ask(makeBob("~a:*"), "FT.DROPINDEX i DD")).toBe("+OK\r\n");
    expect([machine.keyspace.size, machine.searchIndexes.all().length]).toEqual([0, 0]);
    expect(changed.mock.calls).toEqual([[Buffer.from("a:1"), 0, 3, KeyEvent.Generic, "del"]]);
  });

  it.each([
    "FT.ALTER i SCHEMA ADD n NUMERIC",
    "FT.ALIASADD new i",
    "FT.ALIASUPDATE own i",
    "FT.ALIASUPDATE other j",
    "FT.ALIASDEL other",
  ])("allow %s only to a user who may read the indexed keys", (line) => {
    machine.members.restore({ ...machine.members.record(), level: LEVEL_0_3 });
    create(0, "a:");
    ask(0, "FT.CREATE j PREFIX 1 b: SCHEMA g TAG");
    ask(0, "FT.ALIASADD other i");
    ask(0, "FT.ALIASADD own j");
    expect(ask(makeBob("+@search", "~b:*"), line)).toMatch(/^-NOPERM/);
    expect(ask(makeBob("%R~a:*"), line)).toBe("+OK\r\n");
  });

  it("are in the snapshot and the state hash, and are validated when they are restored", () => {
    expect(machine.header()).not.toHaveProperty("searchIndexes");
    create(0, "\u007f:");
    const copy = newMachine();
    const at = { index: machine.appliedIndex, term: 1, configuration: CONFIGURATION };
    new SnapshotReader(copy.keyspace.restore(), (header) => copy.restoreHeader(header, at)).write(
      encodeHeader(machine.header()),
    );
    expect(copy.searchIndexes.all()).toEqual(machine.searchIndexes.all());
    expect(copy.metadataHash()).toBe(machine.metadataHash());
    copy.searchIndexes.drop("i");
    expect(copy.metadataHash()).not.toBe(machine.metadataHash());
    for (const corrupt of [[["i", "SCHEMA", "g", "GEO"]], [[1]], [{ words: ["i"] }], "text"]) {
      const header = { ...machine.header(), searchIndexes: corrupt as string[][] };
      expect(() => copy.restoreHeader(header, at)).toThrow("the search indexes in the snapshot");
    }
  });
});

/** `ferrite user import`: adds the users of an ACL file or of a running Redis to those of the cluster. */
import { resolve } from "node:path";
import {
  ACL_FILE_BYTES_MAX,
  createUserTable,
  hashDigestSync,
  lockoutOf,
  parseAclUsers,
  prepareRules,
  verifyDigestSync,
  type AclFileUser,
  type CommandCatalogue,
} from "@ferrite/acl";
import { readTextFile, TextFileError } from "@ferrite/node/text-files";
import { Command } from "commander";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { openSession } from "../connection/operator-login.ts";
import { badArgument, CliError, expected } from "../errors.ts";
import { accepted } from "../import/sessions.ts";
import {
  sourceLocation,
  SourceTopology,
  withSource,
  withSourceOptions,
  type SourceFlags,
} from "../import/source/source-topology.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { AS_BYTES, readUserNames, textOf } from "./read-users.ts";

interface ImportFlags extends ConnectionFlags, SourceFlags {
  readonly keepExisting: boolean;
  readonly replace: readonly string[];
}

type Outcome = "created" | "replaced" | "kept";

const NOTES = `
No user is deleted. If the cluster already has a user of the file, such as "default", nothing is changed unless
--keep-existing or --replace decides about it. Run the command again with --keep-existing after an interruption.

Examples:
  $ ferrite user import users.acl --keep-existing
  $ ferrite user import users.acl --keep-existing --replace default
  $ ferrite user import --from redis://old-server --keep-existing`;

export function userImport(world: World): Command {
  return withConnection(
    withSource(new Command("import"))
      .argument("[file]", "an ACL file of Redis, Valkey or Ferrite")
      .option("--keep-existing", "leave the users that the cluster already has unchanged", false)
      .option(
        "--replace <name>",
        "give this existing user the file's passwords and rules (repeatable)",
        (name: string, names: readonly string[]) => [...names, name],
        [],
      ),
  )
    .description("add the users of an ACL file or a running Redis to the cluster's users")
    .addHelpText("after", NOTES)
    .action(async (file: string | undefined, flags: ImportFlags) => {
      if ((file === undefined) === (flags.from === undefined))
        throw badArgument("name a file, or a running Redis with --from");
      const { commandCatalogue, createCommandTable } = await import("@ferrite/node");
      const catalogue = commandCatalogue(createCommandTable());
      const path = file === undefined ? null : resolve(world.workingDirectory, file);
      const text = await (path === null ? readSourceUsers(world, flags) : readAclFile(path));
      const users = parseUsers(text, path ?? "ACL LIST of the source", catalogue);
      using session = await openSession(world, flags, AS_BYTES);
      const steps = await planImport(session, users, flags);
      const replaced = steps.filter((step) => step.outcome === "replaced").map(({ user }) => user);
      if (replaced.length > 0) await refuseLockout(session, replaced, catalogue);
      const report: { name: string; outcome: Outcome }[] = [];
      for (const { user, name, outcome } of steps) {
        if (outcome !== "kept") await setUser(session, user);
        report.push({ name, outcome });
        const note = outcome === "kept" ? "kept; the file's line was not applied" : outcome;
        if (!flags.json) world.print(`user "${printable(name)}" ${note}`);
      }
      if (flags.json) world.print(JSON.stringify(report));
    });
}

/** Each node of a Redis Cluster has its own users. One that differs between them is listed twice, which is invalid. @throws CliError */
async function readSourceUsers(world: World, flags: ImportFlags): Promise<Buffer> {
  const lines = new Set<string>();
  const topology = await SourceTopology.find(world, sourceLocation(flags.from!, flags)).catch(
    (error: unknown) => Promise.reject(withSourceOptions(error, null) as Error),
  );
  try {
    for (const primary of topology.primaries) {
      using server = await topology.connect(primary);
      const [list] = await server.ask([["ACL", "LIST"]]);
      for (const line of accepted(server, "ACL LIST", list) as readonly string[]) lines.add(line);
    }
  } finally {
    topology.close();
  }
  return Buffer.from([...lines].join("\n"), "latin1");
}

/** @throws CliError badArgument */
async function readAclFile(path: string): Promise<Buffer> {
  const options = { bytesMax: ACL_FILE_BYTES_MAX, acceptsPipe: true };
  const text = await readTextFile(path, options).catch((error: unknown) => {
    throw error instanceof TextFileError ? badArgument(error.message, { cause: error }) : error;
  });
  return Buffer.from(text);
}

/** @throws CliError badArgument, which lists the invalid lines */
function parseUsers(
  text: Buffer,
  path: string,
  catalogue: CommandCatalogue,
): readonly AclFileUser[] {
  const parsed = parseAclUsers(text, catalogue);
  if (!parsed.ok) {
    const lines = parsed.errors.map(
      ({ lineNumber, message }) => `${path}:${lineNumber}: ${printable(textOf(message))}`,
    );
    throw badArgument(["no user was imported, because the file is invalid:", ...lines].join("\n"));
  }
  if (parsed.users.length === 0) throw badArgument(`${path} defines no user`);
  return parsed.users;
}

/** Replacements come last, because one of them may revoke the operator's own permissions. @throws CliError badArgument */
async function planImport(
  session: NodeSession,
  users: readonly AclFileUser[],
  { keepExisting, replace }: ImportFlags,
): Promise<readonly { user: AclFileUser; name: string; outcome: Outcome }[]> {
  const names = await readUserNames(session);
  const existing = new Set(names.map(({ bytes }) => bytes.toString("latin1")));
  const steps = users.map((user) => {
    const name = textOf(user.name);
    const ifExisting = replace.includes(name) ? "replaced" : "kept";
    return { user, name, outcome: existing.has(user.name) ? ifExisting : "created" } as const;
  });
  const unknown = replace.find((name) => !steps.some((step) => step.name === name));
  if (unknown !== undefined) throw badArgument(`--replace: the file has no user "${unknown}"`);
  const { created = [], kept = [], replaced = [] } = Object.groupBy(steps, (step) => step.outcome);
  if (kept.length > 0 && !keepExisting) {
    const list = kept.map(({ name }) => `"${printable(name)}"`).join(", ");
    throw badArgument(
      `no user was imported, because the cluster already has ${list}; pass --keep-existing, or ` +
        "--replace NAME for each user that the file should overwrite",
    );
  }
  return [...created, ...kept, ...replaced];
}

/** @throws CliError badArgument if the operator could not undo the replacement of their own user */
async function refuseLockout(
  session: NodeSession,
  replaced: readonly AclFileUser[],
  catalogue: CommandCatalogue,
): Promise<void> {
  const ownName = await session.askOne("ACL", "WHOAMI");
  const own = replaced.find(({ name }) => name === ownName);
  if (own === undefined) return;
  // These hashes are only counted, so they need not be slow.
  const prepared = await prepareRules(["reset", ...own.rules], undefined, {
    hash: async (digest) => hashDigestSync(digest, { iterations: 1, salt: Buffer.alloc(16) }),
    verify: async (digest, stored) => verifyDigestSync(digest, stored),
    nowMs: Date.now,
  });
  const users = createUserTable(catalogue);
  // The node reports rules that it does not accept.
  if (!prepared.ok || !users.setUser(own.name, prepared.rules, Date.now()).ok) return;
  const problem = lockoutOf(users.get(own.name), catalogue, false);
  if (problem === null) return;
  throw badArgument(
    `no user was imported, because the file would lock you out: it ${problem}. Log in as another ` +
      "administrator to replace this user",
  );
}

async function setUser(session: NodeSession, { name, rules }: AclFileUser): Promise<void> {
  const words = [name, "reset", ...rules].map((word) => Buffer.from(word, "latin1"));
  try {
    await session.askOne("ACL", "SETUSER", ...words);
  } catch (error) {
    const { code, message } = expected(error);
    const text = `the import stopped at user "${printable(textOf(name))}": ${message}`;
    throw new CliError(code, text, { cause: error });
  }
}

/**
 * Creates or extends the folder of `ferrite init`. CAs, keys and passwords are generated only by the first run, and a machine's
 * `ferrite.conf` only if it is missing. Every run copies the other files of the machines' folders again.
 */
import { randomBytes, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { join } from "node:path";
import { DEFAULT_ITERATIONS, hashPassword } from "@ferrite/acl";
import { parseConfig } from "@ferrite/node/config";
import { isThere } from "@ferrite/node/text-files";
import { createAuthority, openAuthorityIn } from "../certs/authority.ts";
import {
  KEY_MODE,
  makeDirectory,
  readIfThere,
  replaceFile,
  writePair,
} from "../certs/certificate-files.ts";
import { newKeyPassphrase } from "../certs/certs-options.ts";
import { newLayout, refuseReservedName } from "../certs/directory-layout.ts";
import { NODE_DAYS_DEFAULT, issueClientCertificate, issueNodeCertificate } from "../certs/issue.ts";
import { encryptKey } from "../certs/keys.ts";
import { publishRevocations } from "../certs/revocation-list.ts";
import { CliError, badArgument } from "../errors.ts";
import { typedLine } from "../terminal/typed-command.ts";
import { generatePassword } from "../user/user-changes.ts";
import type { World } from "../world.ts";
import {
  archiverOf,
  withMachines,
  readPlan,
  type ClusterPlan,
  type Machine,
} from "./cluster-plan.ts";
import {
  CLIENT_AUTHORITY,
  passwordFile,
  PEER_AUTHORITY,
  PLAN_FILE,
  SECRETS,
} from "./folder-layout.ts";
import {
  BACKUPS_DEFAULT,
  backupUnit,
  configurationOf,
  installScript,
  nodeUnit,
  seedsOf,
} from "./machine-files.ts";
import { storeIssued } from "../certs/certificate-index.ts";

export interface InitFlags {
  readonly backups?: string;
  readonly caPassphraseFile?: string;
}

const USER_RULES: Readonly<Record<string, string>> = {
  admin: "~* &* +@all",
  rescue: "~* &* +@all",
  app: "~* &* +@all -@dangerous +info",
  backup: "%R~* +ferrite.backup +ferrite.status +ferrite.shard|list +ping",
};
/** The second administrator uses the first one's certificate. */
const CLIENTS = ["admin", "app", "backup"];
const KEYS = ["at-rest.key", "backup.key"];
/** `maxmemory` defaults to half of this. */
const MEMORY_LIMIT = "MemoryMax=90%\n";

/** @throws CliError, CertificateError, ConfigError */
export async function initialize(
  world: World,
  words: readonly string[],
  flags: InitFlags,
): Promise<void> {
  const folder = world.workingDirectory;
  const before = isThere(join(folder, PLAN_FILE)) ? await readPlan(folder) : null;
  const known = before?.machines ?? [];
  const machines = withMachines(known, words, (name) => isThere(join(folder, name)));
  const added = machines.filter((machine) => !known.includes(machine));
  let plan: ClusterPlan = {
    token: before?.token ?? generatePassword(),
    users: before?.users ?? [],
    backups: backupTarget(flags.backups ?? before?.backups ?? BACKUPS_DEFAULT),
    machines,
  };
  for (const machine of added) checkMachine(world, plan, machine);
  refuseExisting(folder, [
    ...(before === null ? [CLIENT_AUTHORITY, PEER_AUTHORITY, SECRETS] : []),
    ...added.map(({ name }) => name),
  ]);

  if (added.length > 0) {
    const passphraseFile = flags.caPassphraseFile;
    if (before === null) await createAuthorities(world, passphraseFile);
    const clients = await openAuthorityIn(world, join(folder, CLIENT_AUTHORITY), passphraseFile);
    const peers = await openAuthorityIn(world, join(folder, PEER_AUTHORITY), passphraseFile);
    if (before === null) {
      for (const name of CLIENTS) {
        const pair = await issueClientCertificate(clients.pair, { name });
        await storeIssued(clients, { use: "client", name, pair });
      }
      for (const authority of [clients, peers]) {
        // The lists are due together with the certificates.
        await publishRevocations(authority, {
          days: NODE_DAYS_DEFAULT,
          nowMs: Date.now(),
          choose: () => [],
        });
      }
      plan = { ...plan, users: await createSecrets(folder) };
    }
    for (const { name, address, hosts } of added) {
      for (const [authority, names] of [
        [clients, [address, ...hosts]],
        [peers, [address]],
      ] as const) {
        const pair = await issueNodeCertificate(authority.pair, { name, hosts: names });
        await storeIssued(authority, { use: "node", name, pair });
      }
    }
  }
  await replaceFile(join(folder, PLAN_FILE), `${JSON.stringify(plan, null, 2)}\n`, KEY_MODE);
  for (const machine of plan.machines) await writeMachine(folder, plan, machine);
  for (const line of summary(world, plan, before, added)) world.print(line);
}

/** The target becomes a word of a unit and of a shell script. */
function backupTarget(text: string): string {
  if (/^(?:\/|s3:\/\/)\w[\w./@+=-]*$/.test(text)) return text.replace(/\/$/, "");
  throw badArgument(
    "--backups needs an absolute path or s3://bucket/prefix/, with only letters, digits and ./@+=_-",
  );
}

/** Applies the limits of the settings before anything is written. */
function checkMachine(world: World, plan: ClusterPlan, machine: Machine): void {
  refuseReservedName(machine.name);
  const path = `${machine.name}/ferrite.conf`;
  const file = {
    path,
    absolutePath: join(world.workingDirectory, path),
    content: configurationOf(plan, machine),
  };
  parseConfig({ environment: {}, file }, { ...world, hostname: machine.name });
}

function refuseExisting(folder: string, names: readonly string[]): void {
  const existing = names.filter((name) => isThere(join(folder, name)));
  if (existing.length === 0) return;
  throw new CliError(
    "refused",
    `this folder already has ${existing.join(", ")}, which ${PLAN_FILE} does not list: move that away, or use an empty folder`,
  );
}

async function createAuthorities(world: World, passphraseFile: string | undefined): Promise<void> {
  if (passphraseFile === "-") {
    throw badArgument("--ca-passphrase-file must be a file, because it is read for each CA");
  }
  const passphrase = await newKeyPassphrase(world, passphraseFile);
  for (const name of [CLIENT_AUTHORITY, PEER_AUTHORITY]) {
    const { certificatePem, privateKeyPem } = await createAuthority();
    const { authority } = newLayout(join(world.workingDirectory, name), "folders");
    await writePair(
      authority,
      { certificatePem, privateKeyPem: encryptKey(privateKeyPem, passphrase) },
      { force: false },
    );
  }
}

/** Returns the `user` lines. */
async function createSecrets(folder: string): Promise<string[]> {
  await makeDirectory(join(folder, SECRETS));
  for (const name of KEYS) {
    await replaceFile(
      join(folder, SECRETS, name),
      `${randomBytes(32).toString("base64")}\n`,
      KEY_MODE,
    );
  }
  const lines = Object.entries(USER_RULES).map(async ([name, rules]) => {
    const password = generatePassword();
    await replaceFile(join(folder, passwordFile(name)), `${password}\n`, KEY_MODE);
    const options = { salt: randomBytes(16), iterations: DEFAULT_ITERATIONS };
    return `user ${name} on #${await hashPassword(Buffer.from(password), options)} ${rules}`;
  });
  return ["user default off", ...(await Promise.all(lines))];
}

async function writeMachine(folder: string, plan: ClusterPlan, machine: Machine): Promise<void> {
  const clients = newLayout(CLIENT_AUTHORITY, "folders");
  const peers = newLayout(PEER_AUTHORITY, "folders");
  const copies = {
    "ca.pem": clients.authority.certFile,
    "ca.crl": clients.crlFile,
    "cert.pem": clients.node(machine.name).certFile,
    "key.pem": clients.node(machine.name).keyFile,
    "peer-ca.pem": peers.authority.certFile,
    "peer-ca.crl": peers.crlFile,
    "peer-cert.pem": peers.node(machine.name).certFile,
    "peer-key.pem": peers.node(machine.name).keyFile,
    "backup-cert.pem": clients.client("backup").certFile,
    "backup-key.pem": clients.client("backup").keyFile,
    "backup.password": passwordFile("backup"),
    ...Object.fromEntries(KEYS.map((name) => [name, join(SECRETS, name)])),
  };
  const files = new Map([
    ["seeds", seedsOf(plan, machine)],
    ["ferrite.service", nodeUnit(MEMORY_LIMIT)],
    ["ferrite-backup.service", backupUnit(plan, machine)],
    ["install.sh", installScript(plan, machine)],
  ]);
  for (const [file, source] of Object.entries(copies)) {
    const bytes = await readIfThere(join(folder, source));
    if (bytes === null) {
      throw new CliError(
        "notFound",
        `${source} is missing: put it back, and run the command again`,
      );
    }
    files.set(file, bytes.toString());
  }
  const certificate = new X509Certificate(files.get("cert.pem") ?? "");
  const { name, address } = machine;
  if (
    (isIP(address) === 0 ? certificate.checkHost(address) : certificate.checkIP(address)) ===
    undefined
  ) {
    throw new CliError(
      "refused",
      `the certificate of ${name} does not cover ${address}: delete its folder, and run \`ferrite init ${name}=${address}\``,
    );
  }
  const home = join(folder, name);
  if (!isThere(join(home, "ferrite.conf")))
    files.set("ferrite.conf", configurationOf(plan, machine));
  await makeDirectory(home);
  for (const [file, text] of files) await replaceFile(join(home, file), text, KEY_MODE);
}

/** What was written, and the commands that the operator runs next. */
function summary(
  world: World,
  plan: ClusterPlan,
  before: ClusterPlan | null,
  added: readonly Machine[],
): string[] {
  const takesBackups = (machine: Machine): boolean => archiverOf(plan, machine.region) === machine;
  const hasNewSchedule = (machine: Machine): boolean =>
    before !== null &&
    takesBackups(machine) &&
    backupUnit(before, machine) !== backupUnit(plan, machine);
  // A founder that was alone has no seeds yet, and needs them if it loses its disk.
  const getsSeeds = (machine: Machine): boolean =>
    before !== null && seedsOf(before, machine) === "" && seedsOf(plan, machine) !== "";
  const installed = plan.machines.filter(
    (machine) =>
      added.length === 0 ||
      added.includes(machine) ||
      hasNewSchedule(machine) ||
      getsSeeds(machine),
  );
  const lines = installed.map(
    (machine) =>
      `${machine.name}/  ${machine.address}, region ${machine.region}, shard ${machine.shard}` +
      (takesBackups(machine) ? `, backups in ${plan.backups}/${machine.region}/` : ""),
  );
  if (before === null) {
    lines.unshift(
      "This is a new cluster. To extend an existing one, run the command in its folder.",
      "",
    );
    lines.push(
      `${SECRETS}/  the passwords of ${Object.keys(USER_RULES).join(", ")}, and the keys for data and backups`,
      "Keep this folder safe. Without its keys, neither disks nor backups can be read.",
    );
  }
  lines.push("", "Install the machines:");
  for (const { name, address } of installed) {
    const target = address.includes(":") ? `[${address}]` : address;
    lines.push(`  scp -r ${name} root@${target}: && ssh root@${address} sh ${name}/install.sh`);
  }
  lines.push(
    "Then, in this folder:",
    ...[...invitations(plan, added), "ferrite doctor"].map((line) => `  ${typedLine(world, line)}`),
  );
  return lines;
}

function invitations({ machines }: ClusterPlan, added: readonly Machine[]): string[] {
  const lines: string[] = [];
  const groups = Map.groupBy(added, ({ shard, region }) => `${shard} ${region}`);
  for (const group of groups.values()) {
    const [{ shard, region, isFounder }] = group;
    const names = group.map(({ name }) => name).join(" ");
    const founder = machines.find((each) => each.shard === shard && each.isFounder);
    if (!isFounder) {
      const role = region === founder?.region ? "" : " --learner";
      lines.push(
        `ferrite member add ${names}${role}${shard === 0 ? "" : ` --host ${founder?.name}`}`,
      );
    } else if (shard !== 0) {
      lines.push(`ferrite shard add ${shard} ${names}`);
    }
  }
  const hasNewShard = added.some(({ shard, isFounder }) => shard !== 0 && isFounder);
  return hasNewShard ? [...lines, "ferrite shard rebalance"] : lines;
}

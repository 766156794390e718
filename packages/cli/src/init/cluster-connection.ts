/** Makes commands that run in the folder of `ferrite init` connect to its cluster, as the administrator. */
import { join } from "node:path";
import { isThere } from "@ferrite/node/text-files";
import type { Command } from "commander";
import { KEY_MODE, replaceFile } from "../certs/certificate-files.ts";
import { newLayout } from "../certs/directory-layout.ts";
import {
  parseLocation,
  PORT_DEFAULT,
  resolveFlags,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { openSession } from "../connection/operator-login.ts";
import type { World } from "../world.ts";
import { readPlan, type Machine } from "./cluster-plan.ts";
import { CLIENT_AUTHORITY, FOUNDED_FILE, passwordFile } from "./folder-layout.ts";
import { expected } from "../errors.ts";

/** How long a machine may take to accept the login before the next one is tried. */
const ATTEMPT_TIMEOUT_MS = 3000;

/** Fills in the connection options that were not given. Returns false if the command is meant for another server. */
export async function useClusterFolder(command: Command, world: World): Promise<boolean> {
  const isGiven = (name: string): boolean =>
    ![undefined, "default"].includes(command.getOptionValueSource(name));
  const set = (name: string, value: string): void => {
    if (!isGiven(name)) command.setOptionValueWithSource(name, value, "config");
  };
  const connects = command.options.some((option) => option.attributeName() === "cacert");
  if (!connects || ["unixsocket", "config"].some(isGiven)) return false;
  const { machines } = await readPlan(world.workingDirectory);
  const given = command.opts<ConnectionFlags>();
  const { host, user, port: portOfHost } = parseLocation(given.host);
  const port = portOfHost === null && !isGiven("port") ? null : resolveFlags(given).port;
  const named = machines.find(({ name, address }) => host === name || host === address);
  if (isGiven("host") && named === undefined) return false;
  if (port !== null) {
    // A port alone means a server on this machine. The folder's login is also not for a plaintext port.
    if (!isGiven("host") || port === PORT_DEFAULT || given.host.startsWith("redis://"))
      return false;
    command.setOptionValueWithSource("port", port, "cli");
  }

  const layout = newLayout(CLIENT_AUTHORITY, "folders");
  if (!isGiven("insecure")) set("cacert", layout.authority.certFile);
  set("cert", layout.client("admin").certFile);
  set("key", layout.client("admin").keyFile);
  if (user === null && !isGiven("user")) {
    set("user", "admin");
    const file = passwordFile("admin");
    const hasVariable = (world.environment["FERRITE_PASSWORD"] ?? "") !== "";
    if (!hasVariable && isThere(join(world.workingDirectory, file))) set("loginPasswordFile", file);
  }
  if (user !== null) set("user", user);
  const first = machines.filter(({ shard }) => shard === 0);
  const machine = named ?? (await servingMachine(world, command.opts(), first)) ?? first[0];
  command.setOptionValueWithSource("host", machine?.address, "config");
  return true;
}

/** The cluster has accepted a login. From then on, a founder that is installed again must not found another. */
async function noteFounded(world: World, machines: readonly Machine[]): Promise<void> {
  const folder = world.workingDirectory;
  for (const { name, isFounder } of machines) {
    const file = join(folder, name, FOUNDED_FILE);
    if (!isFounder || isThere(file) || !isThere(join(folder, name))) continue;
    const text = "The cluster exists, so this machine founds no other.\n";
    await replaceFile(file, text, KEY_MODE).catch((error: unknown) =>
      world.complain(
        `warning: the folder cannot record that its cluster exists: ${(error as Error).message}`,
      ),
    );
  }
}

/** The first machine that replies to a login, even with a refusal. */
async function servingMachine(
  world: World,
  flags: ConnectionFlags,
  machines: readonly Machine[],
): Promise<Machine | undefined> {
  for (const machine of machines) {
    const attempt = { ...flags, host: machine.address, timeout: ATTEMPT_TIMEOUT_MS };
    const failure = await openSession(world, attempt).then((session) => session.close(), expected);
    if (failure?.code === "interrupted") throw failure;
    if (failure === undefined) await noteFounded(world, machines);
    if (failure?.code !== "unreachable") return machine;
  }
  return undefined;
}

/** Decides which `FERRITE_*` variables apply to every node of a development cluster. */
import { fieldOfName, plainVariable, type FlagValue } from "@ferrite/node/config";
import type { World } from "../world.ts";
import { FURTHER_PORTS } from "./plan.ts";

const SETTING_VARIABLE = /^(FERRITE_|TLS_(CERT|KEY|CA)_FILE$)/i;

/** Settings that identify one node, or that `ferrite dev` chooses itself. */
const PER_NODE_SETTINGS: readonly RegExp[] = [
  /^(node-name|dir|unixsocket)$/,
  /^(shards|shard-id|first-shard(-file)?)$/,
  /(^|-)(port|announce)$/,
  /^(peers|peer-bind|peer-allowed-san|seeds.*|expected-members)$/,
  /^(peer-)?tls-(cert|key|ca-cert|crl)-(file|dir|passphrase-file)$/,
];

export interface NodeEnvironment {
  /** The environment of the nodes. Settings stay variables, so that no secret is written to a configuration file. */
  readonly environment: World["environment"];
  /** Optional ports, which are shifted for each node like those of `--set`. */
  readonly ports: readonly FlagValue[];
  /** The names of the variables that have no effect. */
  readonly ignored: readonly string[];
}

/** `flags` are the values of `--set`, which take precedence. */
export function nodeEnvironment(
  given: World["environment"],
  flags: readonly FlagValue[],
): NodeEnvironment {
  const environment = { ...given };
  const ports: FlagValue[] = [];
  const ignored: string[] = [];
  const overridden = new Set(flags.map(({ name }) => fieldOfName(name)));
  for (const variable of Object.keys(given).filter((name) => SETTING_VARIABLE.test(name))) {
    const name =
      /^FERRITE_([A-Z\d_]+)$/.exec(variable)?.[1].toLowerCase().replaceAll("_", "-") ?? "";
    const field = fieldOfName(name);
    const applies = field !== undefined && !overridden.has(field);
    if (applies && !PER_NODE_SETTINGS.some((pattern) => pattern.test(name))) continue;
    delete environment[variable];
    const value = plainVariable(given, variable);
    if (value === undefined) continue;
    if (applies && FURTHER_PORTS.has(name)) ports.push({ name, value, flag: variable });
    else ignored.push(variable);
  }
  return { environment, ports, ignored: ignored.toSorted() };
}

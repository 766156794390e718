/** Settings of a node inside another program, by the names that they have in a configuration file. */
import { parseConfig, type NodeConfig } from "@ferrite/node/config";
import { EmbeddingError } from "./errors.ts";

/** For example `{ "requirepass": "secret", "maxmemory": "100mb", "lease-reads": true }`. */
export type EmbeddedSettings = Readonly<Record<string, string | number | boolean>>;

/** Where nobody says otherwise: a port that is free, and nothing else that a test would have to keep free or wait for. */
const DEFAULTS: EmbeddedSettings = {
  "node-name": "node1",
  port: "auto",
  "http-port": "no",
  "gossip-port": "no",
};

/**
 * Variables of the environment do not count: they are meant for a node that runs by itself.
 * @throws ConfigError with everything that is wrong; EmbeddingError badArgument
 */
export function embeddedConfig(settings: EmbeddedSettings): NodeConfig {
  const values = Object.entries({ ...DEFAULTS, ...settings });
  const flags = values.map(([name, value]) => ({
    name,
    value: settingText(name, value),
    flag: "settings",
  }));
  const host = { hostname: "localhost", workingDirectory: process.cwd(), isTerminal: false };
  return parseConfig({ flags }, host).config;
}

/** JavaScript lets anything be given, and a variable of the environment that is not set would make the password "undefined". */
export function settingText(name: string, value: unknown): string {
  if (typeof value === "boolean") return value ? "yes" : "no";
  const text = String(value);
  if (value !== undefined && value !== null && text !== "[object Object]") return text;
  const what = text === "[object Object]" ? "an object" : text;
  throw new EmbeddingError(
    "badArgument",
    `the setting ${name} is ${what}: give it a value, or leave it out`,
  );
}

/** The settings of an embedded node, by their names in a configuration file, and its data directory. */
import { parseConfig, type NodeConfig } from "@ferrite/node/config";
import { EmbeddingError } from "./errors.ts";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface DataDirectory {
  readonly path: string;
  /** Default settings for this kind of directory. */
  readonly settings: EmbeddedSettings;
  /** Removes the directory if it is temporary. */
  discard(): Promise<void>;
}

/** A node preallocates each log segment, which for a short-lived node with little data is mostly wasted time. */
const THROWAWAY: EmbeddedSettings = { "log-segment-bytes": "4mb" };

/** Uses the `dir` setting, which is never removed, or else creates a temporary directory. */
export async function openDataDirectory(settings: EmbeddedSettings): Promise<DataDirectory> {
  if (settings["dir"] !== undefined) {
    return {
      path: settingText("dir", settings["dir"]),
      settings: {},
      discard: () => Promise.resolve(),
    };
  }
  const path = await mkdtemp(join(tmpdir(), "ferrite-"));
  return {
    path,
    settings: THROWAWAY,
    discard: () => rm(path, { recursive: true, force: true }),
  };
}

/** For example `{ "requirepass": "secret", "maxmemory": "100mb", "lease-reads": true }`. */
export type EmbeddedSettings = Readonly<Record<string, string | number | boolean>>;

/** By default, a node takes one free port and opens no other, so that tests need not reserve any. */
const DEFAULTS: EmbeddedSettings = {
  "node-name": "node1",
  port: "auto",
  "http-port": "no",
  "gossip-port": "no",
};

/**
 * Ignores environment variables, which are meant for a standalone node.
 * @throws ConfigError with all problems; EmbeddingError badArgument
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

/** Rejects undefined, null and objects. An unset environment variable would otherwise become the password "undefined". */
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

/** Starts one node inside another program, and derives an embedded node's configuration, data directory and URL. */
import {
  startNode as startConfiguredNode,
  type NodeHandle,
  type StartNodeOptions,
  type NodeAddresses,
} from "@ferrite/node";
import type { Logger } from "pino";
import { checkCall, EmbeddingError } from "./errors.ts";
import { parseConfig, formatHostPort, parseHostPort, type NodeConfig } from "@ferrite/node/config";
import { memoryFacts } from "@ferrite/node/machine";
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
 * Ignores environment variables, which are meant for a standalone node. `nodeCount` nodes share the memory.
 * @throws ConfigError with all problems; EmbeddingError badArgument
 */
export function embeddedConfig(settings: EmbeddedSettings, nodeCount = 1): NodeConfig {
  const values = Object.entries({ ...DEFAULTS, ...settings });
  const flags = values.map(([name, value]) => ({
    name,
    value: settingText(name, value),
    flag: "settings",
  }));
  const host = { hostname: "localhost", workingDirectory: process.cwd(), isTerminal: false };
  // A container's limit was chosen for the program, not for its nodes, so it must not evict keys.
  const { memoryShareBytes } = memoryFacts(nodeCount);
  return parseConfig({ flags }, { ...host, memoryShareBytes }).config;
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

/** A client cannot connect to a wildcard address, so each maps to its loopback address. */
const WILDCARDS = new Map([
  ["0.0.0.0", "127.0.0.1"],
  ["::", "::1"],
]);

/**
 * For example `redis://127.0.0.1:20379`, with the password if there is one. Uses `rediss:` or `unix:` if there is no
 * plaintext port.
 */
export function clientUrl(
  addresses: Pick<NodeAddresses, "resp" | "tls">,
  config: Pick<NodeConfig, "requirepass" | "unixSocket">,
): string {
  const [plain] = addresses.resp;
  const address = parseHostPort(plain ?? addresses.tls[0] ?? "");
  if (address === null) return `unix:${config.unixSocket}`;
  const host = WILDCARDS.get(address.host) ?? address.host;
  const login = config.requirepass === "" ? "" : `:${encodeURIComponent(config.requirepass)}@`;
  return `${plain === undefined ? "rediss" : "redis"}://${login}${formatHostPort({ ...address, host })}`;
}

export interface EmbeddedNodeOptions {
  /**
   * Any setting, by its name in a configuration file. Without `port`, a free port is used. Without `dir`, data is kept
   * in a temporary folder that `stop` removes.
   */
  readonly settings?: EmbeddedSettings;
  /** By default, nothing is logged. */
  readonly logger?: Logger;
}

export interface EmbeddedNode extends NodeHandle {
  /** The URL for a Redis client, such as `redis://127.0.0.1:20379`. */
  readonly url: string;
}

const CONFIGURED = ["config", "logger", "signal"];

/**
 * Starts a standalone node or, given a complete `config`, any kind of node. Resolves when it accepts commands.
 * @throws ConfigError, or a startup error that names the file or address
 */
export async function startNode(
  options: EmbeddedNodeOptions | StartNodeOptions = {},
): Promise<EmbeddedNode> {
  checkCall(options, "config" in options ? CONFIGURED : ["settings", "logger"]);
  if ("config" in options) {
    const node = await startConfiguredNode(options);
    return { ...node, url: clientUrl(node.addresses, options.config) };
  }
  const { settings = {}, logger } = options;
  const data = await openDataDirectory(settings);
  try {
    const config = embeddedConfig({ ...data.settings, ...settings, dir: data.path });
    const node = await startConfiguredNode(logger === undefined ? { config } : { config, logger });
    const stop = async (): Promise<void> => {
      await node.stop();
      await data.discard();
    };
    return { ...node, stop, url: clientUrl(node.addresses, config) };
  } catch (error) {
    await data.discard();
    throw error;
  }
}

/** Starts one node inside another program. */
import {
  startNode as startConfiguredNode,
  type NodeHandle,
  type StartNodeOptions,
} from "@ferrite/node";
import type { Logger } from "pino";
import { checkCall } from "./errors.ts";
import { clientUrl } from "./client-url.ts";
import { openDataDirectory, embeddedConfig, type EmbeddedSettings } from "./embedded-settings.ts";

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

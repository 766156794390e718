/** Builds configuration sources for a fictional host. */
import { ConfigError } from "../../../src/config/config-error.ts";
import type { HostFacts, NodeConfig } from "../../../src/config/node-config.ts";
import { parseConfig } from "../../../src/config/parse-config.ts";
import type { ConfigSources } from "../../../src/config/sources.ts";

export const HOST: HostFacts = {
  hostname: "box",
  workingDirectory: "/srv/node",
  isTerminal: false,
};

export function flags(
  values: Readonly<Record<string, string>>,
): NonNullable<ConfigSources["flags"]> {
  return Object.entries(values).map(([name, value]) => ({ name, value, flag: `--${name}` }));
}

export function file(content: string): NonNullable<ConfigSources["file"]> {
  return { path: "ferrite.conf", content };
}

export function configOf(sources: ConfigSources, host: HostFacts = HOST): NodeConfig {
  return parseConfig(sources, host).config;
}

export function warningsOf(sources: ConfigSources, host: HostFacts = HOST): string {
  return parseConfig(sources, host).warnings.join("\n");
}

/** Returns all configuration errors, one per line. Throws if there are none. */
export function refusalOf(sources: ConfigSources, host: HostFacts = HOST): string {
  try {
    parseConfig(sources, host);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error("expected the configuration to be refused");
}

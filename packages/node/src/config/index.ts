/**
 * Entry point for reading, validating and showing a configuration. It is separate from the main one, so that the CLI
 * can print its help without loading the server.
 */
export { ConfigError, type ConfigProblem } from "./config-error.ts";
export { isLoopbackAddress } from "./derive-ports.ts";
export { closestName } from "./did-you-mean.ts";
export { plainVariable } from "./environment.ts";
export { quoteWord } from "./words.ts";
export { formatHostPort, parseHostPort, type HostPort } from "./host-port.ts";
export type { NodeConfig, HostFacts } from "./node-config.ts";
export { parseConfig, type ParsedConfig } from "./parse-config.ts";
export { readConfigFile } from "./file/read-config-file.ts";
export { REDIS_DIRECTIVES } from "./redis/redis-only-directives.ts";
export {
  acceptedNames,
  fieldOfName,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingField,
} from "./schema.ts";
export { changedSettings } from "./show.ts";
export type { ConfigSources, FlagValue } from "./sources.ts";
export { peerTlsFiles } from "./tls-files.ts";

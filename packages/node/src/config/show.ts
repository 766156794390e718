/** Formats settings for logs and CONFIG GET, with secrets hidden. */
import { hasCredentials } from "../engine/commands/secret-arguments.ts";
import type { NodeConfig } from "./node-config.ts";
import { outputBufferLimitsOf } from "./output-buffers.ts";
import {
  defaultOf,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingField,
  type SettingValues,
} from "./schema.ts";

/**
 * Replaces a secret that is set. An empty secret is shown as empty, so that operators can see that there is no
 * password.
 */
export const REDACTED = "(redacted)";

/** The value as CONFIG GET returns it. */
export function shownValue(config: NodeConfig, field: SettingField): string {
  const setting = SETTINGS[field] as Setting<unknown>;
  const shown = setting.kind.print(settingValue(config, field));
  return setting.secret && shown !== "" ? REDACTED : shown;
}

/**
 * The settings that differ from their defaults, with secrets hidden, for the startup log. Derived values, such as the
 * peer port, count as changed.
 */
export function changedSettings(config: NodeConfig): Record<string, string> {
  const shown: Record<string, string> = {};
  for (const field of SETTING_FIELDS) {
    const setting = SETTINGS[field] as Setting<unknown>;
    const value = shownValue(config, field);
    if (setting.kind.print(defaultOf(field)) !== value)
      shown[setting.name] = hasCredentials(value) ? REDACTED : value;
  }
  return shown;
}

/** A configuration never changes. */
const valuesByConfig = new WeakMap<NodeConfig, SettingValues>();

export function settingValue<Field extends SettingField>(
  config: NodeConfig,
  field: Field,
): SettingValues[Field] {
  return valuesByConfig.getOrInsertComputed(config, settingValues)[field];
}

/** Converts a configuration back to setting values, as if every derived value had been configured. */
function settingValues(config: NodeConfig): SettingValues {
  const optional = new Set(config.bindOptional ?? []);
  const tlsOptional = new Set(config.tlsBindOptional ?? []);
  const tlsBind = config.tlsBind.map((address) => ({
    address,
    optional: tlsOptional.has(address),
  }));
  const sameBind = config.tlsBind.join(" ") === config.bind.join(" ");
  return {
    ...config,
    bind: config.bind.map((address) => ({ address, optional: optional.has(address) })),
    tlsBind: sameBind ? null : tlsBind,
    clientOutputBufferLimits: outputBufferLimitsOf(config),
  };
}

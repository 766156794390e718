/** Collects how settings files are parsed, and whether the same settings as variables and flags give the same result. */
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type * as ConfigDoor from "@ferrite/node/config";
import type { Facts, Surface } from "./surface.ts";

const HOST = { hostname: "host.example.org", workingDirectory: "/srv", isTerminal: false };
const OTHER_VARIABLES = {
  TLS_CERT_FILE: "/etc/tls/tls.crt",
  TLS_KEY_FILE: "/etc/tls/tls.key",
  TLS_CA_FILE: "/etc/tls/ca.crt",
};
const FROM_REDIS = "from-redis.conf";

/** Uses Node.js's own loader. The test runner's would transform every compiled file. */
const load = createRequire(import.meta.url);

/** `folder` holds the files; `root` is the compiled checkout that reads them. */
export function surveySettings(root: string, folder: string): Surface {
  const entryPoint = join(root, "packages/node/dist/config/index.js");
  const { changedSettings, parseConfig } = load(entryPoint) as typeof ConfigDoor;
  const found: Record<string, Facts> = {
    "variables without our prefix": changedSettings(
      parseConfig({ environment: OTHER_VARIABLES }, HOST).config,
    ),
  };
  for (const path of readdirSync(folder).filter((name) => name.endsWith(".conf"))) {
    const content = readFileSync(join(folder, path), "utf8");
    const settings = [...content.matchAll(/^([a-z-]+) +(.*)$/gm)].map(
      ([, name = "", text = ""]) => ({
        name,
        value: text.replace(/^(["'])(.*)\1$/, "$2"),
      }),
    );
    const environment = Object.fromEntries(
      settings.map(({ name, value }) => [
        `FERRITE_${name.toUpperCase().replaceAll("-", "_")}`,
        value,
      ]),
    );
    const flags = settings.map((setting) => ({ ...setting, flag: `--${setting.name}` }));
    const meaning = (sources: ConfigDoor.ConfigSources): Facts =>
      changedSettings(parseConfig(sources, HOST).config);
    const ofFile = meaning({ file: { path, content } });
    const compared = (sources: ConfigDoor.ConfigSources): string =>
      isDeepStrictEqual(meaning(sources), ofFile) ? "the same" : "something else";
    found[path] = ofFile;
    found[`${path} by other ways`] = {
      flags: compared({ flags }),
      // Redis directives that Ferrite ignores have no environment variables.
      ...(path === FROM_REDIS ? {} : { variables: compared({ environment }) }),
    };
  }
  return { settings: found };
}

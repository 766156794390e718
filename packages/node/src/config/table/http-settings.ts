/** The settings about who may ask and steer a node over HTTP: a part of the table in schema.ts. */
import { path } from "../kinds/path-kind.ts";
import { bearerToken } from "../kinds/token-kind.ts";
import type { NodeConfig } from "../node-config.ts";
import type { Setting } from "./setting.ts";

type HttpField = "authToken" | "authTokenFile";

/** Fewer can be guessed when they are words. */
const TOKEN_CHARACTERS_MIN = 16;

export const HTTP_SETTINGS: {
  readonly [Field in HttpField]: Setting<NodeConfig[Field]>;
} = {
  authToken: {
    name: "auth-token",
    group: "security",
    kind: bearerToken,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "Bearer token with full access to the HTTP API. Set it in the environment " +
      "(FERRITE_AUTH_TOKEN), because other users of the machine can see flags. Without this " +
      "setting or auth-token-file, only local clients are served, with the permissions of the " +
      "default user as long as that user needs no password. Health probes and metrics are " +
      "always open.",
    live: true,
    secret: true,
    common: true,
  },
  authTokenFile: {
    name: "auth-token-file",
    group: "security",
    kind: path,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "File with named HTTP tokens and their permissions, one per line (see " +
      "docs/reference/http-api.md). Changes take effect within a second, without a restart.",
    live: true,
    common: true,
  },
};

/** What is legal and probably not meant. */
export function tokenWarnings({ authToken }: Pick<NodeConfig, HttpField>): string[] {
  if (authToken === "" || authToken.length >= TOKEN_CHARACTERS_MIN) return [];
  return [
    `auth-token has less than ${TOKEN_CHARACTERS_MIN} characters, and can be guessed; generate ` +
      "one: openssl rand -hex 32",
  ];
}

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
      "A token that may ask for and do everything over HTTP. Meant for the environment (FERRITE_AUTH_TOKEN): other users of the machine can see flags. Without this and auth-token-file only clients on this machine are answered, with the rights of the default user while that needs no password; probes and metrics are open to all.",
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
      "A file with named tokens for HTTP and what each may do, a line each (docs/reference/http-api.md). A change counts within a second, without a restart.",
    live: true,
    common: true,
  },
};

/** What is legal and probably not meant. */
export function tokenWarnings({ authToken }: Pick<NodeConfig, HttpField>): string[] {
  if (authToken === "" || authToken.length >= TOKEN_CHARACTERS_MIN) return [];
  return [
    `auth-token has less than ${TOKEN_CHARACTERS_MIN} characters, and can be guessed; make one: openssl rand -hex 32`,
  ];
}

/** The settings of encryption at rest, and their value kinds. */
import { HOUR_MS, settingGroup, type ValuesOf } from "./setting.ts";
import { path, integer, yesNo, accept, refuse, type ValueKind } from "../kinds/value-kinds.ts";
import { parseKeyText } from "../key-text.ts";

/** A key-encryption key, or empty for none. Errors never quote the value. */
export const keyText: ValueKind<string> = {
  label: "32 bytes in base64, optionally prefixed with `id:`",
  parse(text) {
    if (text === "") return accept(text);
    const parsed = parseKeyText(text);
    return parsed.ok
      ? accept(text)
      : refuse(`${parsed.problem}; generate one: openssl rand -base64 32`);
  },
  print: (value) => value,
};

const ADDRESS_CHARACTERS_MAX = 2048;

/** Vault's base URL, optionally with a path. Null when empty. */
export const vaultAddress: ValueKind<string | null> = {
  label: "address (`https://vault.example.org:8200`)",
  parse(text) {
    if (text === "") return accept(null);
    const url = text.length <= ADDRESS_CHARACTERS_MAX && URL.canParse(text) ? new URL(text) : null;
    if (url === null || (url.protocol !== "https:" && url.protocol !== "http:")) {
      return refuse("argument must be an address such as https://vault.example.org:8200");
    }
    if (url.username !== "" || url.password !== "" || url.search !== "" || url.hash !== "") {
      return refuse("argument must not contain a user, query or fragment");
    }
    if (url.protocol === "http:" && !isLoopback(url.hostname)) {
      return refuse(
        "argument must begin with https:// (http:// is allowed only for a Vault or its agent on " +
          "this machine)",
      );
    }
    return accept(url.href.replace(/(?<!\/)\/+$/, ""));
  },
  print: (value) => value ?? "",
};

function isLoopback(hostname: string): boolean {
  return hostname === "localhost" || hostname === "[::1]" || /^127(\.\d{1,3}){3}$/.test(hostname);
}

const NAME_CHARACTERS_MAX = 256;

/** A mount, namespace or key name. It becomes part of a URL path, so path traversal is rejected. */
export const vaultName: ValueKind<string> = {
  label: "name",
  parse(text) {
    const name = text.replaceAll(/^\/+|(?<!\/)\/+$/g, "");
    const isLegal =
      name.length <= NAME_CHARACTERS_MAX &&
      /^[A-Za-z0-9._/-]*$/.test(name) &&
      name.split("/").every((part) => part !== "." && part !== "..") &&
      !name.includes("//");
    return isLegal
      ? accept(name)
      : refuse(
          "argument must be letters, digits, dots, dashes and underscores, separated by slashes",
        );
  },
  print: (value) => value,
};

export const AT_REST_SETTINGS = settingGroup("storage", {
  atRestEncryption: {
    name: "at-rest-encryption",
    kind: yesNo,
    defaultText: "no",
    about:
      "Whether the Raft log, snapshots, cold values and the ACL file are encrypted. Needs a " +
      "key-encryption key: at-rest-key-file, at-rest-key or at-rest-vault-address. Existing data " +
      "is rewritten in the background. " +
      "Encryption cannot be turned off again for the same data directory.",
    common: true,
  },
  atRestKeyFile: {
    name: "at-rest-key-file",
    kind: path,
    about:
      "File with the key-encryption key: 32 bytes as raw data, hexadecimal or base64, or lines " +
      "of `id:base64`. The first key is the active one; the others can still unwrap what was " +
      "wrapped with them. The file is reloaded by FERRITE.ATREST REWRAP and on SIGHUP.",
    live: true,
    common: true,
  },
  atRestKey: {
    name: "at-rest-key",
    kind: keyText,
    about:
      "The key-encryption key itself. Set it in the environment (FERRITE_AT_REST_KEY), because " +
      "other users of the machine can see flags.",
    secret: true,
  },
  /** Has no trailing slash. */
  atRestVaultAddress: {
    name: "at-rest-vault-address",
    kind: vaultAddress,
    about:
      "Address of a HashiCorp Vault (or OpenBao) whose transit engine holds the key-encryption " +
      "key. The key never leaves Vault.",
    live: true,
    common: true,
  },
  atRestVaultTransitKey: {
    name: "at-rest-vault-transit-key",
    kind: vaultName,
    about: "The name of the key in Vault's transit engine. Its type must be aes256-gcm96.",
    live: true,
    common: true,
  },
  atRestVaultMount: {
    name: "at-rest-vault-mount",
    kind: vaultName,
    defaultText: "transit",
    about: "Mount path of the transit engine in Vault.",
    live: true,
  },
  atRestVaultTokenFile: {
    name: "at-rest-vault-token-file",
    kind: path,
    about:
      "File with the Vault token. It is read at every use, so an agent can replace it at any " +
      "time.",
    live: true,
    common: true,
  },
  atRestVaultNamespace: {
    name: "at-rest-vault-namespace",
    kind: vaultName,
    defaultMeaning: "none",
    about: "The Vault namespace.",
    live: true,
  },
  atRestVaultCaCertFile: {
    name: "at-rest-vault-ca-cert-file",
    kind: path,
    defaultMeaning: "the CAs that Node.js trusts",
    about: "CA certificates for verifying Vault's certificate (PEM).",
    live: true,
  },
  atRestVaultTimeoutMs: {
    name: "at-rest-vault-timeout-ms",
    kind: integer({ min: 100, max: HOUR_MS }),
    defaultText: "5000",
    about: "Timeout of each request to Vault.",
    live: true,
  },
  atRestVaultWaitMs: {
    name: "at-rest-vault-wait-ms",
    kind: integer({ min: 0, max: 24 * HOUR_MS }),
    defaultText: "30000",
    about:
      "How long a starting node retries while Vault is sealed, busy or unreachable, before the " +
      "start fails. 0 means a single attempt.",
  },
});

/** The settings that locate the key-encryption key. */
export const AT_REST_SOURCE_FIELDS: readonly (keyof AtRestConfig)[] = [
  "atRestKeyFile",
  "atRestKey",
  "atRestVaultAddress",
  "atRestVaultTransitKey",
  "atRestVaultMount",
  "atRestVaultNamespace",
];

type Report = (field: keyof AtRestConfig, text: string) => void;

/** Requires exactly one key source, with all the settings that it needs. */
export function checkAtRest(config: AtRestConfig, report: Report): void {
  const sources = SOURCES.filter(([, isSet]) => isSet(config)).map(([field]) => field);
  const names = SOURCES.map(([field]) => AT_REST_SETTINGS[field].name);
  const all = `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`;
  if (config.atRestEncryption && sources.length === 0) {
    report("atRestEncryption", `needs a key-encryption key: set one of ${all}`);
  }
  if (sources.length > 1) {
    const given = sources.map((field) => AT_REST_SETTINGS[field].name).join(" and ");
    report(sources[1], `only one of ${all} may be set, not ${given}`);
  }
  checkVault(config, report);
}

const SOURCES: readonly (readonly [keyof AtRestConfig, (config: AtRestConfig) => boolean])[] = [
  ["atRestKeyFile", (config) => config.atRestKeyFile !== null],
  ["atRestKey", (config) => config.atRestKey !== ""],
  ["atRestVaultAddress", (config) => config.atRestVaultAddress !== null],
];

function checkVault(config: AtRestConfig, report: Report): void {
  const hasVault = config.atRestVaultAddress !== null;
  const needed = [
    ["atRestVaultTransitKey", config.atRestVaultTransitKey !== ""],
    ["atRestVaultTokenFile", config.atRestVaultTokenFile !== null],
    ["atRestVaultMount", config.atRestVaultMount !== ""],
  ] as const;
  if (!hasVault) {
    const useless = needed.slice(0, 2).find(([, isSet]) => isSet);
    if (useless !== undefined) report(useless[0], "needs at-rest-vault-address");
    return;
  }
  for (const [field, isSet] of needed) {
    if (!isSet) report(field, "is missing: at-rest-vault-address needs it");
  }
}

export function atRestWarnings(config: AtRestConfig): string[] {
  const hasKey = SOURCES.some(([, isSet]) => isSet(config));
  if (config.atRestEncryption || !hasKey) return [];
  return [
    "there is a key-encryption key, but at-rest-encryption is no: nothing is encrypted on disk",
  ];
}

export type AtRestConfig = ValuesOf<typeof AT_REST_SETTINGS>;

import { describe, expect, it } from "vitest";
import { plainVariable } from "../../src/config/environment.ts";
import { environmentName, SETTING_FIELDS, SETTINGS } from "../../src/config/schema.ts";
import { configOf, file, flags, refusalOf, warningsOf } from "./support/given.ts";

const TLS = "tls-cert-file /c\ntls-key-file /k\ntls-ca-cert-file /a\n";

describe("an empty value", () => {
  it.each(["", " ", "\r\n", '""', "''", '" "'])(
    "counts as unset in an environment variable: %j",
    (empty) => {
      const names = SETTING_FIELDS.map((field) => environmentName(SETTINGS[field].name));
      const environment = Object.fromEntries(
        [...names, "TLS_CERT_FILE"].map((name) => [name, empty]),
      );
      const content = `requirepass from-the-file\nport 7000\n${TLS}`;
      expect(configOf({ environment, file: file(content) })).toEqual(
        configOf({ file: file(content) }),
      );
      expect(plainVariable(environment, "TLS_CERT_FILE")).toBeUndefined();
    },
  );

  it("is refused in a command-line flag if it would erase a security setting of the configuration file", () => {
    const given = file(`requirepass x\n${TLS}aclfile users.acl`);
    for (const name of ["requirepass", "tls-cert-file", "tls-ca-cert-file", "aclfile"]) {
      expect(refusalOf({ file: given, flags: flags({ [name]: "" }) })).toContain(
        `--${name}: ${name}: is empty and would erase the value from ferrite.conf:`,
      );
    }
    expect(configOf({ flags: flags({ requirepass: "" }) }).requirepass).toBe("");
  });
});

describe("an environment variable with stray quotes, whitespace or bytes from an env file or a shell", () => {
  it.each([
    ["FERRITE_DIR", '"/srv/data"', { dataDir: "/srv/data" }],
    ["FERRITE_DIR", "'/srv/data'\r", { dataDir: "/srv/data" }],
    ["FERRITE_PORT", " 7000\r\n", { port: 7000 }],
    ["FERRITE_REQUIREPASS", "a secret\n", { requirepass: "a secret" }],
    ["FERRITE_REQUIREPASS", "secret\r\n", { requirepass: "secret" }],
    ["FERRITE_AUTH_TOKEN", "token\n", { authToken: "token" }],
    ["FERRITE_CLUSTER_TOKEN", '"token"\n', { clusterToken: '"token"' }],
    ["FERRITE_SLAVE_SERVE_STALE_DATA", "no", { replicaServeStaleData: false }],
  ])("is parsed as intended: %s=%j", (variable, text, config) => {
    expect(configOf({ environment: { [variable]: text } })).toMatchObject(config);
  });

  it.each(["requirepass", "auth-token"])(
    "is refused, without revealing the secret, if quotes surround the value of %s",
    (name) => {
      const variable = `FERRITE_${name.toUpperCase().replace("-", "_")}`;
      const refusal = refusalOf({ environment: { [variable]: '"hush"' } });
      expect(refusal).toMatch(new RegExp(`^${variable}: ${name}: .*quotes`));
      expect(refusal).not.toContain("hush");
    },
  );

  it("keeps the quotes, with a warning, if it holds the cluster token, which other nodes must match", () => {
    const warnings = warningsOf({ environment: { FERRITE_CLUSTER_TOKEN: "'hush'" } });
    expect(warnings).toMatch(/^FERRITE_CLUSTER_TOKEN .*quotes/);
    expect(warnings).not.toContain("hush");
  });

  it("is refused if it is not valid UTF-8", () => {
    expect(refusalOf({ environment: { FERRITE_REQUIREPASS: "sch\ufffdn" } })).toBe(
      "FERRITE_REQUIREPASS: requirepass: the variable is not UTF-8",
    );
  });
});

describe("an environment variable whose name resembles a Ferrite setting", () => {
  it.each(["ferrite_requirepass", "\ufeffFERRITE_REQUIREPASS", "FERRITE-REQUIREPASS"])(
    "prevents startup if it is spelled %j, because the intended password would otherwise be ignored",
    (variable) => {
      expect(refusalOf({ environment: { [variable]: "x" } })).toBe(
        "FERRITE_REQUIREPASS: is spelled differently in the environment, so it would be ignored",
      );
    },
  );

  it("is ignored if it begins with a lowercase ferrite_ but names no setting", () => {
    expect(configOf({ environment: { ferrite_home: "/opt" } })).toEqual(configOf({}));
  });

  it("is handled like the same directive in a file if it names a Redis setting", () => {
    expect(warningsOf({ environment: { FERRITE_APPENDONLY: "no" } })).toContain(
      "FERRITE_APPENDONLY: appendonly stays yes",
    );
    expect(refusalOf({ environment: { FERRITE_REPLICAOF: "h 6379" } })).toContain("peers");
  });
});

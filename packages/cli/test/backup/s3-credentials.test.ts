/**
 * Tests where the S3 client gets its credentials. One mock server on loopback stands in for AWS STS, the EKS Pod Identity agent and
 * the EC2 metadata service.
 */
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished, vi } from "vitest";
import { KEYS, setVariables, startS3 } from "./s3-fixture.ts";
import { ACCESS_KEY, SECRET_KEY } from "./mock-s3.ts";

const HOUR_MS = 3_600_000;
const ROLE = "arn:aws:iam::123456789012:role/backups";
const KEY_LINES = `aws_access_key_id = ${ACCESS_KEY}\naws_secret_access_key = ${SECRET_KEY}\n`;
const PROFILE = `[default]\n${KEY_LINES}`;

interface Issuer {
  url: string;
  sessions: number;
  /** The authorization header and body of the last request for credentials. */
  proof: string;
  isBroken: boolean;
}

function issue(issuer: Issuer, request: IncomingMessage, body: string): string {
  if (request.url === "/latest/api/token") return "metadata-token";
  if (request.url === "/latest/meta-data/iam/security-credentials/") return "backups";
  if (issuer.isBroken) return SECRET_KEY;
  issuer.proof = `${request.headers.authorization ?? ""} ${body}`;
  const action = new URLSearchParams(body).get("Action");
  const fields = {
    AccessKeyId: ACCESS_KEY,
    SecretAccessKey: SECRET_KEY,
    [action === null ? "Token" : "SessionToken"]: `session-${++issuer.sessions}`,
    Expiration: new Date(Date.now() + HOUR_MS).toISOString(),
  };
  if (action === null) return JSON.stringify(fields);
  const xml = Object.entries(fields).map(([name, value]) => `<${name}>${value}</${name}>`);
  return `<${action}Response><${action}Result><Credentials>${xml.join("")}</Credentials></${action}Result></${action}Response>`;
}

async function startIssuer(): Promise<Issuer> {
  const issuer = { url: "", sessions: 0, proof: "", isBroken: false };
  const server = createServer((request, response) => {
    void text(request).then((body) => response.end(issue(issuer, request, body)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  issuer.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  setVariables({ AWS_ENDPOINT_URL_STS: issuer.url, AWS_EC2_METADATA_SERVICE_ENDPOINT: issuer.url });
  return issuer;
}

/**
 * Each function configures one credential source. Calling it again with another `identity` rotates the token or session name that
 * the client sends.
 */
const ROLES: Record<string, (home: string, url: string, identity: string) => void> = {
  "EKS web identity": (home, _, identity) => {
    writeFileSync(join(home, "token"), identity);
    setVariables({ AWS_ROLE_ARN: ROLE, AWS_WEB_IDENTITY_TOKEN_FILE: join(home, "token") });
  },
  "EKS Pod Identity": (home, url, identity) => {
    writeFileSync(join(home, "token"), identity);
    setVariables({
      AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/v1/credentials`,
      AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: join(home, "token"),
    });
  },
  "a profile's role": (home, _, identity) => {
    writeFileSync(
      join(home, "config"),
      `[default]\nrole_arn = ${ROLE}\nsource_profile = base\nrole_session_name = ${identity}\n`,
    );
    writeFileSync(join(home, "credentials"), `[base]\n${KEY_LINES}`);
  },
  "a profile's web identity": (home, _, identity) => {
    writeFileSync(join(home, "token"), identity);
    writeFileSync(
      join(home, "config"),
      `[default]\nrole_arn = ${ROLE}\nweb_identity_token_file = ${join(home, "token")}\n`,
    );
  },
  "an instance role": (_, url) => {
    setVariables({ AWS_EC2_METADATA_SERVICE_ENDPOINT: url, AWS_EC2_METADATA_DISABLED: "false" });
  },
};

it.each(Object.keys(ROLES))(
  "the S3 client gets credentials through %s and renews them when they expire",
  async (source) => {
    const { s3, home, open } = await startS3({});
    const issuer = await startIssuer();
    vi.useFakeTimers({ toFake: ["Date", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    ROLES[source](home, issuer.url, "first");
    const store = await open();
    await store.list();
    expect(s3.lastHeaders["x-amz-security-token"]).toBe("session-1");
    ROLES[source](home, issuer.url, "rotated");
    vi.advanceTimersByTime(2 * HOUR_MS);
    await store.list();
    expect(s3.lastHeaders["x-amz-security-token"]).toBe("session-2");
    expect(issuer.proof.includes("rotated")).toBe(source !== "an instance role");
  },
);

it("the test setup disables the EC2 metadata service, so the S3 client finds no credentials by default", async () => {
  const { open } = await startS3({});
  const issuer = await startIssuer();
  await expect(open()).rejects.toThrow("no credentials for S3: set AWS_ACCESS_KEY_ID");
  expect(issuer.sessions).toBe(0);
});

it.each(Object.keys(ROLES))(
  "a failure to get credentials through %s is a configuration error at first, is a temporary error after one success, and never leaks the reply",
  async (source) => {
    const { home, open } = await startS3({});
    const issuer = await startIssuer();
    ROLES[source](home, issuer.url, "first");
    const message: unknown = expect.not.stringContaining(SECRET_KEY.slice(0, 7));
    issuer.isBroken = true;
    await expect(open()).rejects.toMatchObject({ code: "badArgument", message });
    issuer.isBroken = false;
    await open();
    issuer.isBroken = true;
    await expect(open()).rejects.toMatchObject({ code: "unreachable", message });
  },
);

const OWN_KEYS = KEY_LINES.replace(ACCESS_KEY, "own-key");
const KEYS_AND_ROLE = `[default]\n${OWN_KEYS}role_arn = ${ROLE}\n`;

// The expected results match the behavior of botocore 1.45, the library behind the AWS CLI.
it.each([
  ["itself as the source_profile", "source_profile = default", "Credential=own-key/"],
  [
    "another source_profile",
    `source_profile = base\n[profile base]\n${KEY_LINES}`,
    `Credential=${ACCESS_KEY}/`,
  ],
  [
    "a source_profile that also has keys and a role",
    `source_profile = base\n[profile base]\n${KEY_LINES}role_arn = ${ROLE}2\nsource_profile = base`,
    `Credential=${ACCESS_KEY}/`,
  ],
])(
  "the S3 client assumes the role of a profile that has both access keys and a role_arn, with %s",
  async (_, lines, proof) => {
    const { s3, home, open } = await startS3({});
    const issuer = await startIssuer();
    writeFileSync(join(home, "config"), KEYS_AND_ROLE + lines);
    await (await open()).list();
    expect(s3.lastHeaders["x-amz-security-token"]).toBe("session-1");
    expect(issuer.proof).toContain(proof);
    expect(issuer.proof).toContain(`RoleArn=${encodeURIComponent(ROLE)}&`);
  },
);

it("the S3 client assumes a role from the config file, using the same profile's access keys from the credentials file", async () => {
  const { s3, home, open } = await startS3({ AWS_PROFILE: "shop" });
  const issuer = await startIssuer();
  writeFileSync(join(home, "config"), `[profile shop]\nrole_arn = ${ROLE}\nsource_profile = shop`);
  writeFileSync(join(home, "credentials"), `[shop]\n${OWN_KEYS}`);
  await (await open()).list();
  expect(s3.lastHeaders["x-amz-security-token"]).toBe("session-1");
  expect(issuer.proof).toContain("Credential=own-key/");
});

it.each([
  ["", "needs exactly one of source_profile"],
  [
    "source_profile = default\ncredential_source = Environment",
    "needs exactly one of source_profile",
  ],
  ["source_profile = typo", "check the profile default"],
  ["credential_source = Environment", "check the profile default"],
  ["web_identity_token_file = /nonexistent", "its role was not assumed"],
  ["source_profile: default", "line 5: the AWS SDK ignores this line"],
])(
  "if a profile's role is misconfigured with %j, the S3 client fails instead of falling back to the profile's keys or the instance role",
  async (lines, message) => {
    const { home, open } = await startS3({});
    const issuer = await startIssuer();
    ROLES["an instance role"](home, issuer.url, "");
    writeFileSync(join(home, "config"), KEYS_AND_ROLE + lines);
    await expect(open()).rejects.toThrow(message);
    expect(issuer.sessions).toBe(0);
  },
);

it("the S3 client prefers access keys in environment variables to a profile's role", async () => {
  const { home, open } = await startS3();
  const issuer = await startIssuer();
  writeFileSync(join(home, "config"), `${KEYS_AND_ROLE}source_profile = default`);
  await (await open()).list();
  expect(issuer.sessions).toBe(0);
});

it.each([
  ["AWS_CONFIG_FILE", "credentials"],
  ["AWS_SHARED_CREDENTIALS_FILE", "config"],
])("the S3 client treats %s=/dev/null as an empty file", async (name, otherFile) => {
  const { home, open } = await startS3({ [name]: "/dev/null" });
  writeFileSync(join(home, otherFile), PROFILE);
  expect(await (await open()).list()).toEqual([]);
});

it("the S3 client runs a profile's credential_process, and keeps its command line out of the error if it fails", async () => {
  const { home, open } = await startS3({});
  const json = JSON.stringify({ Version: 1, AccessKeyId: ACCESS_KEY, SecretAccessKey: SECRET_KEY });
  writeFileSync(join(home, "config"), `[default]\ncredential_process = echo '${json}'\n`);
  expect(await (await open()).list()).toEqual([]);
  writeFileSync(join(home, "config"), `[default]\ncredential_process = false ${SECRET_KEY}\n`);
  await expect(open()).rejects.toThrow(/\(credential_process failed\)$/);
});

it.each([
  ["indented keys", PROFILE.replaceAll("aws_", "  aws_")],
  ["colons in another profile", `${PROFILE}[other]\nregion: other\n`],
  ["CRLF line endings", PROFILE.replaceAll("\n", "\r\n")],
  ["a Windows-1252 comment", Buffer.from(`# Schlüssel\n${PROFILE}`, "latin1")],
  ["nested settings", `[default]\nsts =\n  region = nested\n${KEY_LINES}[other]\nregion = other\n`],
])("the S3 client reads a credentials file with %s", async (_, contents) => {
  const { s3, home, open } = await startS3({});
  writeFileSync(join(home, "credentials"), contents);
  expect(await (await open()).list()).toEqual([]);
  expect(s3.lastHeaders.authorization).toContain("/us-east-1/s3/");
});

it.each([
  ["colons instead of equals signs", PROFILE.replaceAll(" =", ":"), "line 2: the AWS SDK ignores"],
  ["upper-case keys", PROFILE.replaceAll("aws_", "AWS_"), "line 2: the AWS SDK ignores"],
  ["two spaces in a section header", "[profile  default]\n", "line 1: the AWS SDK ignores"],
  ["UTF-16 encoding", Buffer.from(`\ufeff${PROFILE}`, "utf16le"), "must be saved as UTF-8"],
])(
  "the S3 client refuses an AWS config file with %s instead of falling back to the instance role",
  async (_, contents, message) => {
    const { home, open } = await startS3({});
    const issuer = await startIssuer();
    ROLES["an instance role"](home, issuer.url, "");
    writeFileSync(join(home, "config"), contents);
    await expect(open()).rejects.toThrow(message);
    expect(issuer.sessions).toBe(0);
  },
);

it.each(["AWS_PROFILE", "AWS_DEFAULT_PROFILE"])(
  "access keys and the region in environment variables override the profile that %s selects",
  async (name) => {
    const { s3, home, open } = await startS3({ ...KEYS, [name]: "shop" });
    writeFileSync(
      join(home, "config"),
      `[profile shop]\nregion = auto\n${KEY_LINES.replace(SECRET_KEY, "wrong")}`,
    );
    await (await open()).list();
    expect(s3.lastHeaders.authorization).toContain("/auto/s3/");
    setVariables({ AWS_DEFAULT_REGION: "eu-west-1" });
    await (await open()).list();
    expect(s3.lastHeaders.authorization).toContain("/eu-west-1/s3/");
  },
);

it.each([
  [{ AWS_ACCESS_KEY_ID: ACCESS_KEY }, "but no AWS_SECRET_ACCESS_KEY"],
  [{ AWS_PROFILE: "typo" }, "the profile typo is in neither"],
  [{ ...KEYS, AWS_ENDPOINT_URL_S3: "localhost:22000" }, "must be an http:// or https:// URL"],
  [
    { ...KEYS, AWS_ENDPOINT_URL_S3: "http://a:b@127.0.0.1:22000" },
    "without a user name or password",
  ],
  [{ ...KEYS, AWS_MAX_ATTEMPTS: "many" }, "must be a positive integer"],
])("the S3 client rejects the environment variables %j", async (variables, message) => {
  const { open } = await startS3(variables);
  await expect(open()).rejects.toThrow(message);
});

it("the S3 client names an unreadable credentials file in its error", async () => {
  const { home, open } = await startS3({});
  mkdirSync(join(home, "credentials"));
  const message: unknown = expect.stringContaining(`${home}/credentials cannot be read`);
  await expect(open()).rejects.toMatchObject({ name: "CliError", code: "badArgument", message });
});

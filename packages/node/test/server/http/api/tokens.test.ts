/** Token files: parsing, errors and reloading. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { TOKEN_FILE_AGE_MS_MAX } from "../../../../src/server/http/tokens/token-registry.ts";
import { parseTokens, TOKEN_FILE_LIMITS } from "../../../../src/server/http/tokens/token-file.ts";
import { digestOf } from "../../../../src/server/http/tokens/token.ts";
import { ApiFixture } from "./api-fixture.ts";

const READER = "token-of-the-reader";
const ADMIN = "token-of-the-admin";
const SHOP = "token-of-the-shop";
const FILE = `# who     may          token
reader    read         ${READER}
admin     read,admin   sha256:${digestOf(ADMIN).toString("hex")}
shop      user=shop    ${SHOP}
`;

let directory: string;
let file: string;
let api: ApiFixture | null = null;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-tokens-"));
  file = join(directory, "tokens");
});
afterEach(async () => {
  await api?.close();
  api = null;
  rmSync(directory, { recursive: true, force: true });
});

async function open(content: string | Buffer): Promise<ApiFixture> {
  write(content);
  api = await ApiFixture.open({ authTokenFile: file });
  return api;
}

function write(content: string | Buffer): void {
  writeFileSync(file, content, { mode: 0o600 });
}

async function status(
  path: string,
  token: string,
  method: "GET" | "POST" = "GET",
): Promise<number> {
  return (await api!.ask(path, { token, method }))[0];
}

describe("a token file", () => {
  it("gives each token the permissions of its line", async () => {
    const { resp, audit } = await open(FILE);
    expect(await status("/stats", READER)).toBe(200);
    expect(await status("/admin/drain", READER, "POST")).toBe(403);
    expect(await status("/admin/drain", ADMIN, "POST")).toBe(200);
    expect(await status("/stats", `sha256:${digestOf(ADMIN).toString("hex")}`)).toBe(401);
    // The ACL user "shop", to which this token is mapped, does not exist yet. It is then created with permissions, and finally
    // disabled.
    expect(await status("/stats", SHOP)).toBe(401);
    resp.access.state.apply({ kind: "set", name: "shop", rules: ["on", "nopass", "+info"] });
    expect(await status("/stats", SHOP)).toBe(200);
    expect(await status("/audit", SHOP)).toBe(403);
    resp.access.state.apply({ kind: "set", name: "shop", rules: ["off"] });
    expect(await status("/stats", SHOP)).toBe(401);
    expect(audit.events).toContainEqual(
      expect.objectContaining({
        action: "denied.command",
        command: "GET /audit",
        client: expect.objectContaining({ name: "shop", user: "shop" }) as unknown,
      }),
    );
  });

  it("is reread on a request, so a change applies within a second", async () => {
    const { audit } = await open(FILE);
    write(FILE.replace(READER, "another-token-of-it"));
    api!.nowMs += TOKEN_FILE_AGE_MS_MAX;
    expect(await status("/stats", READER)).toBe(401);
    expect(await status("/stats", "another-token-of-it")).toBe(200);
    expect(audit.events[0]).toMatchObject({
      action: "config.tokens",
      after: "reader read; admin read,admin; shop user=shop",
    });
  });

  it("is loaded and audited if it is configured at runtime", async () => {
    write(FILE);
    api = await ApiFixture.open({ authToken: ADMIN });
    api.settings.authTokenFile = file;
    await api.tokens.look();
    expect(await status("/stats", READER)).toBe(200);
    expect(api.audit.events).toMatchObject([
      {
        action: "config.tokens",
        before: "",
        after: "reader read; admin read,admin; shop user=shop",
      },
    ]);
  });

  it("is ignored if it becomes invalid or missing: the previous tokens stay valid, and each problem is reported once", async () => {
    const { audit, warnings } = await open(FILE);
    write(`${FILE}half a line`);
    for (const breakFile of [() => undefined, () => rmSync(file)]) {
      breakFile();
      for (let check = 0; check < 2; check++) {
        api!.nowMs += TOKEN_FILE_AGE_MS_MAX;
        expect(await status("/stats", READER)).toBe(200);
        expect((await api!.ask("/stats"))[0]).toBe(401);
      }
    }
    const reported = audit.events.filter(({ action }) => action === "config.tokens");
    expect(reported.map(({ outcome, reason }) => [outcome, reason])).toEqual([
      ["failure", expect.stringContaining("line 5")],
      ["failure", expect.stringContaining("does not exist")],
    ]);
    expect(warnings).toHaveLength(2);
    expect(api!.tokens.refusal).toContain("does not exist");
    api!.settings.authTokenFile = null;
    await api!.tokens.look();
    expect(api!.tokens.refusal).toBeNull();
    api!.settings.authTokenFile = file;
    write(FILE);
    await api!.tokens.look();
    expect(api!.tokens.refusal).toBeNull();
  });

  it("is parsed again only if its bytes have changed", async () => {
    const { tokens } = await open(FILE);
    const shop = tokens.find(digestOf(SHOP));
    expect(shop).toMatchObject({ name: "shop" });
    write(FILE);
    await tokens.look();
    expect(tokens.find(digestOf(SHOP))).toBe(shop);
    write(FILE.replace(SHOP, SHOP.toUpperCase()));
    await tokens.look();
    expect(tokens.find(digestOf(SHOP))).toBeNull();
    expect(tokens.find(digestOf(SHOP.toUpperCase()))).toMatchObject({ name: "shop" });
  });

  it("makes the server reject requests with status 401 if the file lists no tokens", async () => {
    await open("# later\n");
    expect((await api!.ask("/stats"))[0]).toBe(401);
  });

  it("is read with a byte order mark, in UTF-16 and with CRLF", async () => {
    const text = `\ufeff${FILE.replaceAll("\n", "\r\n")}`;
    for (const bytes of [Buffer.from(text, "utf8"), Buffer.from(text, "utf16le")]) {
      await open(bytes);
      expect(await status("/stats", READER)).toBe(200);
      await api!.close();
      api = null;
    }
  });

  it("prevents startup if other users may write it or it is missing", async () => {
    write(FILE);
    chmodSync(file, 0o620);
    await expect(ApiFixture.open({ authTokenFile: file })).rejects.toThrow("chmod 600");
    rmSync(file);
    await expect(ApiFixture.open({ authTokenFile: file })).rejects.toThrow("does not exist");
  });

  it("is used with a warning if it is world-readable", async () => {
    write(FILE);
    chmodSync(file, 0o644);
    api = await ApiFixture.open({ authTokenFile: file });
    expect(api.warnings).toEqual([expect.stringContaining("chmod 600")]);
  });
});

it.each([
  ["a read", "a name, permissions and the token"],
  ["a read x y", "a name, permissions and the token"],
  ["ä read x", "the name has to be letters"],
  ["auth-token read x", "choose another name"],
  ["a reed x", "a token's permissions are read, write, admin"],
  ["a read, x", "a token's permissions are"],
  ["a read sha256:ab", "64 hexadecimal digits"],
  ["a read schlüssel", "the token must be visible ASCII"],
  ['a read "token"', "remove the quotes"],
  ["a read \u201ctoken\u201d", "remove the quotes"],
  ["a read token\u200b", "an invisible character"],
  [`a read ${"x".repeat(1025)}`, "at most 1024 characters"],
  ["a read x\nb read x", "line 2: the same token appears on an earlier line"],
])("an invalid line is reported by its line number: %s", (text, problem) => {
  const read = (): unknown => parseTokens(text, "tokens");
  expect(read).toThrow(problem);
  expect(read).toThrow(/^tokens, line \d: /);
});

it("a token file that exceeds the size limit is refused", async () => {
  const { bytesMax } = TOKEN_FILE_LIMITS;
  write(FILE.padEnd(bytesMax, " "));
  api = await ApiFixture.open({ authTokenFile: file });
  write(FILE.padEnd(bytesMax + 1, " "));
  await expect(ApiFixture.open({ authTokenFile: file })).rejects.toThrow(
    /^auth-token-file .*262144 bytes/,
  );
});

it("a token file with more than 1000 tokens is refused", () => {
  const line = (_: unknown, at: number): string => `a${at} read token-${at}`;
  const lines = Array.from({ length: TOKEN_FILE_LIMITS.tokensMax + 1 }, line);
  expect(parseTokens(lines.slice(1).join("\n"), "")).toHaveLength(TOKEN_FILE_LIMITS.tokensMax);
  expect(() => parseTokens(lines.join("\n"), "")).toThrow("more than 1000 tokens");
});

/** Tests the routes of the web console's data views: who may use them, what they refuse, and their limits. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { CommandClient } from "../../../../src/server/http/console/command-clients.ts";
import { DATA_LIMITS } from "../../../../src/server/http/console/data-messages.ts";
import { ApiFixture } from "../api/api-fixture.ts";

const PASSWORD = "a-password-that-is-long";

let api: ApiFixture;
let admin: string;
beforeEach(async () => {
  api = await ApiFixture.open({});
  admin = await logIn();
});
afterEach(() => api.close());

async function logIn(user?: string, rules = ""): Promise<string> {
  if (user !== undefined) await run(`ACL SETUSER ${user} on >${PASSWORD} ${rules}`);
  const headers =
    user === undefined ? {} : { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` };
  const response = await api.fetch("/console/login", { method: "POST", headers });
  return response.headers.get("set-cookie")!.split(";")[0];
}

function post(
  path: string,
  body: unknown,
  cookie = admin,
  origin = `http://127.0.0.1:${api.port}`,
): ReturnType<ApiFixture["ask"]> {
  const headers = { origin, cookie, "content-type": "application/json" };
  return api.ask(`/console/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
}

async function run(line: string): Promise<string> {
  return ((await post("command", { line }))[1] as { readonly reply: string }).reply;
}

const error = (pattern: RegExp): unknown => ({ error: expect.stringMatching(pattern) as unknown });
const times = (length: number, item: unknown): unknown[] => Array.from({ length }, () => item);
const SET = { key: "k", commands: [["SET", "k", "new"]] };

it("the data routes require a user's session and a request from the console's own page", async () => {
  expect(await post("edit", SET, "")).toEqual([403, error(/data needs a user/)]);
  expect(await post("edit", SET, admin, "http://127.0.0.1:1")).toEqual([
    403,
    error(/cross-origin/),
  ]);
  expect(await run("EXISTS k")).toBe("(integer) 0");
});

it.each([
  ["inspect", { commands: [["SET", "k", "v"]] }, /must begin with/],
  ["inspect", { commands: [["AUTH", "other", "password"]] }, /must begin with/],
  ["inspect", { commands: [[]] }, /must begin with/],
  ["inspect", { commands: [["TYPE", "€"]] }, /one character for each byte/],
  ["inspect", { commands: [], shard: "127.0.0.1:1" }, /^shard/],
  ["inspect", { commands: [], database: 16 }, /^database/],
  ["inspect", { commands: [], string_bytes: DATA_LIMITS.stringBytesMax + 1 }, /^string_bytes/],
  ["inspect", { commands: times(DATA_LIMITS.commandsMax + 1, ["DBSIZE"]) }, /^commands: Too big/],
  ["inspect", { commands: times(60_000, []) }, /more than 50000 lists/],
  ["inspect", { commands: [times(DATA_LIMITS.wordsMax + 1, "TYPE")] }, /Too big/],
  ["inspect", { commands: [], node: "127.0.0.1:1" }, /^there is no node/],
  [
    "edit",
    { ...SET, seen: times(DATA_LIMITS.seenMax + 1, { commands: [], digest: "" }) },
    /^seen: Too big/,
  ],
  ["edit", { ...SET, seen: [{ commands: [["DEL", "k"]], digest: "" }] }, /must begin with/],
  ["edit", { key: "k", commands: [["FLUSHALL", "k"]] }, /must begin with/],
  ["edit", { key: "k", commands: [["SET", "other", "v"]] }, /must name the key/],
  ["edit", { key: "k", commands: [["DEL", "k", "other"]] }, /must name the key/],
])("the route %s refuses invalid request number %#", async (path, body, pattern) => {
  expect(await post(path, body)).toEqual([400, error(pattern)]);
});

it("the inspect route truncates long strings, and divides the reply size limit among the commands of a request", async () => {
  await run("SETRANGE k 999999 x");
  const range = ["GETRANGE", "k", "0", "-1"];
  expect(await post("inspect", { commands: [range], string_bytes: 64 })).toMatchObject([
    200,
    { replies: [{ start: "\0".repeat(64), cut: 999_936 }] },
  ]);
  const [, many] = await post("inspect", {
    commands: times(32, range),
    string_bytes: DATA_LIMITS.stringBytesMax,
  });
  const { replies } = many as { readonly replies: readonly { readonly start: string }[] };
  expect(replies.reduce((sum, { start }) => sum + start.length, 0)).toBe(DATA_LIMITS.replyBytesMax);
});

it("the data routes are not affected by the database or transaction of the console's command prompt", async () => {
  await run("SELECT 2");
  await run("MULTI");
  expect((await post("edit", SET))[0]).toBe(200);
  const types = await Promise.all(
    [0, 2, 0].map((database) => post("inspect", { database, commands: [["TYPE", "k"]] })),
  );
  expect(types.map(([, body]) => body)).toMatchObject([
    { replies: ["string"] },
    { replies: ["none"] },
    { replies: ["string"] },
  ]);
});

it("an edit of another database changes nothing if the user may not select that database", async () => {
  const cookie = await logIn("zero", "~* +@all db=0");
  expect(await post("edit", { ...SET, database: 1 }, cookie)).toEqual([403, error(/^NOPERM/)]);
  expect(await run("EXISTS k")).toBe("(integer) 0");
});

it.each(["watch", "multi", "exec", "lrem"])(
  "an edit changes nothing if the user may not run %s, and the session's next request is still served",
  async (lacking) => {
    await run("RPUSH k old");
    const cookie = await logIn("partial", `~* +@all -${lacking}`);
    const commands = [
      ["LSET", "k", "0", "marker"],
      ["LREM", "k", "1", "marker"],
    ];
    const unchanged = { command: ["LINDEX", "k", "0"], reply: "old" };
    expect((await post("edit", { key: "k", commands, unchanged }, cookie))[1]).toEqual(
      error(/NOPERM/),
    );
    expect(await post("inspect", { commands: [unchanged.command] }, cookie)).toMatchObject([
      200,
      { replies: ["old"] },
    ]);
  },
);

it("a session's edits beyond the concurrency limit are refused with status 429 while its earlier edits are waiting", async () => {
  await run("CLIENT PAUSE 60000 WRITE");
  const edits = Array.from({ length: DATA_LIMITS.waitingRequestsMax + 1 }, () => post("edit", SET));
  expect(await Promise.race(edits)).toEqual([429, error(/requests in progress/)]);
  await run("CLIENT UNPAUSE");
  expect((await Promise.all(edits)).filter(([status]) => status === 200)).toHaveLength(
    DATA_LIMITS.waitingRequestsMax,
  );
});

it.each([
  [DATA_LIMITS.editAttemptsMax - 1, 200, '"new"'],
  [DATA_LIMITS.editAttemptsMax, 409, '"old"'],
])(
  "an edit that is interrupted %i times by a change of its key after WATCH gets status %i",
  async (changes, status, value) => {
    await run("HSET k field old");
    const ask = Reflect.get(CommandClient.prototype, "ask");
    let left = changes;
    const spy = vi.spyOn(CommandClient.prototype, "ask").mockImplementation(async function (
      this: CommandClient,
      words,
    ) {
      if (String(words[0]) === "MULTI" && left-- > 0) await run("HINCRBY k other 1");
      return await ask.call(this, words);
    });
    const commands = [["HSETEX", "k", "KEEPTTL", "FIELDS", "1", "field", "new"]];
    const unchanged = { command: ["HGET", "k", "field"], reply: "old" };
    const [got] = await post("edit", { key: "k", commands, unchanged }).finally(() =>
      spy.mockRestore(),
    );
    expect([got, await run("HGET k field")]).toEqual([status, value]);
  },
);

it.each(["+@all", "+@read +@write"])(
  "a user with %s can delete a key only if it is unchanged since it was displayed",
  async (rules) => {
    const cookie = await logIn("writer", `~* ${rules}`);
    const commands = [["LRANGE", "k", "0", "-1"]];
    const inspectedEdit = async (): Promise<unknown> => {
      const [, body] = await post("inspect", { commands }, cookie);
      const { digest } = body as { readonly digest: string };
      return { key: "k", commands: [["DEL", "k"]], seen: [{ commands, digest }] };
    };
    await run("RPUSH k old");
    const outdated = await inspectedEdit();
    await run("RPUSH k new");
    expect([(await post("edit", outdated, cookie))[0], await run("LLEN k")]).toEqual([
      409,
      "(integer) 2",
    ]);
    expect([(await post("edit", await inspectedEdit(), cookie))[0], await run("LLEN k")]).toEqual([
      200,
      "(integer) 0",
    ]);
  },
);

it("an edit is refused if the watch on its key was evicted or the key has changed, and a key that the user may not read is not watched", async () => {
  await run("SET k old");
  const watch = { key: "k", commands: [], watch: true };
  const outsider = await logIn("outsider", "~open +@all");
  expect((await post("inspect", watch, outsider))[1]).not.toHaveProperty("watch_id");
  const oldest = (await post("inspect", watch))[1] as { readonly watch_id: string };
  const large = { ...watch, key: "k".repeat(DATA_LIMITS.watchedBytesMax / 8) };
  for (let count = 0; count < 8; count++) await post("inspect", large);
  expect(await post("edit", { ...SET, watch_id: oldest.watch_id })).toEqual([
    409,
    error(/may have changed/),
  ]);
  const { watch_id } = (await post("inspect", watch))[1] as { readonly watch_id: string };
  expect((await post("edit", { ...SET, watch_id }))[0]).toBe(200);
  expect(await post("edit", { ...SET, watch_id })).toEqual([409, error(/has changed/)]);
});

import { describe, expect, it } from "vitest";
import { LEVEL_0_2, LEVEL_0_3, LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { payloadFooter } from "../../../src/engine/rdb/payload.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

const DOCUMENT = '{"a":[1,2,3],"n":2,"s":"xy","t":true,"o":{"a":[],"n":1.5,"s":null}}';
const NO_KEY = "-ERR could not perform this operation on a key that doesn't exist";

function withDocument(text = DOCUMENT): KeyspaceClient {
  const client = new KeyspaceClient();
  expect(client.send(["JSON.SET", "k", "$", text])).toBe("OK");
  return client;
}

/** A request, its expected reply and, for a write, the [old text, new text] replacements that it makes in the document. */
type Case = readonly [request: string, reply: Answer, ...changes: (readonly [string, string])[]];

const CASES: readonly Case[] = [
  ["GET k", DOCUMENT],
  ["GET k $", `[${DOCUMENT}]`],
  ["GET k NOESCAPE ..n", "2"],
  ["GET k $..n", "[2,1.5]"],
  ["GET k $.x", "[]"],
  ["GET k x", "-ERR Path '$.x' does not exist"],
  ["GET k n .s", '{"n":2,".s":"xy"}'],
  ["GET k n $.x", '{"n":[2],"$.x":[]}'],
  ["GET k n x", "-ERR Path '$.x' does not exist"],
  ["GET k INDENT _ NEWLINE / SPACE ~ $.o", '[/_{/__"a":~[],/__"n":~1.5,/__"s":~null/_}/]'],
  ["GET k INDENT", "-ERR syntax error"],
  ["GET k FORMAT EXPAND $", "-ERR the FORMAT option is not supported"],
  ["GET none $", null],
  ["MGET k none k $.n", ["[2]", null, "[2]"]],
  ["MGET k x", [null]],
  ["TYPE k", "object"],
  ["TYPE k $.*", ["array", "integer", "string", "boolean", "object"]],
  ["TYPE k $.o.*", ["array", "number", "null"]],
  ["TYPE k x", null],
  ["TYPE none $", null],
  ["RESP k o", ["{", "a", ["["], "n", "1.5", "s", null]],
  ["RESP k $['a','t']", [["[", 1, 2, 3], "true"]],
  ["OBJKEYS k $['o','n']", [["a", "n", "s"], null]],
  ["OBJKEYS k x", null],
  ["OBJLEN k", 5],
  ["OBJLEN k a", "-WRONGTYPE wrong type of path value - expected object but found array"],
  ["OBJLEN none", null],
  ["STRLEN k $..s", [2, null]],
  ["STRLEN k x", "-ERR Path '$.x' does not exist"],
  ["ARRLEN k $..a", [3, 0]],
  ["ARRLEN none $", NO_KEY],
  ["ARRINDEX k $..a 3", [2, -1]],
  ["ARRINDEX k a 3.0", -1],
  ["ARRINDEX k a 3 0 -1", -1],
  ["ARRINDEX k a 1 -2", -1],
  ["ARRINDEX k a 1 x", "-ERR value is not an integer or out of range"],
  ["DEBUG MEMORY k", DOCUMENT.length],
  ["DEBUG MEMORY k $..a", [7, 2]],
  ["DEBUG MEMORY none", 0],
  ["SET k $..n 7", "OK", ['"n":2', '"n":7'], ["1.5", "7"]],
  ["SET k o.x {} NX", "OK", ["null", 'null,"x":{}']],
  ["SET k $.a[?(@>1)] 0 XX", "OK", ["2,3", "0,0"]],
  ["SET k $.n 7 NX", null],
  ["SET k $ 7 NX", null],
  ["SET k $.x 7 XX", null],
  ["SET none $ 7 XX", null],
  ["SET k $.x.y 7", null],
  ["SET k $.a[3] 7", "-ERR array index out of range"],
  ["SET k $..x 7", "-ERR wrong static path"],
  ["SET none $.x 7", "-ERR new objects must be created at the root"],
  ["SET k $ 7 NX XX", "-ERR syntax error"],
  ["SET k $ [1,]", "-ERR trailing comma at line 1 column 4"],
  ['MSET k $..a {"x":1} k $.a.x 2', "OK", ["[1,2,3]", '{"x":2}'], ["[]", '{"x":1}']],
  ["MSET k $.n 7 none $.n 7", "-ERR new objects must be created at the root"],
  ["MSET k $.n 7 k", "-ERR wrong number of arguments for 'json.mset' command"],
  ['MERGE k $ {"n":null,"o":{"s":{"x":null,"y":1}}}', "OK", ['"n":2,', ""], ["null", '{"y":1}']],
  ["MERGE k $.a [null]", "OK", ["1,2,3", "null"]],
  ["MERGE k $.o.x 1", "OK", ["null", 'null,"x":1']],
  ["DEL k $.a[0,2,0]", 2, ["1,2,3", "2"]],
  ["FORGET k $.o..*", 3, ['"a":[],"n":1.5,"s":null', ""]],
  ["DEL k $.x", 0],
  ["DEL none", 0],
  ["CLEAR k $..*", 3, ["1,2,3", ""], ['"n":2', '"n":0'], ['"a":[],"n":1.5,"s":null', ""]],
  ["CLEAR k", 1, [DOCUMENT, "{}"]],
  ["CLEAR k $.o.a", 0],
  ["TOGGLE k $['t','n']", [0, null], ["true", "false"]],
  ["TOGGLE k t", "false", ["true", "false"]],
  ["TOGGLE k n", "-ERR Path '$.n' does not exist or not a bool"],
  ["NUMINCRBY k $..n 0.5", "[2.5,2.0]", ['"n":2', '"n":2.5'], ["1.5", "2.0"]],
  ["NUMINCRBY k $['n','s','n'] 1", "[3,null,4]", ['"n":2', '"n":4']],
  ["NUMINCRBY k n 9007199254740993", "9007199254740995", ['"n":2', '"n":9007199254740995']],
  ["NUMMULTBY k ..n 2", "3.0", ['"n":2', '"n":4'], ["1.5", "3.0"]],
  ["NUMMULTBY k $.a[*] 9223372036854775807", "-ERR numeric overflow"],
  ["NUMMULTBY k n 1e308", "-ERR result is not a number"],
  ["NUMINCRBY k n true", "-ERR bad input number"],
  ["NUMINCRBY k s 1", "-ERR Path '$.s' does not exist or not a number"],
  ['STRAPPEND k $..s "\\n"', [3, null], ["xy", "xy\\n"]],
  ['STRAPPEND k "z"', "-ERR Path '$' does not exist or not a string"],
  ["STRAPPEND k s 1", "-WRONGTYPE the value must be a JSON string"],
  ["ARRAPPEND k $..a 4 5", [5, 2], ["3]", "3,4,5]"], ["[]", "[4,5]"]],
  ["ARRAPPEND k n 4", "-ERR Path '$.n' does not exist or not an array"],
  ["ARRAPPEND none $ 4", NO_KEY],
  ["ARRINSERT k a -1 8 9", 5, ["3]", "8,9,3]"]],
  ["ARRINSERT k $..a 1 8", "-ERR index out of bounds"],
  ["ARRPOP k $..a", ["3", null], [",3", ""]],
  ["ARRPOP k a -9", "1", ["[1,", "["]],
  ["ARRPOP k o.a", null],
  ["ARRTRIM k $..a 1 99", [2, 0], ["[1,", "["]],
  ["ARRTRIM k a -3 -2", 2, [",3", ""]],
  ["ARRTRIM k a 2 1", 0, ["1,2,3", ""]],
  ["ARRTRIM k a 3 9", 0, ["1,2,3", ""]],
];

describe("the JSON commands", () => {
  const client = new KeyspaceClient();
  const events: string[] = [];
  client.evaluator.changes.changeListener = {
    listens: true,
    keyChanged: () => undefined,
    keyEvent: (_buffer, _start, _end, _kind, event) => events.push(event),
    allChanged: () => undefined,
    stateReplaced: () => undefined,
  };

  it.for(CASES)(
    "give the expected reply, document and keyspace event for JSON.%s",
    ([request, reply, ...changes]) => {
      client.ask(`JSON.SET k . ${DOCUMENT}`);
      events.length = 0;
      expect(client.ask(`JSON.${request}`)).toEqual(reply);
      const expected = changes.reduce((text, [old, now]) => text.replace(old, now), DOCUMENT);
      expect(client.ask("JSON.GET k")).toBe(expected);
      const event = `json.${request.split(" ")[0].toLowerCase().replace("forget", "del")}`;
      expect(events).toEqual(changes.length > 0 ? [event] : []);
      expect(client.ask("DBSIZE")).toBe(1);
    },
  );
});

describe("a JSONPath whose matches are nested inside each other", () => {
  const ARRAYS = '{"m":[[1,2],3,[[4],5]]}';
  const OBJECTS = '{"a":{"a":{"a":1,"b":true},"b":"x"}}';

  it.each<readonly [string, string, Answer, string]>([
    [
      ARRAYS,
      "ARRINSERT k $..* 0 0",
      [4, 3, null, 3, null, null, 2, null, null],
      '{"m":[0,[0,1,2],3,[0,[0,4],5]]}',
    ],
    [ARRAYS, "ARRINSERT k ..* 0 []", 2, '{"m":[[],[[],1,2],3,[[],[[],4],5]]}'],
    [ARRAYS, "ARRAPPEND k ..* []", 2, '{"m":[[1,2,[]],3,[[4,[]],5,[]],[]]}'],
    [
      ARRAYS,
      "ARRPOP k $..* 0",
      ["[1,2]", "1", null, "[4]", null, null, "4", null, null],
      '{"m":[3,[5]]}',
    ],
    [ARRAYS, "ARRTRIM k $..* 1 -1", [2, 1, null, 1, null, null, 0, null, null], '{"m":[3,[5]]}'],
    [ARRAYS, "DEL k $..[0]", 2, '{"m":[3,[5]]}'],
    [ARRAYS, "SET k $..[0] [7]", "OK", '{"m":[[7],3,[[7],5]]}'],
    [ARRAYS, "CLEAR k $..[0]", 2, '{"m":[[],3,[[],5]]}'],
    [ARRAYS, "NUMINCRBY k ..* 1", "5", '{"m":[[2,3],4,[[5],6]]}'],
    [
      OBJECTS,
      'MERGE k $..a {"c":0}',
      "OK",
      '{"a":{"a":{"a":{"c":0},"b":true,"c":0},"b":"x","c":0}}',
    ],
    [OBJECTS, "TOGGLE k ..*", "false", OBJECTS.replace("true", "false")],
    [OBJECTS, 'STRAPPEND k ..* "y"', 2, OBJECTS.replace("x", "xy")],
  ])("edits %s as expected with JSON.%s", (before, request, reply, after) => {
    const client = withDocument(before);
    expect(client.ask(`JSON.${request}`)).toEqual(reply);
    expect(client.ask("JSON.GET k")).toBe(after);
  });

  it("keeps the faulty result of release 0.2.0 until the cluster reaches the feature level that fixes it", () => {
    const client = withDocument('{"m":[[1],[2],[3]]}');
    client.evaluator.featureLevel = LEVEL_0_3 - 1;
    client.ask("JSON.ARRINSERT k $..* 0 0");
    expect(client.ask("JSON.GET k")).toBe('{"m":[0,[0,1],[0,2],[3]]}');
  });
});

describe.each([
  ["\ufeff1", "byte order mark"],
  [Buffer.from("\ufeff1", "utf16le"), "byte order mark"],
  ["[1,]", "trailing comma"],
  ['{"a":1,}', "trailing comma"],
])("a JSON text with a common mistake (%#)", (text, cause) => {
  it.each(["SET", "MSET", "MERGE", "ARRAPPEND", "ARRINSERT", "ARRINDEX", "STRAPPEND", "NUMINCRBY"])(
    "is refused by JSON.%s with an error that names the mistake",
    (name) => {
      const client = withDocument();
      const request = [
        `JSON.${name}`,
        "k",
        "$.a",
        ...(name === "ARRINSERT" ? ["0"] : []),
        Buffer.from(text),
      ];
      const inScript = ["EVAL", "return redis.pcall(unpack(ARGV)).err", "0", ...request];
      expect(client.send(request)).toContain(cause);
      expect(client.send(inScript)).toContain(cause);
    },
  );
});

it("JSON.NUMINCRBY and JSON.NUMMULTBY reply with arrays of numbers in RESP3, and JSON.TYPE with nested arrays", () => {
  const client = withDocument();
  client.protocol = 3;
  expect(client.ask("JSON.NUMINCRBY k $['n','s'] 1")).toEqual([3, null]);
  expect(client.ask("JSON.NUMMULTBY k o.n 3")).toEqual([",4.5"]);
  expect(client.ask("JSON.TYPE k $.n")).toEqual([["integer"]]);
  expect(client.ask("JSON.TYPE none")).toEqual([null]);
  expect(client.ask("JSON.GET k $.n")).toBe("[3]");
});

it.each(["JSON.DEL k", "JSON.DEL k $", "JSON.DEL k $.*"])("%s deletes the key", (request) => {
  const client = withDocument('{"a":1}');
  expect(client.ask(request)).toBe(1);
  expect(client.ask("EXISTS k")).toBe(0);
});

it("a JSON write keeps the key's expiry, even if it replaces the whole document", () => {
  const client = withDocument();
  client.ask("EXPIRE k 100");
  client.ask(`JSON.SET k $ ["${"x".repeat(100_000)}"]`);
  client.ask("JSON.ARRPOP k");
  expect([client.ask("TTL k"), client.ask("JSON.GET k")]).toEqual([100, "[]"]);
});

it("JSON commands refuse keys of other types, and GET refuses a JSON key", () => {
  const client = withDocument();
  client.ask("SET string 1");
  for (const request of ["GET k", "JSON.GET string", "JSON.MSET k $ 1 string $ 1"]) {
    expect(client.ask(request)).toMatch(/^-WRONGTYPE Operation/);
  }
  expect(client.ask("JSON.MGET k string n")).toEqual(["2", null]);
  expect(client.ask("SCAN 0 TYPE ReJSON-RL")).toEqual(["0", ["k"]]);
});

it("JSON commands run in scripts", () => {
  const script = `redis.call('JSON.ARRAPPEND', KEYS[1], 'a', 4)
    return {redis.call('JSON.GET', KEYS[1], 'a'), redis.pcall('JSON.GET', KEYS[1], 'x').err}`;
  expect(withDocument().send(["EVAL", script, "1", "k"])).toEqual([
    "[1,2,3,4]",
    "ERR Path '$.x' does not exist",
  ]);
});

describe("the limits on JSON documents", () => {
  const nested = (depth: number): string => "[".repeat(depth) + "]".repeat(depth);

  it("allow 128 levels of nesting, including the depth at which a value is inserted", () => {
    const client = withDocument("[]");
    expect(client.ask(`JSON.ARRAPPEND k . ${nested(128)}`)).toMatch(/at most 128 levels/);
    expect(client.ask(`JSON.ARRAPPEND k . ${nested(127)}`)).toBe(1);
    expect(client.ask("JSON.GET k $ $.x")).toBe(`{"$":[${nested(128)}],"$.x":[]}`);
  });

  it("refuse a write that makes a document larger than 64 MiB or adds a member name longer than 16,383 bytes", () => {
    const text = JSON.stringify({ a: [0] });
    const client = withDocument(text);
    expect(
      client.ask(`JSON.ARRAPPEND k $[${"'a',".repeat(63)}'a'] "${"x".repeat(2 ** 20)}"`),
    ).toMatch(/limit of 64 MiB/);
    expect(client.ask(`JSON.SET k $.${"x".repeat(16_384)} 1`)).toMatch(/limit of 16383 bytes/);
    expect(client.ask("JSON.GET k")).toBe(text);
  });

  it.each([
    `JSON.DEL k $${"..*".repeat(12)}`,
    `JSON.GET k $${"[0,0,0,0,0,0,0,0]".repeat(12)}`,
    `JSON.CLEAR k $${"..[?(@".repeat(12)}${")]".repeat(12)}`,
  ])("abort a request whose path needs an exponential amount of work: %s", (request) => {
    const client = withDocument(nested(100));
    const { settings } = client.evaluator;
    settings.current = { ...settings.current, workMsMax: 20 };
    expect(client.ask(request)).toMatch(/^-ERR the request exceeds the work limit/);
    expect(client.ask("JSON.GET k")).toBe(nested(100));
  });
});

describe("RESTORE", () => {
  /**
   * Builds a RESTORE payload: the module ID of ReJSON-RL with the format version, the JSON text, and the trailing bytes `rest` in
   * hex.
   */
  function payload(version: number, text: string, rest = "00"): Buffer {
    const value = Buffer.concat([
      Buffer.from(`078145e25238df912c0${version}05`, "hex"),
      Buffer.of(text.length),
      Buffer.from(text),
      Buffer.from(rest, "hex"),
    ]);
    return Buffer.concat([value, payloadFooter(value)]);
  }

  it.each([payload(3, "[1, 2.50]"), payload(2, "[1,2.5]", "020105016105016200")])(
    "reads RedisJSON's payload format, and DUMP then writes version 3 of that format (case %#)",
    (bytes) => {
      const client = new KeyspaceClient();
      expect(client.send(["RESTORE", "k", "0", bytes])).toBe("OK");
      expect(client.ask("DUMP k")).toBe(payload(3, "[1,2.5]").toString("latin1"));
    },
  );

  it.each([payload(3, "[1,"), payload(0, "1"), payload(3, "1", "0200")])(
    "keeps the old value if the payload is invalid (%#)",
    (bytes) => {
      const client = withDocument();
      expect(client.send(["RESTORE", "k", "0", bytes, "REPLACE"])).toBe("-ERR Bad data format");
      expect(client.ask("JSON.GET k")).toBe(DOCUMENT);
    },
  );

  it("refuses a JSON document until all members support the JSON type", () => {
    const client = new KeyspaceClient();
    client.evaluator.featureLevel = LEVEL_0_2 - 1;
    expect(client.send(["RESTORE", "k", "0", payload(3, "1")])).toBe("-ERR Bad data format");
  });
});

describe("a path that lets a command work on only a part of the JSON document", () => {
  const text = String.raw`{"a\"":"],\\","ab":{},"a":{"e":[],"l":[[1,"}"],{"n":1,"x,":[2]},3],"n":4},"n":3}`;
  const paths = String.raw`$.a $.ab $['a"'] a.n $.a.e[0] $.ab.x $.a.l[0][1] $.a.l[1].n $.a.l[1]['x,'] $.a.l[2] $.a.l[3]
    $.a.l[-1] $.a.l.n $.a[0] $.n.x $.a.x.y $.a..n $.a.* $.a.l[0:2] $.a.n[?(@>1)] $.a.l[?(@==$.n)] $.a.l[1].*`;
  const requests = [
    "GET",
    "TYPE",
    "DEL",
    "CLEAR",
    "ARRPOP",
    "SET [0]",
    "NUMINCRBY 9",
    'MERGE {"n":null}',
  ];

  const client = new KeyspaceClient();

  it.each(paths.split(/\s+/))(
    "gives the same reply and document as at the older feature level, which processes the whole document: %s",
    (path) => {
      for (const [name, ...rest] of requests.map((request) => request.split(" "))) {
        const [inPart, inWhole] = [LEVEL_0_4, LEVEL_0_3].map((level) => {
          client.evaluator.featureLevel = level;
          expect(client.send(["JSON.SET", "k", "$", text])).toBe("OK");
          return [client.send([`JSON.${name}`, "k", path, ...rest]), client.ask("JSON.GET k")];
        });
        expect(inPart, name).toEqual(inWhole);
      }
    },
  );
});

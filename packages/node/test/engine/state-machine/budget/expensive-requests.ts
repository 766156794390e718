/** Large keys of every type, and requests for any command that are generated from its argument metadata. */
import type { CommandArgument, RunnableCommand } from "../../../../src/engine/commands/command.ts";

const MANY = 60_000;
const LONG = "string.rep('m', 2e6)";
const each = (count: number, words: string): string => `for i = 1, ${count} do call(${words}) end `;
const group = (suffix: string, count: number): string =>
  `call('XGROUP', 'CREATE', key, 'g' .. ${suffix}, 0) call('XREADGROUP', 'GROUP', 'g' .. ${suffix}, 'c' .. ${suffix}, 'COUNT', ${count}, 'STREAMS', key, '>') `;
const GROUP = group("''", 20_000) + group("('n'):rep(1e5)", 3000);

/**
 * The shapes of the test data: many short elements; a few long elements among short ones, which sampling misses; and elements with
 * a long common prefix.
 */
function collections(add: (element: string) => string): string[] {
  return [
    each(MANY, add("i")),
    each(5000, add("i")) + each(3, add(`${LONG} .. i`)),
    each(4000, add("string.rep('m', 900) .. i")),
  ];
}

/** Scripts that fill `key`, by the group or the name prefix of the commands that use it. */
export const FILLERS: Readonly<Record<string, readonly string[]>> = {
  string: [
    "call('SET', key, string.rep('7', 16e6))",
    "call('SET', key, string.rep('ab', 1500))",
    "call('SET', key, 1)",
  ],
  bitmap: ["call('SETBIT', key, 2e8, 1)", "call('SETBIT', key, 1, 1)"],
  hyperloglog: [each(20_000, "'PFADD', key, i"), each(1000, "'PFADD', key, i")],
  list: [
    ...collections((element) => `'RPUSH', key, ${element}`),
    each(5 * MANY, "'RPUSH', key, i % 2"),
  ],
  set: collections((element) => `'SADD', key, ${element}`),
  hash: [
    ...collections((element) => `'HSET', key, i, ${element}`),
    each(20_000, "'HSETEX', key, 'EX', 1e5 + i, 'FIELDS', 1, i, i"),
  ],
  "sorted-set": collections((element) => `'ZADD', key, i / 7, ${element}`),
  geo: [each(MANY, "'GEOADD', key, i % 200 / 100, i / 3e4, i")],
  stream: [
    each(MANY, "'XADD', key, i, 'f', i") + GROUP,
    `local t = {} for i = 1, 4000 do t[i] = i end ${each(40, "'XADD', key, i, unpack(t)")} ${GROUP}`,
    `call('XADD', key, 1, 'f', 1) ${GROUP} ${each(3000, "'XGROUP', 'CREATE', key, i, 0")} ${each(3000, "'XGROUP', 'CREATECONSUMER', key, 'g', i")}`,
  ],
  "vector-set": [
    each(20_000, `'VADD', key, 'FP32', string.rep('AAA' .. i % 9, 64), i, 'SETATTR', '{"a":1}'`),
  ],
  json: [
    ...["{}", "1", "true", "0.12345678901234567", `{"a":[1],"b":"x"}`].map(
      (element) => `call('JSON.SET', key, '$', '[' .. string.rep('${element},', 2e4) .. '1]')`,
    ),
    `local t = {} for i = 1, 2e4 do t[i] = '"' .. i .. '":1' end call('JSON.SET', key, '$', '{' .. table.concat(t, ',') .. '}')`,
    `call('JSON.SET', key, '$', '["' .. ${LONG} .. '"]')`,
    `call('JSON.SET', key, '$', cjson.encode(string.rep('\\n', 1e5)))`,
  ],
  bf: [
    "call('BF.RESERVE', key, 1e-200, 1e4)",
    `call('BF.RESERVE', key, 0.1, 2, 'EXPANSION', 1) ${each(600, "'BF.ADD', key, i")}`,
  ],
  cf: [
    `call('CF.RESERVE', key, 512, 'BUCKETSIZE', 255, 'MAXITERATIONS', 2000, 'EXPANSION', 0) ${each(510, "'CF.ADD', key, i")}`,
    `call('CF.RESERVE', key, 1024) ${each(20_000, "'CF.ADD', key, i")}`,
  ],
  cms: ["call('CMS.INITBYDIM', key, 20, 2e4)"],
  topk: [
    `call('TOPK.RESERVE', key, 5000, 1000, 4, 0.9) ${each(5000, "'TOPK.ADD', key, i")}`,
    "call('TOPK.RESERVE', key, 1, 1, 500, 1) call('TOPK.INCRBY', key, 'a', 1000)",
  ],
  tdigest: [
    `call('TDIGEST.CREATE', key, 'COMPRESSION', 1e4) ${each(MANY - 20, "'TDIGEST.ADD', key, i * 7919 % 10007")}`,
    `call('TDIGEST.CREATE', key, 'COMPRESSION', 2) ${each(100, "'TDIGEST.ADD', key, i")}`,
  ],
};

export const keysOf = (family: string): string[] =>
  FILLERS[family].map((_, at) => `${family}:${at}`);

/** Appended to the names of keys, groups and consumers. A command may copy or compare a name for each of its elements. */
export const LONG_NAME: string = "n".repeat(100_000);

const INTEGERS = ["0", "0", "1", "1", "-1", "-1", "10", "3000", "50000", "-50000", "20000000"];
const DOUBLES = ["0", "0.001", "0.5", "1", "1", "50000"];
const VECTOR = "AAA1".repeat(64);

/** Argument values that cannot be derived from the argument's type, keyed by `command argument` or by the argument's name alone. */
const VALUES: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^x.* group(name)?$/, ["g"]],
  [/ consumer(name)?$/, ["c"]],
  [/^x.* (start|end)$/, ["-", "+"]],
  [/^xreadgroup id$/, [">", "0"]],
  [/^x.* (last-id|threshold|min-idle-time)$/, ["0", "70000"]],
  [/^(z.*lex.* (min|max)|vrange (start|end))$/, ["-", "+"]],
  [/^z.* (min|max|start|stop)$/, ["0", "-1", "50000"]],
  [/ (longitude|latitude)$/, ["1"]],
  [/-digest$/, ["0123456789abcdef"]],
  [/ encoding$/, ["i64", "u8"]],
  [/^bitop operation$/, ["AND", "XOR", "NOT", "DIFF", "ONE"]],
  [/^pfdebug subcommand$/, ["GETREG", "DECODE"]],
  [/^sort.* pattern$/, ["#", "nosort", "string:*", "hash:1->*"]],
  [/ pattern$/, ["*", `*${"m".repeat(200)}x`]],
  [/ vector(_or_element)?$/, [VECTOR]],
  [/^json.* path$/, ["$", ".", "$[0]", "$.*", "$..*", "$..[?(@.a[0] == 1)]", "$[?(@ =~ 'm+x')]"]],
  [/ json_value$/, ["1", '"x"', '{"a":{"b":null}}']],
  [/ (json|attributes?)$/, ["{}"]],
  [/ expression$/, [".a", `.a${" + .a ** 1.5".repeat(20)}`]],
];

export class RequestMaker {
  readonly #random: () => number;
  readonly #given: Readonly<Record<string, readonly string[]>>;
  #command = "";
  #keys: readonly string[] = [];
  #repeats = 1;
  #optionChance = 0;
  #order: "equal" | "random" | "ascending" = "equal";
  #elementCount = 0;
  #suffix = "";

  /** `given` holds values that come from the node, such as payloads, keyed by `command argument` or by argument name. */
  constructor(random: () => number, given: Readonly<Record<string, readonly string[]>>) {
    this.#random = random;
    this.#given = given;
  }

  make(command: RunnableCommand, hasLongNames: boolean): string[] {
    const families = [command.name.split(".")[0], command.group].filter((name) => name in FILLERS);
    const keys = keysOf(families.at(-1) ?? this.#pick(Object.keys(FILLERS)));
    this.#command = command.name;
    this.#keys = this.#pick([keys, [this.#pick(keys)], [this.#pick(keys), "new"]]);
    const repeatsKeys = command.arguments.some(hasRepeatedKey);
    this.#repeats = this.#pick(hasLongNames ? [repeatsKeys ? 20 : 3000] : [1, 2, 20, 3000]);
    this.#optionChance = this.#pick([0, 0.3, 0.8]);
    this.#order = this.#pick(["equal", "random", "ascending"]);
    this.#elementCount = 0;
    this.#suffix = hasLongNames ? LONG_NAME : "";
    return [
      ...command.name.split("|"),
      ...command.arguments.flatMap((argument) => this.#words(argument)),
    ];
  }

  #words(argument: CommandArgument): string[] {
    const { flags = [], token } = argument;
    if (flags.includes("optional") && this.#random() >= this.#optionChance) return [];
    const length = flags.includes("multiple") ? this.#repeats : 1;
    return Array.from({ length }, (_, at) => {
      const hasToken = token !== undefined && (at === 0 || flags.includes("multiple_token"));
      return [...(hasToken ? [token] : []), ...this.#value(argument)];
    }).flat();
  }

  #value({ name, type, arguments: parts = [] }: CommandArgument): string[] {
    if (type === "pure-token") return [];
    if (type === "oneof") return this.#words(this.#pick(parts));
    if (type === "block") return parts.flatMap((part) => this.#words(part));
    if (type === "key") return [this.#pick(this.#keys) + this.#suffix];
    if (/^num(keys|fields|ids)$/.test(name)) return [String(this.#repeats)];
    const label = `${this.#command} ${name}`;
    const known =
      this.#given[label] ??
      this.#given[name] ??
      VALUES.find(([pattern]) => pattern.test(label))?.[1];
    if (known !== undefined)
      return [this.#pick(known) + (/^(group|consumer)(name)?$/.test(name) ? this.#suffix : "")];
    if (type === "unix-time") return [name.endsWith("-seconds") ? "1900000000" : "1900000000000"];
    // One invalid number among thousands would make nearly every long request fail early.
    if (type === "integer") return [this.#pick(this.#repeats > 20 ? ["1", "3000"] : INTEGERS)];
    if (type === "double") return [this.#pick(this.#repeats > 20 ? ["0.5", "1"] : DOUBLES)];
    if (this.#order === "ascending") return [String(++this.#elementCount)];
    return [this.#order === "random" ? String(1 + Math.floor(this.#random() * 20_000)) : "1"];
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)];
  }
}

function hasRepeatedKey({ type, flags = [], arguments: parts = [] }: CommandArgument): boolean {
  if (!flags.includes("multiple")) return parts.some(hasRepeatedKey);
  return type === "key" || parts.some((part) => part.type === "key");
}

const many = (count: number, make: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => make(at))
    .join(" ")
    .split(" ");
const SCHEMA = [
  "SCHEMA",
  ...many(250, (at) => `f${at} TEXT`),
  ..."g TAG n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2".split(" "),
];

/** Makes the documents and indexes of `SEARCH_REQUESTS`. */
export const SEARCH_SETUP: readonly string[][] = [
  ["EVAL", each(20_000, "'HSET', 'doc:' .. i, 'g', i"), "0"],
  ["FT.DROPINDEX", "new"],
  ["FT.DROPINDEX", "i"],
  ["FT.CREATE", "i", "PREFIX", "64", "doc:", ...many(63, (at) => "m".repeat(at) + "x"), ...SCHEMA],
  ["FT.ALIASADD", "alias", "i"],
];

/** The arguments of the FT commands depend on each other too much to be generated. */
export const SEARCH_REQUESTS: Readonly<Record<string, readonly string[][]>> = {
  "ft.create": [
    ["new", ...SCHEMA],
    ["new", "STOPWORDS", "15000", ...many(15_000, () => "\u00c3\u0089"), ...SCHEMA],
    ["new", "ON", "JSON", "SCHEMA", `$${".a".repeat(30_000)}`, "TAG"],
    ["new", ...many(100_000, () => "NOHL"), ...SCHEMA],
  ],
  "ft.alter": [
    ["i", "SCHEMA", "ADD", "added", "GEO"],
    ["i", "SCHEMA", "ADD", "added", "TAG", ...many(12_000, () => "UNF")],
    ["i", "SCHEMA", "ADD", "added", "TAG", ...many(100_000, () => "UNF")],
  ],
  "ft.aliasadd": [
    ["other", "i"],
    ["x".repeat(1_000_000), "i"],
  ],
  "ft.aliasupdate": [
    ["alias", "i"],
    ["x".repeat(1_000_000), "i"],
  ],
  "ft.aliasdel": [["alias"], ["x".repeat(1_000_000)]],
  "ft.dropindex": [["i"], ["i", "DD"]],
  "ft.info": [["i"]],
  "ft._list": [[]],
  "ft.aggregate": [
    ["i", "*"],
    ["i", "*", "LOAD", "1000", ...many(1000, String)],
    ["i", "*", ...many(1000, () => "FILTER 1")],
    ["i", "*", "GROUPBY", "0", ...many(1000, (at) => `REDUCE STDDEV 1 @g AS r${at}`)],
    ...["1+", "@g+", "abs(1)+", "'1'+"].map((term) => [
      "i",
      "x",
      "FILTER",
      `${term.repeat(35_000)}1`,
    ]),
    ["i", "a ".repeat(200_000)],
  ],
  "ft.hybrid": [
    "i SEARCH x VSIM @v 1234 KNN 2 K 20000 COMBINE RRF 2 WINDOW 20000 LIMIT 0 20000".split(" "),
    ["i", "SEARCH", "a ".repeat(200_000), "VSIM", "@v", "1234"],
    ["i", "SEARCH", "x", "VSIM", "@v", "1234", "FILTER", "@n>1 ".repeat(60_000)],
  ],
  "ft.search": [
    ["i", "*"],
    ["i", "*", "RETURN", "1000", ...many(1000, String)],
    ...[
      "x ".repeat(250),
      "a ".repeat(200_000),
      "\u00c3\u0089\\.".repeat(100_000),
      `@g:{${"x|".repeat(60_000)}x}`,
      `@g:{${"x ".repeat(200_000)}}`,
      `@f1:"${"x ".repeat(60_000)}"`,
      "@n>1 ".repeat(60_000),
    ].map((query) => ["i", query, "NOCONTENT"]),
    ["i", "*", "NOCONTENT", "PARAMS", "100000", ...many(100_000, String)],
  ],
};

const keep = (value: string, before = ""): string =>
  `${before} local t = {} for i = 1, 1e9 do t[i] = ${value} end`;
const repeat = (body: string, before = ""): string => `${before} for i = 1, 1e9 do ${body} end`;

/** Each of these scripts runs until its budget stops it. */
export const ENDLESS_SCRIPTS: readonly string[] = [
  ...[
    "i + 0.5",
    "{}",
    "{ i }",
    "{ a = i }",
    "function() return i end",
    "tostring(i + 0.5)",
    "'k' .. i",
  ].map((value) => keep(value)),
  ...[
    "('a'):gmatch('a')",
    "coroutine.wrap(function() end)",
    "redis.sha1hex(i)",
    "cjson.new()",
    "bit.tohex(i)",
  ].map((value) => keep(value)),
  keep("loadstring('return 1')"),
  keep("loadstring(s)", "local s = ('a=function()end '):rep(1000)"),
  keep("loadstring(s)", "local s = ('a=b+c '):rep(5000)"),
  keep("select(2, pcall(error, 'e', 2))"),
  keep("select(2, pcall(function() return t + 1 end))"),
  keep("s .. i; t[i]:byte(1)", "local s = ('x'):rep(2e5)"),
  keep("s:match('(x+)')", "local s = ('x'):rep(20) .. 'y'"),
  keep("s:gsub('x', 'y')", "local s = ('x'):rep(5000)"),
  keep("s:upper()", "local s = ('x\\200'):rep(5000)"),
  keep("s:reverse()", "local s = ('x'):rep(5000)"),
  keep("('%q'):format(s)", "local s = ('\\n'):rep(5000)"),
  ...[
    "string.char(unpack(u))",
    "table.concat(u)",
    "cjson.encode(u)",
    "cmsgpack.pack(u)",
    "struct.pack(('b'):rep(5000), unpack(u))",
  ].map((value) => keep(value, "local u = {} for i = 1, 5000 do u[i] = 1 end")),
  keep("cjson.decode(s)", "local s = cjson.encode(('\\n'):rep(5000))"),
  keep("redis.call('SET', 'new', 1)"),
  keep("redis.call('XRANGE', 'stream:0', '-', '+', 'COUNT', 1000)"),
  ...[
    "",
    "pcall(error)",
    "math.sin(i)",
    "math.floor(i)",
    "tonumber('1.5')",
    "local x = i ^ 0.3",
    "string.format('%5.2f', i)",
  ].map((body) => repeat(body)),
  repeat("f()", "local function f() end"),
  repeat("f()", "local f = coroutine.wrap(function() while true do coroutine.yield() end end)"),
  repeat("table.sort(u)", "local u = {} for i = 1, 5000 do u[i] = 'k' .. i end"),
  ...[
    "'GET', 'none'",
    "'INCR', 'new'",
    "'ZADD', 'new', i, i",
    "'INFO'",
    "'TIME'",
    "'nosuch'",
    "'SCAN', 0",
    "'SWAPDB', 2, 3",
  ].map((words) => repeat(`redis.pcall(${words})`)),
  repeat("redis.call('RPOPLPUSH', 'new', 'new')", `redis.call('RPUSH', 'new', ${LONG})`),
];

/** Generates terminating Lua programs with values of all types, and nearly valid source texts. */
import type { Prng } from "./prng.ts";

const NUMBERS =
  "0 1 2 3 5 7 -1 -2 10 0.5 -2.5 1.5 100 255 1e3 -0 (0/0) (1/0) (-1/0) 0x10 3.0".split(" ");
const STRINGS = [
  "''",
  "'a'",
  "'hello'",
  "'10'",
  "' 7 '",
  "'0x1f'",
  "'a.b,c'",
  "'%d+'",
  "'l+'",
  "'(%w)(%w*)'",
  "'[a-l]'",
  "'%s'",
  "'%5.1f|%d'",
  "'x\\0y'",
  "'\\200\\255'",
  "'%1%0'",
  "'.-'",
  "'$'",
  "'^h'",
  "'%b()'",
  "'[1,2,{\"a\":null}]'",
  "'>i2bs'",
  "'\\147\\1\\161x\\192'",
];
const FUNCTIONS =
  `string.len string.sub string.byte string.char string.rep string.reverse string.lower string.upper string.find
string.match string.gsub string.format string.gmatch table.concat table.insert table.remove table.sort table.getn table.maxn
table.foreach table.foreachi math.floor math.ceil math.abs math.max math.min math.fmod math.modf math.frexp math.ldexp math.sqrt math.pow
tostring tonumber type select unpack next pairs ipairs rawget rawset rawequal setmetatable getmetatable assert error pcall xpcall
loadstring bit.tobit bit.band bit.bor bit.bxor bit.lshift bit.rshift bit.arshift bit.rol bit.tohex bit.bswap bit.bnot struct.pack
struct.unpack struct.size cjson.encode cjson.decode cmsgpack.pack cmsgpack.unpack cmsgpack.unpack_one cmsgpack.unpack_limit
coroutine.create coroutine.resume coroutine.status coroutine.wrap`.split(/\s+/);
const BINARY = "+ - * / % ^ .. == ~= < <= > >= and or".split(" ");
const VARIABLES = ["a", "b", "c", "d"];
const FIELDS = ["x", "y", "name", "len"];
const METHODS = ["len", "sub", "rep", "find", "upper", "byte", "x"];
const EVENTS =
  "__index __newindex __call __add __sub __concat __eq __lt __le __len __unm __tostring __metatable".split(
    " ",
  );
const PATTERN_PARTS =
  "a l . %w %d %s %a+ %w* .- .* l? [a-l] [^l]+ [%w_] ( ) () ^ $ %1 %2 %b() %f[%w] %% - * + [ ] %".split(
    " ",
  );
const TOKENS =
  `and break do else elseif end false for function if in local nil not or repeat return then true until while
+ - * / % ^ # == ~= <= >= < > = ( ) { } [ ] ; : , . .. ... a b f 1 0x 3.5 'x' "y [[z]] [=[ ]=] ~ ! @ \\ -- 1..2 'a\\300'`.split(
    /\s+/,
  );

export class ScriptGenerator {
  readonly #prng: Prng;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Each statement runs in its own pcall, so that an error does not skip the rest. */
  program(): string {
    const declared = VARIABLES.map((name) => `local ${name} = ${this.#expression(2)}`);
    const caught = declared.map((line) => {
      const [, name] = line.split(" ");
      return `local ${name} do local ok, v = pcall(function() return ${line.slice(line.indexOf("=") + 1)} end) ${name} = v end`;
    });
    const statements = Array.from(
      { length: 1 + this.#prng.below(5) },
      () => `r[#r + 1] = {pcall(function() ${this.#statement(2)} end)}`,
    );
    return ["local r = {}", ...caught, ...statements, "return r, a, b, c, d"].join("\n");
  }

  /** Returns random Lua tokens, or a program with a few tokens changed. */
  almostProgram(): string {
    const words = this.#prng.oneIn(3) ? [] : this.program().split(/(\s+|\b)/);
    const changes = words.length === 0 ? 2 + this.#prng.below(8) : 1 + this.#prng.below(3);
    for (let left = changes; left > 0; left--) {
      const at = this.#prng.below(words.length + 1);
      words.splice(at, this.#prng.below(3), ` ${this.#prng.pick(TOKENS)} `);
    }
    return words.join("");
  }

  #expression(depth: number): string {
    const { pick, below } = this.#bound();
    if (depth === 0) return this.#atom();
    switch (below(12)) {
      case 0:
      case 1:
        return `(${this.#expression(depth - 1)} ${pick(BINARY)} ${this.#expression(depth - 1)})`;
      case 2:
        return `(${pick(["not ", "-", "#"])}${this.#expression(depth - 1)})`;
      case 3:
      case 4:
      case 5:
      case 6:
        return `${pick(FUNCTIONS)}(${this.#list(below(4), depth - 1)})`;
      case 7:
        return this.#table(depth - 1);
      case 8:
        return `(${this.#expression(depth - 1)})[${this.#expression(depth - 1)}]`;
      case 9:
        return `(${this.#expression(depth - 1)}).${pick(FIELDS)}`;
      case 10:
        return `(${this.#expression(depth - 1)}):${pick(METHODS)}(${this.#list(below(3), depth - 1)})`;
      default:
        return `function(${pick(["", "x", "x, y", "..."])}) ${this.#statement(depth - 1)} end`;
    }
  }

  #bound(): { pick: <Item>(items: readonly Item[]) => Item; below: (bound: number) => number } {
    return {
      pick: (items) => this.#prng.pick(items),
      below: (bound) => this.#prng.below(bound),
    };
  }

  #atom(): string {
    switch (this.#prng.below(6)) {
      case 0:
      case 1:
        return this.#prng.pick(NUMBERS);
      case 2:
      case 3:
        return this.#prng.pick(STRINGS);
      case 4:
        return this.#prng.pick(VARIABLES);
      default:
        return this.#prng.pick(["nil", "true", "false", "{}", "{1, 2, 3}", "{x = 1, y = 'z'}"]);
    }
  }

  #list(count: number, depth: number): string {
    return Array.from({ length: count }, () => this.#expression(depth)).join(", ");
  }

  #pattern(): string {
    const parts = Array.from({ length: 1 + this.#prng.below(5) }, () =>
      this.#prng.pick(PATTERN_PARTS),
    );
    return `'${parts.join("")}'`;
  }

  /** Keys are never tables or functions, because their iteration order depends on addresses. */
  #table(depth: number): string {
    const items = Array.from({ length: this.#prng.below(6) }, () => {
      const value = this.#expression(depth);
      if (this.#prng.oneIn(2)) return value;
      return this.#prng.oneIn(2)
        ? `${this.#prng.pick(FIELDS)} = ${value}`
        : `[${this.#prng.pick([...NUMBERS.slice(0, 15), ...STRINGS.slice(0, 6), "true"])}] = ${value}`;
    });
    return `{${items.join(", ")}}`;
  }

  #statement(depth: number): string {
    const { pick, below } = this.#bound();
    const inner = (): string => this.#statement(depth - 1);
    if (depth <= 0) return `return ${this.#list(1 + below(2), 1)}`;
    const name = pick(VARIABLES);
    switch (below(13)) {
      case 8:
        return `local m = {${pick(EVENTS)} = ${this.#expression(1)}, ${pick(EVENTS)} = function(...) ${inner()} end} ${name} = setmetatable({${this.#list(below(3), 1)}}, m) return ${this.#expression(depth)}`;
      case 9:
        return `local co = coroutine.wrap(function(...) local x = coroutine.yield(${this.#expression(1)}) ${inner()} end) return co(1), co(${this.#expression(1)}), co()`;
      case 10:
        return `local s = '' for ${pick(["x", "x, y"])} in string.gmatch(${pick(STRINGS)}, ${this.#pattern()}) do s = s .. x .. '|' end return s, string.find(${pick(STRINGS)}, ${this.#pattern()}, ${pick(NUMBERS)}), string.gsub(${pick(STRINGS)}, ${this.#pattern()}, ${pick(STRINGS)})`;
      case 11:
        return `local x = ${this.#expression(1)} local f = function() x = ${this.#expression(1)} return x end return x, f(), x, {x, f(), x}, x == f()`;
      case 0:
        return `${name} = ${this.#expression(depth)} ${inner()}`;
      case 1:
        return `${name}.${pick(FIELDS)} = ${this.#expression(depth)} return ${name}`;
      case 2:
        return `if ${this.#expression(depth)} then ${inner()} else ${inner()} end`;
      case 3:
        return `local s = {} for i = ${below(4)}, ${below(8)}, ${pick(["1", "2", "-1", "0.5"])} do s[#s + 1] = ${this.#expression(1)} end return s`;
      case 4:
        return `local s = {} for k, v in pairs(${this.#expression(1)}) do s[#s + 1] = k s[#s + 1] = v end return s`;
      case 5:
        return `local n = 0 repeat n = n + 1 local m = ${this.#expression(1)} until n > ${below(5)} or m return n`;
      case 6:
        return `local x, y = ${this.#list(1 + below(3), depth - 1)} ${name}, x = x, y return x, ${name}`;
      case 7:
        return `local function f(...) ${inner()} end return f(${this.#list(below(3), 1)})`;
      default:
        return `return ${this.#list(1 + below(3), depth)}`;
    }
  }
}

/**
 * A script is aborted when its charged costs exceed a limit. All nodes must agree on that, so every release must charge the same
 * amounts.
 */
import { expect, test } from "vitest";
import { chunkFunction, compile } from "../../../src/engine/lua/index.ts";
import { meter } from "../../../src/engine/lua/values/meter.ts";
import { LoadMeter } from "../../../src/engine/state-machine/scripts/script-budget.ts";
import { runtime } from "./running.ts";

const RECORDS = `local t = {} for i = 1, 300 do
  t[i] = {id = i * 1e8, name = 'a/"\\1' .. ('x'):rep(i), score = i / 7, [i] = {true, -i}} end`;
const META = `local m = {__lt = rawequal, __le = rawequal, __eq = rawequal, __add = type, __concat = type}
  m.__index = function(t, key) return key end local a, b = setmetatable({}, m), setmetatable({}, m)`;

/** Each case has a name, a script, and the expected charges in steps, nanoseconds of work and bytes. */
const CHARGES: readonly (readonly [string, string, readonly number[]])[] = [
  ["cjson", `${RECORDS} cjson.decode(cjson.encode(t))`, [85_319, 3_788_250, 985_867]],
  ["cmsgpack", `${RECORDS} cmsgpack.unpack(cmsgpack.pack(t))`, [26_715, 1_886_250, 957_690]],
  [
    "sort",
    `${RECORDS} table.sort(t, function(a, b) return a.name > b.name end)`,
    [28_256, 1_294_980, 292_513],
  ],
  [
    "format",
    "for i = 1, 99 do ('%5d %s %.2f %g %x %%'):format(-i, i / 3, i / 8, i * 1e9, i) end",
    [4098, 621_900, 39_458],
  ],
  [
    "patterns",
    "for w in ('ab 12, '):rep(50):gmatch('[%w,]+') do w:gsub('(%d)', '%1.'):upper():find('%.$') end",
    [7948, 386_010, 26_266],
  ],
  [
    "patterns that begin with each kind of item",
    "for _, p in ipairs{'b', 'b+1', 'b*1', 'b-1', 'b?1', '%d', '%A+', '%d*', '.1', '$', '^a', '%.', ''} do ('ab1 bb.'):gsub(p, '') end",
    [503, 19_890, 2471],
  ],
  [
    "tables",
    "local t = {} for i = 1, 500 do t[i * 7 % 400] = i t['k' .. i % 90] = i t[i - 50] = nil end for k in pairs(t) do end unpack(t, 1, 40)",
    [16_096, 964_860, 274_489],
  ],
  [
    "closures",
    "local a, b = 1, 2 for i = 1, 200 do local function f(...) a = b + i return select('#', {...}, ...) end f(a, b) end",
    [7008, 384_600, 94_592],
  ],
  [
    "metamethods",
    `${META} for i = '1', 50 do local t = {a < b, a >= b, a == b, a + 1, a .. i, a.x, a[1], a[i], -'2' ^ 2} end`,
    [5117, 186_990, 18_280],
  ],
];

test.each(CHARGES)(
  "the costs charged for a script that uses %s equal the recorded values",
  (_name, script, expected) => {
    const budget = new LoadMeter(true);
    let stepsLeft = 0;
    const stopped = budget.stopped.bind(budget);
    budget.stopped = () => {
      ({ stepsLeft } = meter);
      stopped();
    };
    runtime.call(chunkFunction(compile(script, "@user_script")), () => {
      budget.start();
      return [];
    });
    expect([runtime.limits.stepsMax - stepsLeft, budget.workNs, budget.bytes]).toEqual(expected);
  },
);

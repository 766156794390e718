/** Lua programs whose results the storing script keeps. */
import { readRecording } from "../../../../packages/node/test/engine/lua/shown-scripts.ts";
import type { Prng } from "../../../compat/prng.ts";
import { SAMPLE_KEYS, HASH_TAG } from "./sample-keys.ts";
import { RESULTS_KEY } from "./storing-script.ts";

/** Returns the names of all library functions. */
export const LIST_FUNCTIONS = `
local names = {}
for name, value in pairs(_G) do
  if type(value) == 'function' then names[#names + 1] = name end
  if type(value) == 'table' and value ~= _G then
    for field, inner in pairs(value) do
      if type(inner) == 'function' then names[#names + 1] = name .. '.' .. field end
    end
  end
end
return names`;

/** Returns the content of every key, which shows the effects of commands whose replies are equal. */
export const DESCRIBE_KEYS = `-- the keys after the preceding calls
local keys = {}
for _, key in ipairs(redis.call('KEYS', '*')) do
  if key ~= '${RESULTS_KEY}' then
    local dump = redis.pcall('DUMP', key)
    keys[#keys + 1] = {
      key, redis.pcall('OBJECT', 'ENCODING', key), redis.pcall('PEXPIRETIME', key),
      redis.pcall('MEMORY', 'USAGE', key), type(dump) == 'string' and redis.sha1hex(dump),
    }
  end
end
return keys`;

/** Returns the counters of pages and of key changes, which are part of the state hash. */
export const READ_COUNTERS = `-- the counters after the preceding calls
local key = '${HASH_TAG}counters'
redis.call('VADD', key, 'VALUES', 1, 1, 'a')
local info = redis.call('VINFO', key)
redis.call('DEL', key)
return info, redis.call('LOCK', key, 'a', 1, 'FENCING')`;

/** Returns the requests that the user may run. Their words are separated by spaces. */
export function allowedCommands(requests: readonly string[]): string {
  return `-- the commands that the user may run
local allowed = {}
for request in ('${requests.join(",")}'):gmatch('[^,]+') do
  local words = {}
  for word in request:gmatch('%S+') do words[#words + 1] = word end
  if redis.acl_check_cmd(unpack(words)) then allowed[#allowed + 1] = request end
end
return allowed`;
}

export const DELETE_KEYS = `
for _, key in ipairs(redis.call('KEYS', '*')) do
  if key ~= '${RESULTS_KEY}' then redis.pcall('DEL', key) end
end`;

const copyByChunks = (family: string, key: string): string => `
local replies, cursor = {}, 0
repeat
  local chunk = redis.call('${family}.SCANDUMP', '${HASH_TAG}${key}', cursor)
  cursor = chunk[1]
  if cursor ~= 0 then replies[#replies + 1] = redis.pcall('${family}.LOADCHUNK', '${HASH_TAG}${key}-copy', cursor, chunk[2]) end
until cursor == 0
return replies`;

/** The environment of scripts, the commands that need another command's reply, and the edge cases that are recorded from Redis. */
export const FIXED_PROGRAMS: readonly string[] = [
  LIST_FUNCTIONS,
  "return redis, cjson, cmsgpack, _VERSION, getmetatable(''), getmetatable(_G)",
  "return math.random(), math.random(1000), redis.call('TIME')",
  "redis.log(9, 'a')",
  "redis.set_repl()",
  "undeclared = 1",
  "redis.call = nil",
  ...SAMPLE_KEYS.map(
    (key) => `return redis.pcall('RESTORE', '${key}-copy', 0, redis.call('DUMP', '${key}'))`,
  ),
  copyByChunks("BF", "bloom"),
  copyByChunks("CF", "cuckoo"),
  ...readRecording().map(({ script }) => script),
];

const VALUES =
  String.raw`nil true false 0 1 2 3 -1 0.1 1e15 1e100 -2^63 0/0 1/0 '' 'a' '10' 'PING' 'GET' 'ERR\32a\n' 'count' 'on'
  '%d' '%s%q' '(a' '>i2s' '[1,{"a":[]}]' '{"a":' '\147\1\161x' {} {3,1,2} {'a',{}} {a=1} {[1]=1,[20]=2} {err='E\32x'} {ok='x'}
  type cjson.null`.split(/\s+/);

/** Calls a library function with arguments of any type. */
export function libraryCall(random: Prng, name: string): string {
  const values = Array.from({ length: random.below(4) }, () => random.pick(VALUES));
  return `return ${name}(${values.join(", ")})`;
}

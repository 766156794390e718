/** The Lua code that makes calls and stores their results. It runs as a script and as a function, in every release that has scripts. */
import { HASH_TAG } from "./sample-keys.ts";

/** The hash that maps the number of each call to its result. */
export const RESULTS_KEY = `${HASH_TAG}results`;

/** How the script treats the words of a call. */
export type CallKind =
  /** Passes them to `redis.pcall`. */
  | "redis.pcall"
  /** Passes them to `redis.call`, and catches its error. */
  | "redis.call"
  /** Like `redis.pcall`, but passes numeric words as Lua numbers. */
  | "numbers"
  | "redis.acl_check_cmd"
  /** Compiles and runs the only word. */
  | "lua"
  /** Repeats the command until a limit stops the script, and stores the count each time. */
  | "repeat";

export interface Call {
  readonly kind: CallKind;
  readonly protocol: 2 | 3;
  /** Byte strings. */
  readonly words: readonly string[];
}

/**
 * Tables are rendered in the order of `next`, which scripts can observe too. Each result ends with the work and memory that the call
 * was charged, and with the totals so far, because they decide where a limit stops a script.
 */
const RUN = `
local function show(value, depth)
  local kind = type(value)
  if kind == 'number' then return string.format('%.17g', value) end
  if kind == 'string' then
    if #value <= 400 then return '"' .. value .. '"' end
    return '"' .. value:sub(1, 400) .. '" and more, with the hash ' .. redis.sha1hex(value)
  end
  if kind ~= 'table' then return tostring(value) end
  if depth > 8 then return '{...}' end
  local parts = {}
  for key, inner in next, value do
    local label = key == #parts + 1 and '' or show(key, depth + 1) .. '='
    parts[#parts + 1] = label .. show(inner, depth + 1)
  end
  return '{' .. table.concat(parts, ', ') .. '}'
end

local function store(fields)
  redis.call('SELECT', 0)
  -- A script that has begun to write is no longer refused for lack of memory.
  redis.call('HDEL', '${RESULTS_KEY}', 'none')
  redis.call('HSET', '${RESULTS_KEY}', unpack(fields))
end

local function perform(id, kind, words)
  if kind == 'lua' then
    local code, problem = loadstring(words[1], '@user_script')
    if code then return pcall(code) end
    return problem
  elseif kind == 'repeat' then
    for count = 1, 1e9 do
      redis.pcall(unpack(words))
      store({id, count})
    end
  elseif kind == 'numbers' then
    for index = 2, #words do words[index] = tonumber(words[index]) or words[index] end
  elseif kind ~= 'redis.pcall' then
    return pcall(redis[kind:sub(7)], unpack(words))
  end
  return redis.pcall(unpack(words))
end

local function run(_, args)
  local os = rawget(_G, 'os')
  local function charges() return os and os.clock() * 1e9 or 0, collectgarbage('count') * 1024 end
  local fields, at = {}, 1
  while args[at] do
    local id, kind, last = args[at], args[at + 1], at + 3 + args[at + 3]
    local words = {unpack(args, at + 4, last)}
    redis.setresp(tonumber(args[at + 2]))
    local workBefore, bytesBefore = charges()
    local results = {perform(id, kind, words)}
    local work, bytes = charges()
    fields[#fields + 1] = id
    fields[#fields + 1] = show(results, 0):sub(2, -2) .. string.format(
      ' [charged %.0f ns and %.0f bytes, of %.0f and %.0f]', work - workBefore, bytes - bytesBefore, work, bytes)
    at = last + 1
  end
  store(fields)
end
`;

export const SCRIPT = `${RUN}run(KEYS, ARGV)`;
export const SCRIPT_WITH_FLAGS = `#!lua flags=allow-oom\n${SCRIPT}`;
export const FUNCTION_NAME = "run";
export const LIBRARY = `#!lua name=results\n${RUN}redis.register_function('${FUNCTION_NAME}', run)`;

/** The arguments that make the script perform a call and store its result under `id`. */
export function argumentsOf(id: number, { kind, protocol, words }: Call): string[] {
  return [String(id), kind, String(protocol), String(words.length), ...words];
}

/** Removes the charges from a stored result. */
export function withoutCharges(result: string): string {
  return result.replace(/ \[charged [^[]*$/, "");
}

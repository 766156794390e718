/** Maps a node's source files to the stages of a request. */
export const STAGES = [
  "read and parse",
  "check",
  "batch",
  "agree",
  "links to peers",
  "log",
  "apply",
  "reply",
  "rest of the node",
  "collector",
  "Node.js and the kernel",
] as const;

export type Stage = (typeof STAGES)[number];

/** Patterns for `package/path`, where the path is below `dist/`. The first match wins. */
const STAGE_PATTERNS: readonly (readonly [RegExp, Stage])[] = [
  [/^node\/engine\/(resp|lua)\/.*(reply|encoder|writer)/, "reply"],
  [/^node\/server\/redis\/(output\/|dispatch\/blocked-answer|sockets\/direct-socket)/, "reply"],
  [/^node\/engine\/resp\//, "read and parse"],
  [
    /^node\/server\/redis\/(sockets\/|tls\/|listeners\/tls|connection\/connection|client\/(client-stream|connection))/,
    "read and parse",
  ],
  [/^(acl|node\/security\/authorization|node\/server\/redis)\//, "check"],
  [/^node\/engine\/state-machine\/(batch|command-record)/, "batch"],
  [/^node\/cluster\/replica\/writes\/(applied-side|apply-queue)/, "apply"],
  [/^node\/cluster\/replica\/writes\//, "batch"],
  [/^(raft|node\/cluster\/replica)\//, "agree"],
  [/^node\/cluster\/transport\//, "links to peers"],
  [/^(storage\/disk|node\/security\/encryption-at-rest)\//, "log"],
  [/^(storage\/keyspace|node\/engine|node\/server\/tracking)\//, "apply"],
];

/** `url` is a file name from a profile. Returns null for code outside Ferrite. */
export function stageOf(url: string): Stage | null {
  const match = /packages\/([a-z]+)\/dist\/(.*)$/.exec(url);
  if (match === null) return null;
  const path = `${match[1]}/${match[2]}`;
  return STAGE_PATTERNS.find(([pattern]) => pattern.test(path))?.[1] ?? "rest of the node";
}

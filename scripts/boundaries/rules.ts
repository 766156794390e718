/**
 * The import rules. Imports go one way, so that the pure parts can be read, tested and simulated alone:
 *
 *     test  ->  everything
 *     cli   ->  node, acl
 *     node  ->  storage, acl, raft
 *     storage  ->  raft (types only)
 *     acl, raft  ->  nothing of ours
 */

/** The built-in modules of Node.js that may be imported: all, or only those listed. */
export type Builtins = "any" | readonly string[];

export interface PackageRule {
  /** The package's folder, relative to the repository root. */
  readonly folder: string;
  /** Our packages that it may import, by their short names. */
  readonly values: readonly string[];
  /** Our packages of which it may import types, besides those in `values`. */
  readonly types: readonly string[];
  readonly builtins: Builtins;
}

/** A folder with stricter rules than its package. */
export interface FolderRule {
  /** The folder's path, relative to the repository root. */
  readonly folder: string;
  /** Paths, relative to the parent folder, whose code it may import. It may always import its own files. */
  readonly values: readonly string[];
  /** Paths, relative to the parent folder, whose types it may import. */
  readonly types: readonly string[];
  readonly builtins: Builtins;
  /** Packages from the registry that it may import. */
  readonly registry: readonly string[];
  /** Our packages that it may import. */
  readonly packages: readonly string[];
}

export const packageRules: Readonly<Record<string, PackageRule>> = {
  raft: { folder: "packages/raft", values: [], types: [], builtins: [] },
  acl: { folder: "packages/acl", values: [], types: [], builtins: ["node:crypto"] },
  storage: { folder: "packages/storage", values: [], types: ["raft"], builtins: "any" },
  node: { folder: "packages/node", values: ["storage", "acl", "raft"], types: [], builtins: "any" },
  cli: { folder: "packages/cli", values: ["node", "acl"], types: [], builtins: "any" },
};

export const NODE_SOURCE = "packages/node/src";

/** Lists folders and files by layer, from the top down. Each may import only from lower layers, and that includes types. */
export type Layers = readonly (readonly string[])[];

/** The groups of `packages/node/src`. */
export const groups: Layers = [
  ["index.ts", "simulation.ts"],
  ["app"],
  ["diagnostics"],
  ["server"],
  ["cluster"],
  ["search"],
  ["security"],
  ["config"],
  ["engine"],
  ["platform"],
];

/** The modules inside each group. `config` is one module. */
export const modules: Readonly<Record<string, Layers>> = {
  app: [["promotion"], ["backup"], ["startup"], ["export"]],
  diagnostics: [["metrics"], ["doctor"]],
  server: [["redis"], ["http"], ["commands"], ["monitoring"], ["pubsub", "tracking"]],
  cluster: [
    ["disk-repair", "standby"],
    ["shards"],
    ["discovery", "transport", "failure-detector", "gossip"],
    ["replica"],
  ],
  search: [
    ["semantic-cache", "vector-set-index", "document-index"],
    ["commands", "worker", "follower"],
    ["vectors"],
  ],
  security: [
    ["user-recovery"],
    ["authorization", "encryption-at-rest"],
    ["audit"],
    ["authentication"],
    ["client", "access-state.ts"],
  ],
  engine: [
    ["state-machine"],
    ["commands"],
    ["membership"],
    ["resp", "rdb", "lua", "vectors", "json", "search", "shards", "replay"],
    ["feature-level.ts"],
  ],
  platform: [["tls"], ["files", "logging", "os"]],
};

const NOTHING = { values: [], types: [], builtins: [], registry: [], packages: [] } as const;
const COMMANDS = { ...NOTHING, builtins: ["node:buffer"], packages: ["storage", "acl", "raft"] };
const ENGINE = `${NODE_SOURCE}/engine`;

/** The first rule whose folder contains a file applies to it. */
export const folderRules: readonly FolderRule[] = [
  // The checksums of cold values come from `crc32`, which is a pure function.
  { ...NOTHING, folder: "packages/storage/src/keyspace", builtins: ["node:zlib"] },
  { ...NOTHING, folder: `${ENGINE}/resp`, builtins: ["node:buffer"] },
  { ...NOTHING, folder: `${ENGINE}/rdb`, builtins: ["node:buffer"] },
  { ...NOTHING, folder: `${ENGINE}/json`, builtins: ["node:buffer"] },
  { ...NOTHING, folder: `${ENGINE}/search`, builtins: ["node:buffer"] },
  { ...NOTHING, folder: `${ENGINE}/shards` },
  { ...NOTHING, folder: `${ENGINE}/replay`, values: ["feature-level.ts"] },
  {
    ...COMMANDS,
    folder: `${ENGINE}/commands`,
    values: [
      "resp",
      "rdb",
      "lua",
      "vectors",
      "json",
      "search",
      "shards",
      "membership",
      "replay",
      "feature-level.ts",
    ],
  },
  {
    ...NOTHING,
    folder: `${ENGINE}/membership`,
    values: ["feature-level.ts"],
    registry: ["zod"],
    packages: ["raft"],
  },
  {
    ...NOTHING,
    folder: `${ENGINE}/state-machine`,
    values: [
      "resp",
      "rdb",
      "lua",
      "search",
      "shards",
      "membership",
      "replay",
      "commands",
      "feature-level.ts",
    ],
    builtins: ["node:buffer"],
    packages: ["storage", "acl", "raft"],
  },
  { ...NOTHING, folder: ENGINE },
  // Apply runs some of these commands too, so they import only deterministic code.
  { ...COMMANDS, folder: `${NODE_SOURCE}/search/commands`, values: ["../engine"] },
  {
    ...COMMANDS,
    folder: `${NODE_SOURCE}/server/commands`,
    values: [
      "../engine",
      "../search/commands",
      "../security/client",
      "../cluster/shards/shards-view.ts",
      "../cluster/replica/members/liveness-view.ts",
    ],
    types: ["..", "monitoring", "pubsub", "tracking"],
  },
  { ...NOTHING, folder: `${NODE_SOURCE}/search/vectors`, values: ["../engine/vectors"] },
  {
    ...NOTHING,
    folder: `${NODE_SOURCE}/platform/files`,
    builtins: ["node:buffer", "node:crypto", "node:fs", "node:fs/promises", "node:path"],
  },
];

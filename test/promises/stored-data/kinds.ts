/** The kinds of data directory that are recorded for each format, and how Ferrite is started on them. */
import { devWords, type Ports } from "../launch.ts";
import type { HttpAccess } from "./answers-life.ts";

export interface Kind {
  /** Also the base name of the recorded files. */
  readonly name: string;
  readonly nodeCount: number;
  /** Files to create before the first start. */
  readonly files: Readonly<Record<string, string>>;
  /** The arguments of `ferrite`. */
  readonly words: (ports: Ports) => readonly string[];
  /** Each node's data directory, relative to the folder and in port order. */
  readonly dataDirectories: readonly string[];
  /** The signal that stops the recording nodes. */
  readonly end: NodeJS.Signals;
}

/** Test credentials that are used only for these directories. */
const TEST_PASSWORD_OF_DEFAULT = "made-up-test-password-of-default";
const TEST_TOKEN = "made-up-test-token-of-a-program-1234";
const TEST_KEY = `made-up-test-key:${Buffer.from("32 bytes that anybody may know..").toString("base64")}\n`;

/** Non-default settings. Minimal segments and early snapshots keep the directories small. */
export const CHANGED_SETTINGS: Readonly<Record<string, string>> = {
  "log-segment-bytes": "1mb",
  "snapshot-log-bytes": "64kb",
  "password-hash-iterations": "1000",
  "audit-keys": "names",
  "audit-anchor-interval-ms": "1000",
  "read-consistency": "linearizable",
  "acllog-max-len": "64",
  maxmemory: "64mb",
  timeout: "600",
};

function nodeConf(more: Readonly<Record<string, string>>): string {
  const settings = { "node-name": "alone", dir: "data", ...CHANGED_SETTINGS, ...more };
  const lines = Object.entries(settings).map(([name, value]) => `${name} ${value}\n`);
  return ["# A node with some settings of its own.\n", ...lines].join("");
}

export function passwordOfDefault(kind: Kind): { readonly password?: string } {
  const isSet = kind.files["node.conf"]?.includes(TEST_PASSWORD_OF_DEFAULT);
  return isSet ? { password: TEST_PASSWORD_OF_DEFAULT } : {};
}

export function httpAccess(kind: Kind, port: number): HttpAccess {
  return kind.files["http-tokens"] === undefined ? { port } : { port, token: TEST_TOKEN };
}

function startAlone({ clients, http }: Ports): readonly string[] {
  return ["start", "node.conf", "--port", `${clients[0]}`, "--http-port", `${http[0]}`];
}

export const KINDS: readonly Kind[] = [
  {
    name: "one-node",
    nodeCount: 1,
    files: {
      "node.conf": nodeConf({
        requirepass: TEST_PASSWORD_OF_DEFAULT,
        "auth-token-file": "http-tokens",
      }),
      "http-tokens": `program read,write,admin ${TEST_TOKEN}\n`,
    },
    words: startAlone,
    dataDirectories: ["data"],
    end: "SIGTERM",
  },
  {
    name: "encrypted-node",
    nodeCount: 1,
    files: {
      "node.conf": nodeConf({ "at-rest-encryption": "yes", "at-rest-key-file": "test-only.key" }),
      "test-only.key": TEST_KEY,
    },
    words: startAlone,
    dataDirectories: ["data"],
    end: "SIGKILL",
  },
  {
    name: "dev-cluster",
    nodeCount: 3,
    files: {},
    words: (ports) => [
      ...devWords(ports),
      ...Object.entries(CHANGED_SETTINGS).flatMap(([name, value]) => ["--set", `${name}=${value}`]),
    ],
    dataDirectories: [".ferrite/node1", ".ferrite/node2", ".ferrite/node3"],
    end: "SIGTERM",
  },
];

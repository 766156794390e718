/** Peer networks on loopback, with certificates from a test CA. */
import { randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  createAuthority,
  issueNodeCertificate,
  nodePaths,
  writePair,
  type CertificatePair,
} from "../../../packages/cli/src/certs/index.ts";
import type {
  LiveCredentials,
  ReloadOutcome,
} from "../../../packages/node/src/platform/tls/live-credentials.ts";
import { peerNameProblem } from "../../../packages/node/src/platform/tls/member-identity.ts";
import {
  systemCertificatePorts,
  type CertificatePorts,
} from "../../../packages/node/src/platform/tls/ports.ts";
import { SETTING_NAMES, type TlsFiles } from "../../../packages/node/src/platform/tls/source.ts";
import { openCredentials } from "../../../packages/node/src/platform/tls/watched-credentials.ts";
import type { PeerRefusal } from "../../../packages/node/src/cluster/transport/connection-refusal.ts";
import {
  DEFAULT_PEER_LIMITS,
  type PeerLimits,
} from "../../../packages/node/src/cluster/transport/limits.ts";
import type { Genesis, NodeIdentity } from "../../../packages/node/src/engine/membership/member.ts";
import { PeerNetwork } from "../../../packages/node/src/cluster/transport/network.ts";
import type { PeerNetworkOptions } from "../../../packages/node/src/cluster/transport/options.ts";
import type {
  PeerPayload,
  TransportEvents,
} from "../../../packages/node/src/cluster/replica/transport.ts";
import { freePorts } from "../harness/free-ports.ts";
import { FEATURE_LEVEL_MAX } from "../../../packages/node/src/engine/feature-level.ts";
import { attachShardLinks } from "../../../packages/node/src/cluster/shards/links/tls-shard-links.ts";
import type { ShardLinks } from "../../../packages/node/src/cluster/shards/shard-links.ts";

export interface Received {
  readonly from: string;
  readonly payload: PeerPayload;
  readonly senderTimeMs: number;
}

/** Waits for conditions, which are rechecked after every event. */
export class EventWaiter {
  readonly #waiters = new Set<() => void>();

  happened(): void {
    for (const waiter of this.#waiters) {
      waiter();
    }
  }

  until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const recheck = (): void => {
        if (condition()) {
          this.#waiters.delete(recheck);
          resolve();
        }
      };
      this.#waiters.add(recheck);
      recheck();
    });
  }
}

/** One node's peer network, with a record of its events and log lines. */
export class TestNode {
  readonly network: PeerNetwork;
  readonly shards: ShardLinks;
  readonly identity: NodeIdentity;
  readonly received: Received[] = [];
  readonly changes: string[] = [];
  readonly logs: {
    readonly level: string;
    readonly fields: Record<string, unknown>;
    readonly message: string;
  }[] = [];
  readonly persisted: Genesis[] = [];
  readonly refusals: PeerRefusal[] = [];
  readonly #credentials: LiveCredentials | null;
  readonly #eventWaiter: EventWaiter;

  constructor(options: PeerNetworkOptions, eventWaiter: EventWaiter) {
    this.identity = options.identity;
    this.#credentials = options.credentials;
    this.#eventWaiter = eventWaiter;
    const events: TransportEvents = {
      onPayload: (from, payload, senderTimeMs) => {
        this.received.push({ from, payload, senderTimeMs });
        eventWaiter.happened();
      },
      onConnected: (peer) => {
        this.changes.push(`connected ${peer}`);
        eventWaiter.happened();
      },
      onDisconnected: (peer, { refused }) => {
        this.changes.push(`${refused ? "refused" : "disconnected"} ${peer}`);
        eventWaiter.happened();
      },
    };
    const log =
      (level: string) =>
      (fields: Record<string, unknown>, message: string): void => {
        this.logs.push({ level, fields, message });
        eventWaiter.happened();
      };
    const logger = {
      debug: log("debug"),
      info: log("info"),
      warn: log("warn"),
      error: log("error"),
    };
    const persistGenesis = async (genesis: Genesis): Promise<void> => {
      await options.persistGenesis(genesis);
      this.persisted.push(genesis);
    };
    const onRefused = (refusal: PeerRefusal): void => {
      this.refusals.push(refusal);
      eventWaiter.happened();
    };
    this.network = new PeerNetwork({ ...options, persistGenesis }, events, { logger, onRefused });
    this.shards = attachShardLinks(this.network);
  }

  /** Reads the certificate files again, as a signal would. */
  async reload(): Promise<ReloadOutcome> {
    if (this.#credentials === null) throw new Error("this node has no certificates");
    const outcome = await this.#credentials.reload("signal");
    this.#eventWaiter.happened();
    return outcome;
  }

  /** Waits for a refusal with this reason. */
  async refused(reason: PeerRefusal["reason"]): Promise<PeerRefusal> {
    let found: PeerRefusal | undefined;
    await this.#eventWaiter.until(() => {
      found = this.refusals.find((refusal) => refusal.reason === reason);
      return found !== undefined;
    });
    return found as unknown as PeerRefusal;
  }

  /** Everything logged so far, as one text. */
  get logText(): string {
    return this.logs
      .map(({ fields, message }) => `${message} ${JSON.stringify(fields)}`)
      .join("\n");
  }

  logged(pattern: RegExp): Promise<void> {
    return this.#eventWaiter.until(() => pattern.test(this.logText));
  }

  connectedTo(...nodes: readonly TestNode[]): Promise<void> {
    return this.#eventWaiter.until(() => nodes.every((n) => this.network.connected(n.identity.id)));
  }

  receivedCount(count: number): Promise<void> {
    return this.#eventWaiter.until(() => this.received.length >= count);
  }

  changed(text: string): Promise<void> {
    return this.#eventWaiter.until(() => this.changes.includes(text));
  }
}

/** Overrides for a node's options. */
export type NodeChanges = Partial<Omit<PeerNetworkOptions, "limits">> & {
  readonly limits?: Partial<PeerLimits>;
};

function withoutWatching(ports: CertificatePorts): CertificatePorts {
  const watch = () => () => undefined;
  return { ...ports, files: { ...ports.files, watch } };
}

/** Owns one test's nodes and files. */
export class PeerFixture {
  readonly directory: string = mkdtempSync(join(tmpdir(), "ferrite-peers-"));
  readonly eventWaiter = new EventWaiter();
  readonly #nodes: TestNode[] = [];
  readonly #credentials: LiveCredentials[] = [];
  #authority: Promise<CertificatePair> | null = null;

  authority(): Promise<CertificatePair> {
    this.#authority ??= createAuthority();
    return this.#authority;
  }

  /** Writes a key pair and its CA certificate, and returns their paths. */
  async files(stem: string, pair: CertificatePair, authority?: CertificatePair): Promise<TlsFiles> {
    const directory = join(this.directory, stem);
    mkdirSync(directory, { recursive: true });
    const paths = nodePaths(directory, "node");
    const ca = nodePaths(directory, "ca");
    await writePair(paths, pair, { force: true });
    await writePair(ca, authority ?? (await this.authority()), { force: true });
    return {
      ...paths,
      keyPassphraseFile: null,
      caFile: ca.certFile,
      caDirectory: null,
      crlFile: null,
    };
  }

  async nodeFiles(name: string): Promise<TlsFiles> {
    const authority = await this.authority();
    return this.files(name, await issueNodeCertificate(authority, { name }));
  }

  /** Creates a node. Invalid certificate files are rejected here. */
  async node(
    name: string,
    tls: TlsFiles | null,
    addresses: Readonly<Record<string, string>>,
    changes: NodeChanges = {},
  ): Promise<TestNode> {
    const policy = changes.policy ?? (() => ({ allowedSan: [], closeExpired: true }));
    const own = addresses[name] ?? "127.0.0.1:0";
    const options: PeerNetworkOptions = {
      identity: { id: randomUUID(), name },
      clusterToken: "token",
      listen: { host: "127.0.0.1", port: Number(own.split(":")[1]) },
      announce: null,
      clientAnnounce: "127.0.0.1:6379",
      tlsAddress: null,
      featureLevel: FEATURE_LEVEL_MAX,
      version: "1.2.3",
      peers: Object.entries(addresses)
        .filter(([other]) => other !== name)
        .map(([other, address]) => ({ name: other, address })),
      discovery: null,
      genesis: null,
      credentials: tls === null ? null : await this.#open(name, tls, policy().allowedSan),
      policy,
      logicalNowMs: () => Date.now(),
      persistGenesis: async () => undefined,
      ...changes,
      limits: { ...DEFAULT_PEER_LIMITS, repeatedLogIntervalMs: 1, ...changes.limits },
    };
    const node = new TestNode(options, this.eventWaiter);
    this.#nodes.push(node);
    return node;
  }

  async #open(
    name: string,
    files: TlsFiles,
    allowedSan: readonly string[],
  ): Promise<LiveCredentials> {
    const ignore = (): void => undefined;
    const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
    const credentials = await openCredentials(
      {
        source: {
          key: JSON.stringify(files),
          use: "peers",
          files,
          settings: SETTING_NAMES.peers,
          staleLists: "accept",
          require: (certificate) => peerNameProblem(certificate, name, allowedSan),
        },
        reloadIntervalMs: 0,
        warningDays: [],
      },
      // Files are reloaded only when the test asks.
      {
        ports: withoutWatching(systemCertificatePorts(logger)),
        onEvent: ignore,
      },
    );
    this.#credentials.push(credentials);
    return credentials;
  }

  /** Forms a fully connected cluster of nodes with these names. */
  async cluster(
    names: readonly string[],
    changes: NodeChanges = {},
  ): Promise<{ readonly nodes: TestNode[]; readonly addresses: Record<string, string> }> {
    const addresses = await freeAddresses(names);
    const nodes: TestNode[] = [];
    for (const name of names) {
      nodes.push(await this.node(name, await this.nodeFiles(name), addresses, changes));
    }
    await Promise.all(nodes.map((node) => node.network.start()));
    await Promise.all(nodes.map((node) => node.network.form()));
    for (const node of nodes) {
      node.network.activate();
    }
    for (const node of nodes) {
      await node.connectedTo(...nodes.filter((other) => other !== node));
    }
    return { nodes, addresses };
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.network.stop()));
    for (const credentials of this.#credentials) credentials.close();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Returns an address with a reserved port for each name. */
export async function freeAddresses(names: readonly string[]): Promise<Record<string, string>> {
  const ports = await freePorts(names.length);
  return Object.fromEntries(names.map((name, i) => [name, `127.0.0.1:${ports[i]}`]));
}

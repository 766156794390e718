/** The configuration of one node, after flags, environment, file and defaults have been merged and validated. */
import type { OutputBufferLimits } from "./kinds/output-buffer-kind.ts";
import type { SettingValues } from "./schema.ts";
import type { PeerTlsConfig } from "./table/peer-tls-settings.ts";
import type { ClientTlsConfig } from "./table/tls-settings.ts";

/** The fields that parse-config.ts derives or converts. They replace the parsed settings of the same name. */
interface DerivedConfig {
  readonly nodeName: string;
  readonly dataDir: string;
  readonly bind: readonly string[];
  /** The addresses in `bind` that this machine may lack (`-::1`). Failing to listen on them is not an error. */
  readonly bindOptional?: readonly string[];
  readonly tlsBind: readonly string[];
  readonly tlsBindOptional?: readonly string[];
  readonly peerPort: number | null;
  readonly peerAnnounce: string;
  readonly clientAnnounce: string;
  /** The hard `client-output-buffer-limit` of normal clients. */
  readonly clientOutputBufferBytesMax: number;
  /** The soft limit of normal clients; 0 or absent means none. */
  readonly clientOutputBufferSoftBytes?: number;
  readonly clientOutputBufferSoftSeconds?: number;
  /** The limits of the `pubsub` class, and of the `replica` class, which has no effect. */
  readonly otherOutputBufferLimits?: OutputBufferLimits;
  readonly logFormat: "pretty" | "json";
  /** `maxmemory` was not given, and follows from the container's memory. */
  readonly isMaxMemoryDerived?: true;
  /** The limit while `maxmemory` is 0, if that was not given and no container sets one. It never causes an eviction. */
  readonly fallbackMaxMemoryBytes?: number;
}

export interface NodeConfig
  extends Omit<SettingValues, keyof DerivedConfig | "clientOutputBufferLimits">, DerivedConfig {
  /** Lets CONFIG SET and CONFIG REWRITE resolve paths and files as startup did. */
  readonly origin?: SettingsOrigin;
  readonly firstUsers?: readonly UserLine[];
  readonly renamedCommands?: readonly RenamedCommand[];
  /** Not a setting. Tests use it to fill the keyspace; see `KeyspaceOptions`. */
  readonly keyspaceChunksMax?: number;
}

export type TlsConfig = Pick<NodeConfig, keyof ClientTlsConfig | keyof PeerTlsConfig>;

export interface SettingsOrigin {
  /** The absolute path of the configuration file, or null. */
  readonly file: string | null;
  /** Which of the file and its includes contained secrets when they were read. */
  readonly filesWithSecrets: readonly string[];
  readonly host: HostFacts;
}

/** A `user <name> <rules>` line, which defines a user of the cluster. Contains secrets. */
export interface UserLine {
  readonly name: string;
  readonly rules: readonly string[];
  /** The file and line, for errors. */
  readonly source: string;
}

/** `rename-command`: clients of this node call `from` as `to`. An empty `to` disables the command. */
export interface RenamedCommand {
  readonly from: string;
  readonly to: string;
  readonly source: string;
}

/** Facts about the machine, passed in so that parsing is a pure function. */
export interface HostFacts {
  readonly hostname: string;
  readonly workingDirectory: string;
  /** Logs go to a terminal. */
  readonly isTerminal: boolean;
  /** The expansion of `~`. If absent, `~` is rejected. */
  readonly homeDirectory?: string;
  /** The memory limit of the process's container or systemd unit, if it has one. */
  readonly memoryLimitBytes?: number | undefined;
  /** This node's part of the memory of the machine or of a parent cgroup. */
  readonly memoryShareBytes?: number | undefined;
  /** If absent, a relative path resolves against the first candidate directory. */
  readonly exists?: (path: string) => boolean;
}

/** Runs scripts against a keyspace without a cluster. The default user has all permissions. */
import type { UserTable } from "@ferrite/acl";
import type { Keyspace } from "@ferrite/storage";
import {
  defaultAgreedSettings,
  type AgreedSettings,
} from "../../../src/engine/commands/agreed-settings.ts";
import { Computations } from "../../../src/engine/commands/computations.ts";
import { MemoryQuotas } from "../../../src/engine/commands/memory-quotas.ts";
import type { CommandTable } from "../../../src/engine/commands/registry/table.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { KeyChanges } from "../../../src/engine/state-machine/key-changes.ts";
import { Scripts } from "../../../src/engine/state-machine/scripts/scripts.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { WriteCheck } from "../../../src/engine/state-machine/write-check.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { SearchIndexes } from "../../../src/engine/commands/search-indexes.ts";
import { ShardState } from "../../../src/engine/shards/shard-state.ts";

interface OwnScriptsParts {
  readonly changes?: KeyChanges;
  readonly searchIndexes?: SearchIndexes;
  readonly users?: UserTable;
  readonly featureLevel?: number;
  readonly settings?: { readonly current: AgreedSettings };
}

export function scriptsOver(
  commands: CommandTable,
  keyspace: Keyspace,
  parts: OwnScriptsParts = {},
): Scripts {
  const { changes = new KeyChanges(keyspace), users } = parts;
  const { settings = { current: defaultAgreedSettings() } } = parts;
  const access = accessPorts(commands);
  return new Scripts({
    keyspace,
    commands,
    sha1,
    check: new WriteCheck(users ?? access.newUsers(), access, keyspace),
    changes,
    shards: new ShardState(),
    computations: new Computations(),
    searchIndexes: parts.searchIndexes ?? new SearchIndexes(sha1),
    settings: {
      get current() {
        return settings.current;
      },
      quotas: new MemoryQuotas(keyspace),
    },
    level: () => parts.featureLevel ?? FEATURE_LEVEL_MAX,
  });
}

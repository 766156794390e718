/** The context of the commands that a script calls. */
import type { User } from "@ferrite/acl";
import type { KeyspaceApi } from "@ferrite/storage";
import type { AgreedSettings } from "../../commands/agreed-settings.ts";
import type { LookupCounters, ScriptContext } from "../../commands/command.ts";
import type { Computations } from "../../commands/computations.ts";
import type { KeyEvent } from "../../commands/key-event.ts";
import type { SearchIndexes } from "../../commands/search-indexes.ts";
import type {
  AudienceView,
  Publication,
  SubscribersView,
} from "../../commands/views/pubsub-view.ts";
import type {
  ScriptCall,
  ScriptCaller,
  ScriptOutlet,
  ScriptsView,
} from "../../commands/views/scripts-view.ts";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ShardState } from "../../shards/shard-state.ts";
import type { ChangeFeed } from "../feed/change-feed.ts";
import type { KeyChanges } from "../key-changes.ts";
import { ScriptArgv } from "./script-argv.ts";

export interface NestedContextParts {
  readonly keyspace: KeyspaceApi;
  readonly scripts: ScriptsView;
  readonly changes: KeyChanges;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly shards: ShardState;
  readonly subscribers: SubscribersView;
  readonly settings: { readonly current: AgreedSettings };
}

/** One instance serves the commands of all scripts, because scripts neither overlap nor nest. */
export class NestedContext implements ScriptContext {
  readonly argv: ScriptArgv = new ScriptArgv();
  readonly reply: Reply;
  readonly scripts: ScriptsView;
  readonly lacksMemory = false;
  readonly isInScript = true;
  keyspace: KeyspaceApi;
  budget: ScriptCaller["budget"] = undefined;
  olderRedis: ScriptCaller["olderRedis"] = undefined;
  isReadOnly = false;
  nowMs = 0;
  userId = 0;
  user: User | undefined = undefined;
  featureLevel = 0;
  outlet: ScriptOutlet | null = null;
  audience: AudienceView | null = null;
  skipsTouch = false;
  lookups: LookupCounters = { hits: 0, misses: 0 };
  readonly #settings: NestedContextParts["settings"];
  readonly #changes: KeyChanges;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly slots: ShardState;
  readonly subscribers: SubscribersView;
  #caller: ScriptCaller | null = null;

  constructor(reply: Reply, parts: NestedContextParts) {
    const { keyspace, scripts, changes, computations } = parts;
    this.computations = computations;
    this.searchIndexes = parts.searchIndexes;
    this.slots = parts.shards;
    this.subscribers = parts.subscribers;
    this.reply = reply;
    this.keyspace = keyspace;
    this.scripts = scripts;
    this.#changes = changes;
    this.#settings = parts.settings;
  }

  begin(caller: ScriptCaller, { userId, audience = null, outlet }: ScriptCall): void {
    this.#caller = caller;
    this.budget = caller.budget;
    this.olderRedis = caller.olderRedis;
    this.userId = userId;
    this.outlet = outlet;
    this.audience = audience;
    this.keyspace = caller.keyspace;
    this.nowMs = caller.nowMs;
    this.featureLevel = caller.featureLevel ?? FEATURE_LEVEL_MAX;
    this.skipsTouch = caller.skipsTouch === true;
    this.lookups = caller.lookups ?? { hits: 0, misses: 0 };
  }

  nowMicroseconds(): number {
    return this.#caller!.nowMicroseconds();
  }

  random(): number {
    return this.#caller!.random();
  }

  get changedElements(): string[] | null {
    return this.#changes.elements;
  }

  get effects(): ChangeFeed | null {
    return this.#changes.feed;
  }

  get settings(): AgreedSettings {
    return this.#settings.current;
  }

  get changeNumber(): number {
    return this.#changes.stamps.count;
  }

  changed(index: number, kind: KeyEvent, event: string): void {
    const { buffer, starts, ends } = this.argv;
    this.#changes.changed(buffer, starts[index], ends[index], kind, event);
  }

  happened(index: number, kind: KeyEvent, event: string): void {
    const { buffer, starts, ends } = this.argv;
    this.#changes.happened(buffer, starts[index], ends[index], kind, event);
  }

  published(publication: Publication): void {
    this.#changes.published(publication, this.outlet !== null);
  }

  allWillChange(database: number | null, swappedWith?: number): void {
    this.#changes.changeListener?.allWillChange?.(database, swappedWith);
  }

  allChanged(database: number | null): void {
    this.#changes.allChanged(database);
  }

  exchanged(first: number, second: number): void {
    this.#changes.exchanged(first, second);
  }
}

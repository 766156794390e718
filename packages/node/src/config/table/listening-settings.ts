/** The settings of what clients are told without asking: a part of the table in schema.ts. */
import { eventClasses } from "../kinds/event-classes-kind.ts";
import { count } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

type ListeningField = "notifyKeyspaceEvents" | "trackingKeysMax";

export const LISTENING_SETTINGS: {
  readonly [Field in ListeningField]: Setting<SettingValues[Field]>;
} = {
  notifyKeyspaceEvents: {
    name: "notify-keyspace-events",
    group: "clients",
    kind: eventClasses,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "Which keyspace events are published to this node's clients, on `__keyspace@0__:<key>` " +
      "(K) and `__keyevent@0__:<event>` (E). The letters are the same as in Redis. A node " +
      "notifies its clients of all writes, whichever node received them. `CONFIG SET` changes it " +
      "on all nodes, and that value then takes precedence over their configuration, also after a " +
      "restart.",
    live: true,
  },
  trackingKeysMax: {
    name: "tracking-table-max-keys",
    group: "clients",
    kind: count,
    defaultText: "1000000",
    about:
      "Maximum number of keys that this node tracks for client-side caching (CLIENT TRACKING). " +
      "Beyond it, the oldest keys are dropped and clients receive invalidations for them. 0 " +
      "means no limit.",
    live: true,
  },
};

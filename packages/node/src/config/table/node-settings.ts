/** The settings of the node itself: a part of the table in schema.ts. */
import { nodeName } from "../kinds/network-kinds.ts";
import { path } from "../kinds/path-kind.ts";
import { integer } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

type NodeField = "nodeName" | "dataDir" | "shutdownDelayMs";

export const NODE_SETTINGS: {
  readonly [Field in NodeField]: Setting<SettingValues[Field]>;
} = {
  nodeName: {
    name: "node-name",
    group: "node",
    kind: nodeName,
    defaultText: "",
    defaultMeaning: "the machine's host name",
    about: "The node's name, unique in the cluster. Its certificate must cover it.",
    common: true,
  },
  dataDir: {
    name: "dir",
    group: "node",
    kind: path,
    defaultText: "ferrite-data",
    about:
      "Data directory for the node's Raft log, snapshots and identity. Each node needs its own.",
    common: true,
  },
  shutdownDelayMs: {
    name: "shutdown-delay-ms",
    group: "node",
    kind: integer({ min: 0, max: 600_000 }),
    defaultText: "0",
    about:
      "How long a node keeps serving after a shutdown request while `/readyz` reports that it " +
      "is not ready. This gives load balancers and Kubernetes time to send clients elsewhere.",
  },
};

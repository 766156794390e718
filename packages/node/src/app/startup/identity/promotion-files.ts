/** The files that record a standby's promotion. */
import type { FileSystem } from "@ferrite/storage";
import { z } from "zod";
import {
  isOrderedSource,
  planSchema,
  namedAddressSchema,
  promotedSchema,
} from "../../../cluster/standby/promotion-messages.ts";
import { ORDER_LIFETIME_MS, type PromotionOrder } from "../../../cluster/standby/promotion.ts";
import { genesisSchema } from "../../../cluster/transport/codec/hello.ts";
import { readJsonFile, writeJsonFile } from "./json-file.ts";
import type { FormerCluster } from "../../../cluster/standby/supersession.ts";
import { StartError } from "../errors.ts";

/** `promotion.json` holds the order to promote a standby, from `ferrite standby promote` until the new cluster is complete. */
const orderSchema = z.strictObject({
  format: z.literal(1),
  plan: planSchema,
  orderedAtMs: z.number(),
  genesis: genesisSchema.nullable(),
  loss: z.string().optional(),
});

function pathIn(dataDirectory: string): string {
  return `${dataDirectory}/promotion.json`;
}

/** Returns null if there is no order, or if it has expired. Another node's vote for a source never expires. @throws StartError DAMAGED_FILE */
export function loadOrder(
  fileSystem: FileSystem,
  dataDirectory: string,
  name: string,
): PromotionOrder | null {
  const path = pathIn(dataDirectory);
  if (!fileSystem.exists(path)) return null;
  const { format: _format, ...order } = readJsonFile(fileSystem, path, orderSchema);
  const isOld = Date.now() - order.orderedAtMs > ORDER_LIFETIME_MS;
  return isOld && isOrderedSource({ name, plan: order.plan }) ? null : order;
}

/** Durable when it returns. Null deletes the file. */
export function storeOrder(
  fileSystem: FileSystem,
  dataDirectory: string,
  order: PromotionOrder | null,
): void {
  const path = pathIn(dataDirectory);
  if (order !== null) return writeJsonFile(fileSystem, path, { format: 1, ...order }, 2);
  if (fileSystem.exists(path)) fileSystem.remove(path);
  fileSystem.syncDirectory(dataDirectory);
}

/**
 * The lasting records of a standby's promotion. `promoted.json` on a promoted node lists the members of its former cluster.
 * `superseded.json` on such a member keeps it from starting.
 */
const PROMOTED = "promoted.json";
const SUPERSEDED = "superseded.json";

const formerSchema = z.strictObject({
  format: z.literal(1),
  promoted: promotedSchema,
  members: z.array(namedAddressSchema),
});
const supersededSchema = z.strictObject({
  format: z.literal(1),
  clusterId: z.uuid(),
  by: z.string(),
});

/** @throws StartError DAMAGED_FILE */
export function loadFormer(fileSystem: FileSystem, dataDirectory: string): FormerCluster | null {
  const path = `${dataDirectory}/${PROMOTED}`;
  return fileSystem.exists(path) ? readJsonFile(fileSystem, path, formerSchema) : null;
}

export function storeFormer(
  fileSystem: FileSystem,
  dataDirectory: string,
  former: FormerCluster,
): void {
  writeJsonFile(fileSystem, `${dataDirectory}/${PROMOTED}`, { format: 1, ...former });
}

/** Also deletes the node's own order and promotion, so that it neither forms a cluster nor stops another. */
export function storeSuperseded(
  fileSystem: FileSystem,
  dataDirectory: string,
  record: { readonly clusterId: string; readonly by: string },
): void {
  const promoted = `${dataDirectory}/${PROMOTED}`;
  storeOrder(fileSystem, dataDirectory, null);
  writeJsonFile(fileSystem, `${dataDirectory}/${SUPERSEDED}`, { format: 1, ...record });
  if (fileSystem.exists(promoted)) fileSystem.remove(promoted);
  fileSystem.syncDirectory(dataDirectory);
}

/** `ferrite recover` gives the node a new cluster ID, to which the record does not apply. @throws StartError SUPERSEDED */
export function refuseSuperseded(
  fileSystem: FileSystem,
  dataDirectory: string,
  clusterId: string,
): void {
  const path = `${dataDirectory}/${SUPERSEDED}`;
  if (!fileSystem.exists(path)) return;
  const record = readJsonFile(fileSystem, path, supersededSchema);
  if (record.clusterId === clusterId) throw supersededError(record.by);
}

export function supersededError(by: string): StartError {
  return new StartError(
    "SUPERSEDED",
    `The standby node ${by} has been promoted in place of this node's cluster, so this node no ` +
      "longer serves. Empty its data directory and add it to the new cluster. To read its data " +
      "first, run `ferrite recover --from-survivor` where no client can reach it",
  );
}

/** `promotion.json` holds the order to promote a standby, from `ferrite standby promote` until the new cluster is complete. */
import { writeFileDurably, type FileSystem } from "@ferrite/storage";
import { z } from "zod";
import { isOrderedSource, planSchema } from "../../../cluster/standby/promotion-messages.ts";
import { ORDER_LIFETIME_MS, type PromotionOrder } from "../../../cluster/standby/promotion.ts";
import { genesisSchema } from "../../../cluster/transport/codec/hello.ts";
import { readJsonFile } from "./json-file.ts";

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
  if (order !== null) {
    const text = `${JSON.stringify({ format: 1, ...order }, null, 2)}\n`;
    return writeFileDurably(fileSystem, path, Buffer.from(text));
  }
  if (fileSystem.exists(path)) fileSystem.remove(path);
  fileSystem.syncDirectory(dataDirectory);
}

/** The connection of an HTTP request, as it travels to another shard. */
import { z } from "zod";
import type { PoolCaller } from "./console-backend.ts";

export const SENDER: z.ZodType<PoolCaller["from"]> = z.object({
  isTls: z.boolean(),
  ends: z.object({
    address: z.string(),
    localAddress: z.string(),
    origin: z.enum(["loopback", "unix", "remote"]),
  }),
});

import type { ClientView } from "../views/client-view.ts";

/** Whether a client is on this machine. */
export function isLocal({ origin }: ClientView): boolean {
  return origin !== "remote";
}

import type { CommandSpec } from "../../../engine/commands/command.ts";
import {
  psubscribe,
  publish,
  punsubscribe,
  spublish,
  ssubscribe,
  subscribe,
  sunsubscribe,
  unsubscribe,
} from "./channel-commands.ts";
import { pubsub } from "./pubsub.ts";

export const pubsubCommands: readonly CommandSpec[] = [
  psubscribe,
  publish,
  pubsub,
  punsubscribe,
  spublish,
  ssubscribe,
  subscribe,
  sunsubscribe,
  unsubscribe,
];

export {
  psubscribe,
  publish,
  punsubscribe,
  spublish,
  ssubscribe,
  subscribe,
  sunsubscribe,
  unsubscribe,
} from "./channel-commands.ts";
export { pubsub } from "./pubsub.ts";

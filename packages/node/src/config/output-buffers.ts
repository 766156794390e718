/** Converts between the `client-output-buffer-limit` setting and the fields of `NodeConfig`. */
import { NO_LIMIT, type BufferLimit, type OutputBufferLimits } from "./kinds/output-buffer-kind.ts";
import type { NodeConfig } from "./node-config.ts";

type OutputBufferFields = Pick<
  NodeConfig,
  | "clientOutputBufferBytesMax"
  | "clientOutputBufferSoftBytes"
  | "clientOutputBufferSoftSeconds"
  | "otherOutputBufferLimits"
>;

export function outputBufferLimitsOf(config: OutputBufferFields): OutputBufferLimits {
  const hard = config.clientOutputBufferBytesMax;
  const normal: BufferLimit = {
    hardBytes: hard === Number.MAX_SAFE_INTEGER ? 0 : hard,
    softBytes: config.clientOutputBufferSoftBytes ?? 0,
    softSeconds: config.clientOutputBufferSoftSeconds ?? 0,
  };
  return { ...config.otherOutputBufferLimits, normal };
}

export function subscriberLimitOf({ otherOutputBufferLimits }: OutputBufferFields): BufferLimit {
  return otherOutputBufferLimits?.pubsub ?? NO_LIMIT;
}

/** Classes that `limits` omits keep their values from `before`. */
export function outputBufferFields(
  limits: OutputBufferLimits,
  before: OutputBufferLimits,
): Required<OutputBufferFields> {
  const { normal = NO_LIMIT, ...others } = { ...before, ...limits };
  return {
    clientOutputBufferBytesMax:
      normal.hardBytes === 0
        ? Number.MAX_SAFE_INTEGER
        : Math.min(normal.hardBytes, Number.MAX_SAFE_INTEGER),
    clientOutputBufferSoftBytes: normal.softBytes,
    clientOutputBufferSoftSeconds: normal.softSeconds,
    otherOutputBufferLimits: others,
  };
}

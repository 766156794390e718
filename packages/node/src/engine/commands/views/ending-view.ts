/** How a command ends the node (SHUTDOWN). */
export interface EndingView {
  /** It serves on for `shutdown-delay-ms`, unless `isNow`. `cancelled` is called when nothing comes of it. */
  begin(how: { readonly isNow: boolean }, cancelled: () => void): void;
  /** False when there is nothing to cancel any more, or yet. */
  cancel(): boolean;
}

/** Of a server that stands on no node of its own. */
export const NEVER_ENDING: EndingView = {
  begin: (_how, cancelled) => cancelled(),
  cancel: () => false,
};

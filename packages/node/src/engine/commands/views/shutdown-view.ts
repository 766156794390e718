/** Lets SHUTDOWN stop the node. */
export interface ShutdownView {
  /**
   * The node keeps serving for `shutdown-delay-ms`, unless `isNow`. `cancelled` is called if the shutdown does not
   * happen.
   */
  begin(how: { readonly isNow: boolean }, cancelled: () => void): void;
  /** Returns false if no shutdown is pending, or it is too late to cancel. */
  cancel(): boolean;
}

/** For a server that runs without a node. */
export const NO_SHUTDOWN: ShutdownView = {
  begin: (_how, cancelled) => cancelled(),
  cancel: () => false,
};

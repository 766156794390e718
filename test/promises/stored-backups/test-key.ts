/** A test key that is used only for these backups. */
export const TEST_KEY = "made-up-test-key-of-backups";

/** Name of the node that is restored from a backup. */
export const RESTORED_NAME = "restored";

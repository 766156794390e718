/** The Redis version whose replies this server gives. Scripts see it, so a change needs a feature level. */
export const REDIS_VERSION = "8.12.0";

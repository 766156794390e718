/**
 * Fastify's own compilers of schemas are never loaded: at a start they would take most of the time from an open log to a node
 * that leads. The probes have no schemas; those of the other routes are Zod's.
 */
export const NO_COMPILERS: {
  readonly compilersFactory: Record<"buildValidator" | "buildSerializer", () => never>;
} = { compilersFactory: { buildValidator: refuseSchema, buildSerializer: refuseSchema } };

function refuseSchema(): never {
  throw new Error("schemas of this server are not Fastify's");
}

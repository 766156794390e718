/**
 * The Redis modules whose commands are built in. MODULE LIST and INFO name them, so that clients detect the commands.
 *
 * The search version suits the redisvl client: it needs at least 2.8.10 to read a schema from FT.INFO, and from version
 * 8 on it would use features that Ferrite lacks.
 */
export const BUILT_IN_MODULES: readonly (readonly [name: string, version: number])[] = [
  ["search", 21_005],
  ["ReJSON", 20_803],
  ["bf", 20_802],
];

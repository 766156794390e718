/**
 * The Redis modules whose commands are built in. MODULE LIST and INFO name them, so that clients detect the commands.
 *
 * redisvl reads a schema from FT.INFO from search 2.8.10 on, and would use features that Ferrite lacks with version 8.
 */
export const BUILT_IN_MODULES: readonly (readonly [name: string, version: number])[] = [
  ["search", 21_005],
  ["ReJSON", 20_803],
  ["bf", 20_802],
];

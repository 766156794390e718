/** The versions of Redis in which replies changed, as major * 100 + minor. */
export const REDIS_7_0 = 700;
export const REDIS_7_2 = 702;
export const REDIS_7_4 = 704;
export const REDIS_8_0 = 800;
export const REDIS_8_2 = 802;
export const REDIS_8_4 = 804;
export const REDIS_8_6 = 806;

/** The path of ferrocache's /stats on the main HTTP port, where /stats has other contents. */
export const FERROCACHE_STATS_PATH = "/answers/stats";

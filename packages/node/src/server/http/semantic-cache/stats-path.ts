/** ferrocache's /stats, for those who come by Ferrite's port: there /stats is another thing. */
export const FERROCACHE_STATS_PATH = "/answers/stats";

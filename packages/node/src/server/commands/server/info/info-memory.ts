/** INFO memory */
import type { ScriptsView } from "../../../../engine/commands/views/scripts-view.ts";
import type { ServerView } from "../../server-view.ts";
import { humanBytes } from "../human-bytes.ts";
import type { InfoLine } from "./printed-section.ts";
import { memoryFigures, percentOf } from "../memory/memory-figures.ts";

export function memoryLines(server: ServerView): readonly InfoLine[] {
  const { used, peak, resident, dataset, searchIndexes, process, clients } = memoryFigures(server);
  const limit = server.dataLimitBytes();
  return [
    ["used_memory", used],
    ["used_memory_human", humanBytes(used)],
    ["used_memory_rss", resident],
    ["used_memory_rss_human", humanBytes(resident)],
    ["used_memory_process", process],
    ["used_memory_peak", peak],
    ["used_memory_peak_human", humanBytes(peak)],
    ["used_memory_peak_perc", percent(used, peak)],
    ["used_memory_overhead", used - dataset],
    ["used_memory_dataset", dataset],
    ["used_memory_dataset_perc", percent(dataset, used)],
    ["used_memory_search_indexes", searchIndexes],
    ["total_system_memory", server.process.totalSystemBytes],
    ["total_system_memory_human", humanBytes(server.process.totalSystemBytes)],
    ...scriptLines(server.replica.scripts),
    ["maxmemory", limit],
    ["maxmemory_human", humanBytes(limit)],
    ["maxmemory_policy", server.replica.settings.current.maxMemoryPolicy],
    ["mem_not_counted_for_evict", 0],
    ["mem_replication_backlog", 0],
    ["mem_total_replication_buffers", 0],
    ["mem_cluster_links", 0],
    ["mem_aof_buffer", 0],
    ["mem_fragmentation_ratio", (resident / process).toFixed(2)],
    ["mem_fragmentation_bytes", resident - process],
    ["mem_clients_normal", clients],
    ["mem_clients_slaves", 0],
    ["mem_allocator", "arena"],
    ["active_defrag_running", 0],
    ["lazyfree_pending_objects", 0],
    ["lazyfreed_objects", 0],
  ];
}

/** The sizes are those of the source texts. */
function scriptLines({ cache, libraries }: ScriptsView): readonly InfoLine[] {
  const { all } = libraries;
  const libraryBytes = all.reduce((sum, { code }) => sum + code.length, 0);
  return [
    ["used_memory_scripts_eval", cache.bytes],
    ["number_of_cached_scripts", cache.count],
    ["number_of_functions", all.reduce((sum, { functions }) => sum + functions.length, 0)],
    ["number_of_libraries", all.length],
    ["used_memory_functions", libraryBytes],
    ["used_memory_scripts", cache.bytes + libraryBytes],
    ["used_memory_scripts_human", humanBytes(cache.bytes + libraryBytes)],
  ];
}

function percent(part: number, whole: number): string {
  return `${percentOf(part, whole).toFixed(2)}%`;
}

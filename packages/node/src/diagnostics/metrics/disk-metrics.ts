/** The volume that the data directory is on. */
import { Gauge, type Registry } from "prom-client";
import { followGauge } from "./running-counter.ts";

export interface DiskSpace {
  /** For this process: what is kept for root is not in it. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

export interface DiskMetricsSource {
  space(): Promise<DiskSpace>;
  /** Writes are refused because the log lacks room, or an open file. */
  isShort(): boolean;
}

/** A disk that hangs must not keep anybody from reading the other metrics. */
const LOOK_MS_MAX = 250;

export function registerDiskMetrics(registry: Registry, disk: DiskMetricsSource): void {
  const look = new SpaceLook(() => disk.space());
  const gauges: readonly (readonly [string, string, (space: DiskSpace) => number])[] = [
    ["free", "Free space available to this node on its data volume.", (space) => space.freeBytes],
    ["size", "Size of this node's data volume.", (space) => space.sizeBytes],
  ];
  for (const [what, help, read] of gauges) {
    const gauge = new Gauge({
      name: `ferrite_disk_${what}_bytes`,
      help,
      registers: [],
      async collect() {
        const space = await look.get();
        // Nothing is said that is not known.
        this.remove();
        if (space !== null) this.set(read(space));
      },
    });
    registry.registerMetric(gauge);
  }
  followGauge(
    registry,
    {
      name: "ferrite_disk_short",
      help:
        "1 while writes are rejected (NOSPACE) because the log has run out of disk space or " +
        "file descriptors.",
    },
    () => disk.isShort(),
  );
}

/** One look for all that ask meanwhile. */
class SpaceLook {
  readonly #space: () => Promise<DiskSpace>;
  #looking: Promise<DiskSpace | null> | null = null;

  constructor(space: () => Promise<DiskSpace>) {
    this.#space = space;
  }

  /** Null when it can not be told, or not in time. */
  async get(): Promise<DiskSpace | null> {
    this.#looking ??= this.#space()
      .catch(() => null)
      .finally(() => {
        this.#looking = null;
      });
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<null>((resolve) => {
      timer = setTimeout(() => resolve(null), LOOK_MS_MAX);
    });
    try {
      return await Promise.race([this.#looking, late]);
    } finally {
      clearTimeout(timer);
    }
  }
}

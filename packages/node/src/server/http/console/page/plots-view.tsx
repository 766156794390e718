/** Plots this node's metrics since the page was opened. */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import UPlot from "uplot";
import { bytes, clock, duration, precise, whole } from "./formats.ts";
import { Result, useLoad } from "./loading.tsx";
import { growth, quantile, readMetrics, type Reading } from "./metrics-text.ts";
import { request } from "./node-api.ts";

/** Two consecutive readings. */
type Step = { before: Reading; now: Reading; seconds: number; atMs: number };
type Line = (step: Step) => number | null;
type PlotSpec = [title: string, format: (value: number) => string, lines: Record<string, Line>];

const POLL_MS = 3000;
/** Five minutes of readings. */
const STEPS_MAX = 100;
/** A shorter history does not fill the width, which would suggest a long one. */
const SPAN_MS_MIN = 60_000;
/** The lines have a gap where readings are further apart. */
const GAP_SECONDS = 10;
const HEIGHT = 56;

const level =
  (name: string): Line =>
  ({ now }) =>
    now.get(`ferrite_${name}_bytes`) ?? null;
const count = ({ before, now }: Step, name: string) => growth(before, now, `ferrite_${name}_total`);
const rate =
  (name: string): Line =>
  (step) =>
    count(step, name) / step.seconds;
const latency =
  (part: number): Line =>
  ({ before, now }) =>
    quantile(before, now, { name: "ferrite_write_duration_seconds", part });
/** The share of key lookups that needed no disk read. */
const hitRate: Line = (step) => {
  const lookups = count(step, "keyspace_hits");
  return lookups === 0 ? null : Math.max(0, 1 - count(step, "tiering_cache_misses") / lookups);
};

const PLOTS: PlotSpec[] = [
  ["Commands per second", (value) => whole.format(value), { "": rate("commands_processed") }],
  ["Write latency", (value) => duration(value * 1e6), { p50: latency(0.5), p99: latency(0.99) }],
  ["Errors per second", (value) => precise.format(value), { "": rate("error_replies") }],
  ["Keyspace memory", bytes, { "": level("keyspace_used") }],
];
const TIERING_PLOTS: PlotSpec[] = [
  ["Hot and cold data", bytes, { hot: level("tiering_hot"), cold: level("tiering_cold") }],
  ["Hit rate", (value) => `${(value * 100).toFixed(1)}%`, { "from memory": hitRate }],
  ["Segment files", bytes, { "": level("tiering_disk") }],
  ["Reclaimable disk space", bytes, { "": level("tiering_reclaimable") }],
];

export function Plots() {
  const history = useRef<Step[]>([]);
  const load = async () => {
    const now = readMetrics(await request<string>("../metrics"));
    const atMs = Date.now();
    const last = history.current.at(-1);
    const seconds = last ? (atMs - last.atMs) / 1000 : Infinity;
    const step = { before: last?.now ?? now, now, seconds, atMs };
    return (history.current = [...history.current.slice(1 - STEPS_MAX), step]);
  };
  // Cold values remain after `maxdisk` is set to 0.
  const isTiered = ({ now }: Step) =>
    now.get("ferrite_tiering_limit_bytes") || now.get("ferrite_tiering_cold_keys");
  return (
    <Result of={useLoad(load, [], POLL_MS)}>
      {(steps) => (
        <div class="plots">
          {[...PLOTS, ...(isTiered(steps.at(-1)!) ? TIERING_PLOTS : [])].map((spec) => (
            <Plot spec={spec} steps={steps} />
          ))}
        </div>
      )}
    </Result>
  );
}

/** Shows the newest values, or those under the pointer. */
function Plot({ spec: [title, format, lines], steps }: { spec: PlotSpec; steps: Step[] }) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(null);
  const [pointed, setPointed] = useState<number | null>(null);
  const series = Object.values(lines).map((line) =>
    steps.map((step) => (step.seconds > GAP_SECONDS ? null : line(step))),
  );
  useLayoutEffect(() => {
    const element = place.current!;
    const colour = (name: string) => () => getComputedStyle(element).getPropertyValue(name);
    const styles = [{ stroke: colour("--accent") }, { stroke: colour("--soft"), dash: [3, 3] }];
    const options: UPlot.Options = {
      width: element.clientWidth,
      height: HEIGHT,
      padding: [3, 3, 1, 0],
      legend: { show: false },
      axes: [{ show: false }, { show: false }],
      cursor: { y: false, drag: { x: false } },
      scales: {
        x: { time: false, range: (_, min, max) => [Math.min(min, max - SPAN_MS_MIN), max] },
        y: { range: (_, _min, max) => [0, max || 1] },
      },
      series: [{}, ...series.map((_, at) => ({ ...styles[at], width: 1.5, points: { size: 3 } }))],
      hooks: { setCursor: [({ cursor }) => setPointed(cursor.idx ?? null)] },
    };
    const made = (plot.current = new UPlot(options, [[]], element));
    const resize = () => made.setSize({ width: element.clientWidth, height: HEIGHT });
    const observer = new ResizeObserver(resize);
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, []);
  useLayoutEffect(() => plot.current!.setData([steps.map(({ atMs }) => atMs), ...series]), [steps]);
  return (
    <figure>
      <figcaption>
        {title}
        {pointed !== null && ` at ${clock(steps[pointed].atMs)}`}
      </figcaption>
      <p>
        {Object.keys(lines).map((name, at) => {
          const value = series[at].at(pointed ?? -1) ?? null;
          return (
            <span>
              <b>{value === null ? "–" : format(value)}</b> {name}
            </span>
          );
        })}
      </p>
      <div class="plot" ref={place} aria-hidden="true" />
    </figure>
  );
}

/** Formats quantities. */

export const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
export const precise = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
export const time = new Intl.DateTimeFormat(undefined, { dateStyle: "short", timeStyle: "medium" });

export function bytes(value: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** power;
  return `${scaled < 10 ? precise.format(scaled) : whole.format(scaled)} ${units[power]}`;
}

export function age(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800
    ? `${Math.floor(seconds / 3600)} h`
    : `${Math.floor(seconds / 86_400)} d`;
}

export function duration(microseconds: number): string {
  if (microseconds < 1000) return `${whole.format(microseconds)} µs`;
  const [value, unit] =
    microseconds < 1e6 ? [microseconds / 1000, "ms"] : [microseconds / 1e6, "s"];
  return `${(value < 10 ? precise : whole).format(value)} ${unit}`;
}

export function clock(atMs: number): string {
  return new Date(atMs).toLocaleTimeString();
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** Formats quantities. */

export const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
export const precise = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
export const time = new Intl.DateTimeFormat(undefined, { dateStyle: "short", timeStyle: "medium" });

/**
 * @param {number} value
 * @returns {string}
 */
export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** power;
  return `${scaled < 10 ? precise.format(scaled) : whole.format(scaled)} ${units[power]}`;
}

/**
 * @param {number} seconds
 * @returns {string}
 */
export function age(seconds) {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800
    ? `${Math.floor(seconds / 3600)} h`
    : `${Math.floor(seconds / 86_400)} d`;
}

// Numbers, times and users' text as the console shows them. An unknown value is a dash.

const UNKNOWN = "–";
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** @param {?number} value */
export const count = (value) => (value == null ? UNKNOWN : whole.format(value));

/** @param {?number} value */
export const rate = (value) => (value == null ? UNKNOWN : `${rounded.format(value)}/s`);

/** In powers of 1,024, as the command line shows them. @param {?number} value */
export function bytes(value) {
  if (value == null) return UNKNOWN;
  const units = ["B", "KB", "MB", "GB", "TB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  return `${rounded.format(value / 1024 ** power)} ${units[power]}`;
}

/** In its largest unit. @param {?number} ms */
export function duration(ms) {
  if (ms == null) return UNKNOWN;
  const [unitMs, unit] = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"]].find(([least]) => ms >= 2 * least) ?? [1000, "s"];
  return `${count(ms / unitMs)} ${unit}`;
}

/** @param {number} number @param {string} noun */
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** In UTC, like the nodes' logs. A producer may set a time that is no date. @param {number} unixMs */
export function time(unixMs) {
  const date = new Date(unixMs);
  return Number.isNaN(date.getTime()) ? String(unixMs) : date.toISOString().replace("T", " ").replace("Z", "");
}

/** Escapes control characters and those that reorder text; keeps tabs and line feeds. @param {string} text */
export function visible(text) {
  const hidden = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu;
  return text.replace(hidden, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

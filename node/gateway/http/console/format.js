// Numbers, times and users' text as the console shows them. An unknown value is a dash.

const UNKNOWN = "–";
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const precise = new Intl.NumberFormat("en", { maximumSignificantDigits: 7 });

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

/** @param {{value: ?number, isPartial?: boolean} | undefined} total @param {(value: ?number) => string} format */
export const atLeast = (total, format) => `${total?.isPartial ? "≥\u00a0" : ""}${format(total?.value)}`;

/** In its largest unit. @param {?number} ms */
export function duration(ms) {
  if (ms == null) return UNKNOWN;
  const [unitMs, unit] = [[86_400_000, "d"], [3_600_000, "h"], [60_000, "min"]].find(([least]) => ms >= 2 * least) ?? [1000, "s"];
  return `${count(ms / unitMs)} ${unit}`;
}

/** Clocks may differ by a few seconds. @param {?number} unixMs @param {number} nowMs */
export function ago(unixMs, nowMs = Date.now()) {
  if (unixMs == null) return UNKNOWN;
  const ms = nowMs - unixMs;
  return ms < -5000 ? `in ${duration(-ms)}` : `${duration(Math.max(ms, 0))} ago`;
}

/** @param {number} number @param {string} noun */
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** A measured value. @param {?number} value */
export function number(value) {
  if (value == null) return UNKNOWN;
  const size = Math.abs(value);
  if (size >= 1e15 || (size > 0 && size < 1e-6)) return value.toExponential(4).replace(/\.?0+e/, "e");
  return (size >= 1e6 ? whole : precise).format(value + 0);
}

/** In the browser's time zone. A producer may set a time that is no date. @param {number} unixMs */
export function time(unixMs) {
  const shifted = new Date(unixMs - new Date(unixMs).getTimezoneOffset() * 60_000);
  return Number.isNaN(shifted.getTime()) ? String(unixMs) : shifted.toISOString().replace("T", " ").replace("Z", "");
}

/** The browser's time zone at that time, such as "UTC+5:30". @param {number} unixMs */
export function zone(unixMs) {
  const east = -new Date(unixMs).getTimezoneOffset();
  if (!east) return "UTC";
  const minutes = Math.abs(east) % 60;
  return `UTC${east < 0 ? "-" : "+"}${Math.floor(Math.abs(east) / 60)}${minutes ? `:${String(minutes).padStart(2, "0")}` : ""}`;
}

/** @param {number} unixMs */
export const zonedTime = (unixMs) => `${time(unixMs)} ${zone(unixMs)}`;

/** To the second. @param {?number} unixMs */
export const moment = (unixMs) => (unixMs == null ? UNKNOWN : zonedTime(unixMs).replace(/\.\d{3} /, " "));

/** To the second, and without today's date. @param {?number} unixMs */
export const clock = (unixMs) => (unixMs == null ? UNKNOWN : time(unixMs).slice(0, 19).replace(time(Date.now()).slice(0, 11), ""));

/** @param {?string} value empty if unknown */
export const text = (value) => (value ? visible(value) : UNKNOWN);

/** @param {string} name such as "caught_up" */
export const words = (name) => name.replaceAll("_", " ");

/** Escapes control characters and those that reorder text; keeps tabs and line feeds. @param {string} text */
export function visible(text) {
  const hidden = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu;
  return text.replace(hidden, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

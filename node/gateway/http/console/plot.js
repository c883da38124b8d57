// Line plots of samples over time.

import { html, svg } from "./dom.js";
import { atLeast, number, time, zone, zonedTime } from "./format.js";
import { HISTORY_MS } from "./history.js";

/** @typedef {import("./history.js").Sample} Sample */
/** @typedef {import("./dom.js").Content} Content */
/** @typedef {{fromMs: number, toMs: number, low: number, high: number}} Frame the edges of a drawing */

const SIZE = 100; // of the drawing in both directions; the style sheet stretches it
const MIN_SPAN_MS = 30_000;
/** A curve with so few samples shows each as a dot. */
const MAX_DOTS = 60;

/** @param {Sample[]} samples @returns {Frame} from zero to the peak */
function recentFrame(samples) {
  const toMs = samples.at(-1)?.ms ?? 0;
  const spanMs = Math.min(Math.max(toMs - (samples[0]?.ms ?? 0), MIN_SPAN_MS), HISTORY_MS);
  return { fromMs: toMs - spanMs, toMs, low: 0, high: Math.max(0, ...samples.map((each) => each.value ?? 0)) };
}

/** @param {number} ms @param {Frame} frame */
const xOf = (ms, { fromMs, toMs }) => ((SIZE * (ms - fromMs)) / (toMs - fromMs)).toFixed(2);

/** @param {number} value @param {Frame} frame */
const yOf = (value, { low, high }) => (SIZE * (1 - (value - low) / (high - low || 1))).toFixed(2);

/** @param {Sample[]} samples @param {Frame} frame @returns {string[][][]} the points of each stretch between gaps */
function stretches(samples, frame) {
  const all = [[]];
  for (const { ms, value } of samples) {
    if (value == null) all.push([]);
    else all.at(-1).push([xOf(ms, frame), yOf(value, frame)]);
  }
  return all.filter((points) => points.length > 0);
}

/** @param {string[][]} points */
const line = (points) => `M${points[0]}L${points.join(" ")}`;

/** @param {string[]} point */
const dot = (point) => line([point]);

/** Beside whole totals, a partial one is a gap: it would look like a fall. @param {Sample[]} samples @param {Frame} frame */
function filledCurve(samples, frame) {
  const hasWhole = samples.some((each) => each.value != null && !each.isPartial);
  const parts = stretches(samples.map((each) => (hasWhole && each.isPartial ? {} : each)), frame);
  const area = (points) => `${line(points)}V${SIZE}H${points[0][0]}Z`;
  return [
    svg("path", { class: "area", d: parts.map(area).join("") }),
    svg("path", { class: "line", d: parts.map(line).join("") }),
  ];
}

const drawing = { viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: "none" };

/** For a table cell that has the latest value beside it. @param {Sample[]} samples */
export function sparkline(samples) {
  return svg("svg", { ...drawing, class: "sparkline", "aria-hidden": "true" }, filledCurve(samples, recentFrame(samples)));
}

/**
 * The labels are evenly spaced, from the top and from the left.
 * @param {{caption: Content, yLabels: Content[], xLabels: Content[], rules: number, style?: string}} parts
 * @param {import("./dom.js").Attributes} attributes of the drawing @param {...Content} curves
 */
function figure({ caption, yLabels, xLabels, rules, style = "" }, attributes, ...curves) {
  const axis = (name, labels) => html("div", { class: name, "aria-hidden": "true" }, labels.map((each) => html("span", {}, each)));
  const grid = Array.from({ length: rules }, (_, index) => `M0 ${(SIZE * index) / (rules - 1)}H${SIZE}`).join("");
  return html("figure", { class: `card plot ${style}` },
    html("figcaption", {}, caption), axis("y-axis", yLabels),
    svg("svg", { ...drawing, role: "img", ...attributes }, svg("path", { class: "grid", d: grid }), curves),
    axis("x-axis", xLabels));
}

/** The last minutes of a value. @param {string} title @param {Sample[]} samples @param {(value: ?number) => string} format */
export function plot(title, samples, format) {
  const frame = recentFrame(samples);
  const seconds = Math.round((frame.toMs - frame.fromMs) / 1000);
  const span = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
  const caption = [title, html("strong", {}, atLeast(samples.at(-1), format))];
  return figure({ caption, yLabels: [frame.high > 0 && format(frame.high), "0"], xLabels: [`${span} ago`, "now"], rules: 3 },
    { "aria-label": `${title} over the last ${span}; at most ${format(frame.high)}` }, filledCurve(samples, frame));
}

/** Round values that enclose `least` and `most`, the highest first. @param {number} least @param {number} most */
function ticks(least, most) {
  const size = Math.max(Math.abs(least), Math.abs(most));
  const rough = Math.max(most / 4 - least / 4, size * 1e-6) * (least === most ? 1e4 : 1) || 1;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * [1, 2, 5, 10].find((each) => each * power >= rough);
  const margin = least === most ? 1 : 0;
  const [first, last] = [Math.floor(least / step) - margin, Math.ceil(most / step) + margin];
  return Array.from({ length: last - first + 1 }, (_, index) => (last - index) * step);
}

/** As much of the local time as tells five labels apart. @param {Frame} frame */
function timeLabels({ fromMs, toMs }) {
  const spanMs = toMs - fromMs;
  const cuts = [[10_000, 11, 23], [20 * 60_000, 11, 19], [86_400_000, 11, 16], [30 * 86_400_000, 5, 16], [Infinity, 0, 10]];
  const [, start, end] = cuts.find(([mostMs]) => spanMs < mostMs);
  return [0, 1, 2, 3, 4].map((index) => time(Math.round(fromMs + (spanMs * index) / 4)).slice(start, end));
}

/**
 * Several curves over a time range. The class `series-N` gives each its colour.
 * @param {string} title @param {Sample[][]} curves at least one has a sample @param {{fromMs: number, toMs: number}} range
 * @param {{ms: number, otherMs?: number, points: (?Sample)[]} | null} cursor with `otherMs`, a selected span
 */
export function rangePlot(title, curves, range, cursor) {
  const values = curves.flat().map((each) => each.value).filter((value) => value != null);
  const [least, most] = [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
  const levels = ticks(least, most);
  const frame = { ...range, low: levels.at(-1), high: levels[0] };
  const curve = (samples, index) => {
    const parts = stretches(samples, frame);
    const dotted = samples.length <= MAX_DOTS ? parts : parts.filter((points) => points.length === 1);
    return svg("g", { class: `series-${index}` },
      svg("path", { class: "line", d: parts.map(line).join("") }),
      svg("path", { class: "line dots", d: dotted.flat().map(dot).join("") }),
      svg("path", { class: "line marked", d: stretches([cursor?.points[index] ?? {}], frame).map(line).join("") }));
  };
  const span = `${time(range.fromMs).slice(0, -4)} to ${time(range.toMs).slice(0, -4)} ${zone(range.toMs)}`;
  const caption = [html("strong", {}, title), html("span", {}, cursor ? zonedTime(cursor.ms) : span)];
  const band = cursor && `M${xOf(cursor.ms, frame)} 0V${SIZE}H${xOf(cursor.otherMs ?? cursor.ms, frame)}V0Z`;
  return figure({ caption, yLabels: levels.map(number), xLabels: timeLabels(frame), rules: levels.length, style: "range" },
    { tabindex: 0, "aria-label": `${title} from ${span}; between ${number(least)} and ${number(most)}` },
    curves.map(curve), band && svg("path", { class: "cursor", d: band }));
}

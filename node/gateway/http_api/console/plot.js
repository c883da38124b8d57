// Line plots of samples over time.

import { html, svg } from "./dom.js";
import { HISTORY_MS } from "./history.js";

/** @typedef {import("./history.js").Sample} Sample */

const SIZE = 100; // of the drawing in both directions; the style sheet stretches it
const MIN_SPAN_MS = 30_000;

/** @param {Sample[]} samples */
function spanMs(samples) {
  const covered = samples.length > 0 ? samples.at(-1).ms - samples[0].ms : 0;
  return Math.min(Math.max(covered, MIN_SPAN_MS), HISTORY_MS);
}

/** @param {Sample[]} samples */
const peak = (samples) => Math.max(0, ...samples.map((each) => each.value ?? 0));

/** @param {Sample[]} samples @param {number} top @returns {number[][][]} the points of each stretch between gaps */
function stretches(samples, top) {
  const span = spanMs(samples);
  const all = [[]];
  for (const { ms, value } of samples) {
    const x = SIZE * (1 - (samples.at(-1).ms - ms) / span);
    if (value == null) all.push([]);
    else all.at(-1).push([x, SIZE * (1 - value / (top || 1))].map((each) => each.toFixed(1)));
  }
  return all.filter((points) => points.length > 0);
}

/** @param {Sample[]} samples @param {number} top */
function curve(samples, top) {
  const parts = stretches(samples, top);
  const line = (points) => `M${points[0]}L${points.join(" ")}`;
  const area = (points) => `${line(points)}V${SIZE}H${points[0][0]}Z`;
  return [
    svg("path", { class: "area", d: parts.map(area).join("") }),
    svg("path", { class: "line", d: parts.map(line).join("") }),
  ];
}

const drawing = { viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: "none" };

/** For a table cell that has the latest value beside it. @param {Sample[]} samples */
export function sparkline(samples) {
  return svg("svg", { ...drawing, class: "sparkline", "aria-hidden": "true" }, curve(samples, peak(samples)));
}

/** @param {string} title @param {Sample[]} samples @param {(value: ?number) => string} format */
export function plot(title, samples, format) {
  const top = peak(samples);
  const seconds = Math.round(spanMs(samples) / 1000);
  const span = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
  const description = `${title} over the last ${span}; at most ${format(top)}`;
  return html("figure", { class: "card plot" },
    html("figcaption", {}, title, html("strong", {}, format(samples.at(-1)?.value))),
    html("div", { class: "y-axis", "aria-hidden": "true" }, html("span", {}, top > 0 && format(top)), html("span", {}, "0")),
    svg("svg", { ...drawing, role: "img", "aria-label": description },
      svg("path", { class: "grid", d: `M0 0H${SIZE}M0 ${SIZE / 2}H${SIZE}M0 ${SIZE}H${SIZE}` }), curve(samples, top)),
    html("div", { class: "x-axis", "aria-hidden": "true" }, html("span", {}, `${span} ago`), html("span", {}, "now")));
}

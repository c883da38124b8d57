// The list of links to other meshes, and the page of one link.

import { get } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { plot, sparkline } from "./plot.js";
import { advice, badge, factList, link, table } from "./widgets.js";

/** @typedef {import("./history.js").History} History */

const TONES = { caught_up: "good", stalled: "bad", paused: "warn" };

/** @param {object} shown */
const stateBadge = (shown) => badge(TONES[shown.state] ?? "plain", shown.state.replace("_", " "));

/** @param {?number} value */
const byteRate = (value) => (value == null ? format.bytes(value) : `${format.bytes(value)}/s`);

/** @param {object} shown */
const catchUp = (shown) => format.duration(shown.state === "catching_up" ? shown.catch_up_ms : null);

/** @param {string} title @param {{reason: string, message: string, since_ms: ?number}} stall */
function stallCard(title, stall) {
  return html("section", { class: "card health bad stall" },
    html("h2", {}, title),
    html("div", {}, badge("bad", format.visible(stall.reason)), " ", advice(stall.message)),
    stall.since_ms && html("p", { class: "hint" }, `Since ${format.moment(stall.since_ms)}`));
}

/** @param {object} shown */
function copies(shown) {
  const parts = ["push", "pull"].filter((verb) => shown[verb].length > 0);
  return parts.map((verb) => `${verb} ${shown[verb].join(", ")}`).join("; ");
}

/** @param {History} history @returns {import("./main.js").Page} */
export function linksPage(history) {
  const columns = [
    { title: "Link", cell: (each) => link("links", each.link) },
    { title: "State", cell: stateBadge },
    { title: "Remote", optional: true, cell: (each) => each.remotes.join(", ") },
    { title: "Rate", numeric: true, optional: true, cell: (each) => byteRate(each.rate) },
    { title: "Catches up in", numeric: true, optional: true, cell: catchUp },
    { title: "Lag", numeric: true, cell: (each) => [sparkline(history.series(`link-lag:${each.link}`)), format.count(each.lag_records)] },
  ];
  const element = html("div");
  async function refresh() {
    const { links } = await get(["links"]);
    for (const each of links) history.add(`link-lag:${each.link}`, each.lag_records);
    update(element,
      links.filter((each) => each.stall).map((each) => stallCard(`${each.link} is stalled`, each.stall)),
      table("Links", columns, links,
        ["There are no links. ", html("code", {}, "sedge link create NAME --remote HOST:PORT --push TOPIC"), " makes one."]),
      links.length > 0 && html("p", { class: "hint" }, "Lag is the number of records that the receiver does not have yet."));
  }
  return { title: "Links", element, refresh };
}

/** @param {object} shown */
function facts(shown) {
  const priorities = shown.topic_priorities.map((each) => `, ${each.priority} for ${each.pattern}`).join("");
  return [
    ["State", stateBadge(shown)],
    ["Catches up in", catchUp(shown)],
    ["Remote", `${shown.remotes.join(", ")} (${shown.public_key ? "encrypted" : "not encrypted"})`],
    ["Last contact", shown.last_contact_ms ? format.moment(shown.last_contact_ms) : "never"],
    ["Runs on", shown.node ?? "–"],
    ["Copies", copies(shown)],
    ["Key prefix", shown.key_prefix ? format.visible(shown.key_prefix) : "none"],
    ["Copied", `${format.plural(shown.copied_records, "record")}, ${format.bytes(shown.copied_bytes)}`],
    ["On the wire", `${format.bytes(shown.wire_bytes)}, or ${format.bytes(shown.monthly_wire_bytes)} a month`],
    ["Sends", shown.every_ms ? `every ${shown.every_ms / 1000} s` : "at once"],
    ["Rate limit", shown.rate_limit ? byteRate(shown.rate_limit) : "none"],
    ["Priority", `${shown.priority}${priorities}`],
    ["Keep until sent", shown.keep_until_sent ? "yes" : "no"],
  ];
}

const TOPIC_COLUMNS = [
  { title: "Topic here", cell: (each) => link("topics", each.direction === "push" ? each.topic : each.target) },
  { title: "Direction", cell: (each) => (each.direction === "push" ? "push →" : "← pull") },
  { title: "Topic there", optional: true, cell: (each) => format.visible(each.direction === "push" ? each.target : each.topic) },
  { title: "Stall", cell: (each) => (each.stall ? badge("bad", format.visible(each.stall.reason)) : "–") },
  { title: "Dropped unsent", numeric: true, optional: true, cell: (each) => format.count(each.gaps.records) },
  { title: "Lag", numeric: true, cell: (each) => format.count(each.lag_records) },
];

/** @param {History} history @param {string} name @returns {import("./main.js").Page} */
export function linkPage(history, name) {
  const element = html("div");
  async function refresh() {
    const shown = await get(["links", name]);
    history.add(`link-lag:${name}`, shown.lag_records);
    history.add(`link-rate:${name}`, shown.rate);
    update(element,
      shown.stall && stallCard("The link is stalled", shown.stall),
      html("div", { class: "plots" },
        plot("Lag in records", history.series(`link-lag:${name}`), format.count),
        plot("Rate on the wire", history.series(`link-rate:${name}`), byteRate)),
      factList(facts(shown)),
      html("h2", {}, "Topics"),
      table("Topics", TOPIC_COLUMNS, shown.topics, "No topic matches yet."));
  }
  return { title: `Link ${name}`, element, refresh };
}

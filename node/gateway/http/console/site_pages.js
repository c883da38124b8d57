// The list of the sites that have a link to this mesh, and the page of one site.

import { address } from "./address.js";
import { change, get } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { isAdmin } from "./permissions.js";
import {
  actionButton, advice, badge, confirmDialog, factList, field, filteredList, link, notice, onActions, openDialog,
  table, tally, textInput,
} from "./widgets.js";

/** A longer table makes each refresh slow. The filter searches all sites. */
const MAX_ROWS = 200;
/** For a slow line. */
const LEEWAY_MS = 3000;
/** In the order of the list. */
const TONES = { silent: "bad", overdue: "warn", catching_up: "warn", heard: "plain", caught_up: "good" };
const STATES = Object.keys(TONES);
const collator = new Intl.Collator("en", { numeric: true });

/** The hub gives a site some minutes before it calls it silent, but its last report is out of date sooner. @param {object} site */
function asOfNow(site) {
  const isOverdue = site.state !== "silent" && hasReported(site) && site.silent_ms > 1.25 * site.interval_ms + LEEWAY_MS;
  return isOverdue ? { ...site, state: "overdue" } : site;
}

/** A site with problems is not green, since a phone hides their column. @param {object} site */
const stateBadge = ({ state, problems }) =>
  badge(state === "caught_up" && problems.length > 0 ? "warn" : TONES[state] ?? "plain", format.words(state));

/** @param {object} site */
const problemBadges = ({ problems }) => problems.map((kind) => [badge("warn", format.visible(kind)), " "]);

/** Silent and overdue sites come first, and then those with problems. @param {object} site */
const rank = ({ state, problems }) => Math.min(STATES.indexOf(state), problems.length > 0 ? STATES.indexOf("overdue") + 0.5 : Infinity);

/** @param {object} site */
const searchText = ({ name, state, release, problems }) => [name, format.words(state), release, ...problems].join("\n");

/** A site that has sent no report has unknown counts, not zeros. @param {object} site */
const hasReported = ({ interval_ms }) => interval_ms != null;

/** @param {object} site */
const boxes = ({ usage }) => (usage ? `${usage.living_boxes} of ${usage.boxes}` : "–");

/** @param {object[]} sites @param {boolean} isFiltered @param {number} nowMs by the hub's clock */
function siteTable(sites, isFiltered, nowMs) {
  const columns = [
    { title: "Site", cell: (each) => link("sites", each.name) },
    { title: "Last heard", numeric: true, cell: (each) => (each.last_heard_ms == null ? "never" : format.ago(each.last_heard_ms, nowMs)) },
    { title: "State", cell: stateBadge },
    { title: "Complete until", numeric: true, optional: true, cell: (each) => format.clock(each.complete_until_ms) },
    { title: "Lag", numeric: true, optional: true, cell: (each) => format.count(hasReported(each) ? each.lag_records : null) },
    { title: "Boxes", numeric: true, optional: true, cell: boxes },
    { title: "Devices", numeric: true, optional: true, cell: ({ usage }) => format.count(usage?.devices) },
    { title: "Disk free", numeric: true, optional: true, cell: ({ usage }) => format.bytes(usage?.disk_free_bytes) },
    { title: "This month", numeric: true, optional: true, cell: ({ usage }) => format.bytes(usage?.month_bytes) },
    { title: "Release", optional: true, cell: (each) => format.text(each.release) },
    { title: "Problems", optional: true, cell: problemBadges },
  ];
  return [
    table("Sites", columns, sites.slice(0, MAX_ROWS), isFiltered ? "No site matches."
      : advice("No site has a link to this mesh. `sedge site add` makes a site's ticket.")),
    sites.length > MAX_ROWS && html("p", { class: "hint" },
      `These are the first ${MAX_ROWS} of ${format.count(sites.length)} sites. The filter finds the others.`),
  ];
}

/** @param {object[]} expectations @param {boolean} mayChange */
function expectationTable(expectations, mayChange) {
  return table("Expectations", [
    { title: "Sites", cell: (each) => format.visible(each.pattern) },
    { title: "Heard within", numeric: true, cell: (each) => format.duration(each.within_ms) },
    mayChange && { title: "Change", numeric: true, cell: ({ pattern }) =>
      actionButton("forget", "Forget", { class: "small", "data-name": pattern, "aria-label": `Forget ${pattern}` }) },
  ].filter(Boolean), expectations, advice("There are none. `sedge site expect PATTERN --within 1h` sets how long a site may be silent."));
}

/** @param {string} name to begin with @param {Element} outcome gets the node's warnings */
function expectSites(name, outcome) {
  const pattern = textInput({ name: "pattern", value: name, required: true, placeholder: "oslo, or oslo*" });
  const within = textInput({ name: "within", required: true, placeholder: "such as 1h" });
  openDialog("Expect to hear from sites", [field("Site or pattern", pattern), field("Within", within)], "Save", async () => {
    const body = JSON.stringify({ pattern: pattern.value.trim(), within: within.value.trim() });
    const { warnings } = await change("POST", ["sites", "expectations"], { body });
    update(outcome, warnings.map((each) => notice(advice(each))));
  });
}

/** @param {string} name of a site, or an expectation's pattern @param {() => void} [onDone] */
function forgetSite(name, onDone) {
  confirmDialog(`Forget ${format.visible(name)}?`,
    "This removes the site and the expectation that have exactly this name. No record is deleted. A site that is heard again returns to the list.",
    "Forget", () => change("DELETE", ["sites", name], {}).then(onDone));
}

/** @param {object} session @returns {import("./main.js").Page} */
export function sitesPage(session) {
  let nowMs = 0;
  const list = filteredList("Filter by name, state, release or problem", searchText, (...shown) => siteTable(...shown, nowMs));
  const [head, foot, outcome] = [html("div"), html("div"), html("div", { role: "status" })];
  async function refresh() {
    const listed = await get(["sites"]);
    const sites = listed.sites.map(asOfNow);
    nowMs = listed.now_ms;
    update(head, listed.warnings.map((each) => notice(advice(each))), tally(TONES, sites));
    list.show(sites.sort((a, b) => rank(a) - rank(b) || collator.compare(a.name, b.name)));
    update(foot, html("h2", {}, "Expectations"), expectationTable(listed.expectations, isAdmin(session)),
      isAdmin(session) && html("p", {}, actionButton("expect", "Expect sites")));
  }
  onActions(foot, { expect: () => expectSites("", outcome), forget: ({ name }) => forgetSite(name) });
  return { title: "Sites", element: html("div", {}, head, list.element, foot, outcome), refresh };
}

/** @param {object} site */
function facts(site) {
  const reported = (content) => (hasReported(site) ? content : "–");
  return [
    ["Last heard", site.last_heard_ms == null ? "never" : format.moment(site.last_heard_ms)],
    ["State", stateBadge(site)],
    ["Expected within", format.duration(site.expected_within_ms)],
    ["Keep-alive or round", format.duration(site.interval_ms)],
    ["Complete until", format.moment(site.complete_until_ms)],
    ["Lag", reported(`${format.plural(site.lag_records, "record")}, ${format.bytes(site.lag_bytes)}`)],
    ["Dropped unsent", reported(format.plural(site.gap_records, "record"))],
    ["Problems", reported(site.problems.length > 0 ? problemBadges(site) : "none")],
    ["Boxes up", boxes(site)],
    ["Devices", site.usage ? `${format.count(site.usage.devices)} connected, ${format.count(site.usage.absent_devices)} absent` : "–"],
    ["Waiting for absent devices", site.usage ? format.plural(site.usage.waiting_messages, "message") : "–"],
    ["Disk free", format.bytes(site.usage?.disk_free_bytes)],
    ["On the line this month", format.bytes(site.usage?.month_bytes)],
    ["Release", format.text(site.release)],
    ["Mesh id", format.text(site.mesh_id)],
  ];
}

/** @param {object} site */
function silenceCard(site) {
  return html("section", { class: `card health stall ${TONES[site.state]}` },
    html("h2", {}, site.last_heard_ms == null ? "Expected, but never heard" : `Silent for at least ${format.duration(site.silent_ms)}`),
    html("p", {}, advice("If the site is running, `sedge link list` there shows why its link is stalled."),
      hasReported(site) && " The figures below are from its last report."));
}

/** @param {object} session @param {string} name @returns {import("./main.js").Page} */
export function sitePage(session, name) {
  const [element, outcome] = [html("div"), html("div", { role: "status" })];
  async function refresh() {
    const site = asOfNow(await get(["sites", name]));
    update(element,
      html("div", {}, ["silent", "overdue"].includes(site.state) && silenceCard(site)),
      factList(facts(site)),
      html("p", { class: "hint" }, site.state === "heard"
        ? "This site has sent no report yet."
        : "This mesh has all that the site pushes from before “complete until”."),
      isAdmin(session) && html("div", { class: "controls" }, actionButton("expect", "Expect this site"), actionButton("forget", "Forget")));
  }
  onActions(element, {
    expect: () => expectSites(name, outcome),
    forget: () => forgetSite(name, () => location.assign(address(["sites"]))),
  });
  return { title: `Site ${format.visible(name)}`, element: html("div", {}, element, outcome), refresh };
}

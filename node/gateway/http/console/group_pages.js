// The list of consumer groups, and the page of one group.

import { get, getList } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { moveGroup } from "./move_group.js";
import { plot, sparkline } from "./plot.js";
import { actionButton, bar, filteredList, internalLast, link, listLimit, onActions, table } from "./widgets.js";

/** @typedef {import("./history.js").History} History */

/** @param {History} history @returns {import("./main.js").Page} */
export function groupsPage(history) {
  const columns = [
    { title: "Group", cell: (group) => link("groups", group.group) },
    { title: "Members", numeric: true, cell: (group) => format.count(group.members) },
    { title: "Lag", numeric: true, cell: (group) => [sparkline(history.series(`lag:${group.group}`)), format.count(group.lag)] },
  ];
  const none = () => ["There are no groups. ", html("code", {}, "sedge consume TOPIC -g NAME"), " starts one."];
  const list = filteredList("Find a group", (group) => group.group,
    (groups, isFiltered) => table("Groups", columns, groups, isFiltered ? "No group matches." : none()));
  const footer = html("div");
  async function refresh() {
    const { items, more } = await getList("groups", "group");
    for (const group of items) history.add(`lag:${group.group}`, group.lag);
    list.show(items);
    update(footer, html("p", { class: "hint" }, "Lag is the number of records after the group's committed offsets."),
      listLimit("groups", more));
  }
  return { title: "Groups", element: html("div", {}, list.element, footer), refresh };
}

/** @param {History} history @param {string} name @returns {import("./main.js").Page} */
export function groupPage(history, name) {
  const element = html("div");
  let group = null;
  async function refresh() {
    group = await get(["groups", name]);
    const { members, partitions, classic } = group;
    const lags = partitions.filter((each) => each.committed != null).map((each) => each.lag);
    const largest = lags.reduce((most, lag) => Math.max(most, lag ?? 0), 0);
    history.addTotal(`lag:${name}`, lags);
    update(element,
      classic && html("p", { class: "hint" }, `A Kafka group (${classic.protocol_type}): ${classic.state}, generation ${classic.generation}.`),
      plot("Lag in records", history.series(`lag:${name}`), format.count),
      html("h2", {}, "Partitions"),
      table("Partitions", [
        { title: "Partition", cell: (each) => [link("topics", each.topic), `/${each.partition}`] },
        { title: "Member", optional: true, cell: (each) => each.member ?? "–" },
        { title: "Committed", numeric: true, cell: (each) => format.count(each.committed) },
        { title: "End", numeric: true, optional: true, cell: (each) => format.count(each.end) },
        { title: "Lag", numeric: true, cell: (each) => [bar("Lag", each.lag, largest), format.count(each.lag)] },
      ], internalLast(partitions), "The group has committed no offsets."),
      partitions.length > 0 && html("p", { class: "controls" }, actionButton("move", "Move the group", { disabled: members.length > 0 }),
        members.length > 0 && html("span", { class: "hint" }, "Stop its members first.")),
      html("h2", {}, "Members"),
      table("Members", [
        { title: "Member", cell: (each) => [each.member, each.instance && ` (static: ${each.instance})`] },
        { title: "Topics", cell: (each) => each.topics.join(", ") },
        { title: "Partitions", numeric: true, cell: (each) => format.count(each.partitions.length) },
      ], members, "No member is reading."));
  }
  onActions(element, { move: () => moveGroup(name, () => internalLast(group.partitions)) });
  return { title: `Group ${name}`, element, refresh };
}

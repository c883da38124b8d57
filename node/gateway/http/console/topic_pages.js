// The list of topics, and the page of one topic.

import { address } from "./address.js";
import { getTopic, getTopics } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { total } from "./history.js";
import { mayCreateTopics, NO_RIGHTS, rightsOn } from "./permissions.js";
import { plot, sparkline } from "./plot.js";
import {
  badge, bar, button, filteredList, internalLast, link, listLimit, onActions, table, topicTabs, unknownPartitions,
} from "./widgets.js";
import { createTopic, editTopicSetting } from "./write_dialogs.js";

/** @typedef {import("./history.js").History} History */

/** @param {object[]} partitions */
function stateBadge(partitions) {
  if (partitions.some((each) => !each.leader)) return badge("bad", "no leader");
  if (partitions.some((each) => each.moving_to)) return badge("plain", "moving");
  if (partitions.some((each) => each.isr.length < each.replicas.length)) return badge("warn", "out of sync");
  return badge("good", "in sync");
}

/** Compaction leaves offsets without records. @param {object} topic */
function recordCount({ partitions, config }) {
  return config.cleanup?.includes("compact") ? null : total(partitions.map((each) => each.high_watermark && each.high_watermark - each.start));
}

/** @param {History} history @param {object[]} topics @param {boolean} isFiltered */
function topicTable(history, topics, isFiltered) {
  const size = ({ topic }) => history.latest(`bytes:${topic}`);
  const largest = Math.max(0, ...topics.map((topic) => size(topic).value));
  const replicas = ({ partitions: [first] }) => (first.moving_to ?? first.replicas).length;
  const rates = ({ topic }) => [sparkline(history.series(`rate:${topic}`)), format.atLeast(history.latest(`rate:${topic}`), format.rate)];
  return table("Topics", [
    { title: "Topic", cell: (topic) => link("topics", topic.topic) },
    { title: "State", cell: (topic) => stateBadge(topic.partitions) },
    { title: "Partitions", numeric: true, optional: true, cell: (topic) => format.count(topic.partitions.length) },
    { title: "Replicas", numeric: true, optional: true, cell: replicas },
    { title: "Records", numeric: true, optional: true, cell: (topic) => format.atLeast(recordCount(topic), format.count) },
    { title: "Written", numeric: true, cell: rates },
    { title: "Size", numeric: true, cell: (topic) => [bar("Size", size(topic).value, largest), format.atLeast(size(topic), format.bytes)] },
  ], topics, isFiltered ? "No topic matches." : ["There are no topics. ", html("code", {}, "sedge topic create NAME"), " makes one."]);
}

/** @param {object} session @param {History} history @returns {import("./main.js").Page} */
export function topicsPage(session, history) {
  const head = html("div");
  const list = filteredList("Find a topic", (topic) => topic.topic, (...shown) => topicTable(history, ...shown));
  const footer = html("div");
  const create = button("Create a topic", createTopic, { name: "create", class: "actions" });
  mayCreateTopics(session).then((may) => may && list.controls.append(create));
  async function refresh() {
    const { items, more } = await getTopics();
    history.addTopics({ items, more });
    update(head, unknownPartitions(items), html("div", { class: "plots" },
      plot("Records written", history.series("rate"), format.rate),
      plot("Size of all topics", history.series("bytes"), format.bytes)));
    list.show(internalLast(items));
    update(footer, listLimit("topics", more));
  }
  return { title: "Topics", element: html("div", {}, head, list.element, footer), refresh };
}

const PARTITION_COLUMNS = [
  { title: "Partition", numeric: true, cell: (each) => each.partition },
  { title: "State", cell: (each) => stateBadge([each]) },
  { title: "Leader", cell: (each) => each.leader ?? "–" },
  { title: "Replicas", optional: true, cell: (each) => [each.replicas.join(", "), each.moving_to && ` → ${each.moving_to.join(", ")}`] },
  { title: "In sync", optional: true, cell: (each) => each.isr.join(", ") },
  { title: "Start", numeric: true, optional: true, cell: (each) => format.count(each.start) },
  { title: "End", numeric: true, cell: (each) => format.count(each.high_watermark) },
  { title: "Size", numeric: true, optional: true, cell: (each) => format.bytes(each.bytes) },
];

const STABLE_END_COLUMN = { title: "Stable end", numeric: true, cell: (each) => format.count(each.stable_end ?? each.high_watermark) };

/** @param {object[]} partitions */
function partitionTable(partitions) {
  if (partitions.every((each) => each.stable_end == null)) return table("Partitions", PARTITION_COLUMNS, partitions);
  return [
    table("Partitions", [...PARTITION_COLUMNS, STABLE_END_COLUMN], partitions),
    html("p", { class: "hint" }, "Readers of committed records wait at the stable end for an ",
      html("a", { href: address(["transactions"]) }, "open transaction"), "."),
  ];
}

const CONFIG_COLUMNS = [{ title: "Key", cell: ([key]) => key }, { title: "Value", cell: ([, value]) => value }];

const EDIT_COLUMN = { title: "Change", numeric: true, cell: ([key]) =>
  html("button", { type: "button", class: "small", "data-action": "edit", "data-name": key, "aria-label": `Edit ${key}` }, "Edit") };

/** @param {object} session @param {History} history @param {string} name @returns {import("./main.js").Page} */
export function topicPage(session, history, name) {
  const element = html("div");
  let topic = null;
  let rights = NO_RIGHTS;
  const draw = () => update(element,
    unknownPartitions([topic]),
    html("div", { class: "plots" },
      plot("Records written", history.series(`rate:${name}`), format.rate),
      plot("Size of one copy", history.series(`bytes:${name}`), format.bytes)),
    html("h2", {}, "Partitions"),
    partitionTable(topic.partitions),
    html("h2", {}, "Configuration"),
    table("Configuration", rights.mayManage ? [...CONFIG_COLUMNS, EDIT_COLUMN] : CONFIG_COLUMNS, Object.entries(topic.config)),
    rights.mayManage && html("p", {}, html("button", { type: "button", "data-action": "edit" }, "Set another key")));
  async function refresh() {
    [topic, rights] = await Promise.all([getTopic(name), rightsOn(session, name)]);
    history.addTopic(topic);
    draw();
  }
  onActions(element, { edit: (data) => editTopicSetting(topic, data.name) });
  return { title: `Topic ${name}`, element: html("div", {}, topicTabs(name, ""), element), refresh };
}

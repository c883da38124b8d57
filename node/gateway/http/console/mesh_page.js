// The front page: health, free disk, lagging groups, the nodes, and the moves under way.

import { address } from "./address.js";
import { change, get, getList, getMetrics, getTopics } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { condition, nodeRoles, replicationLinks } from "./mesh_model.js";
import { meshPicture } from "./mesh_picture.js";
import { isAdmin } from "./permissions.js";
import { plot, sparkline } from "./plot.js";
import {
  actionButton, advice, badge, bar, confirmDialog, internalLast, link, listLimit, onActions, table, unknownPartitions,
} from "./widgets.js";

const MAX_SUBJECTS = 6;
const MAX_LAGGING_GROUPS = 5;
/** The metrics of a large node are long, and a disk fills slowly. */
const DISK_REFRESH_MS = 10_000;

/** One item for each kind, because a dead node can cause thousands of problems. @param {object[]} problems */
function problemItems(problems, tone) {
  return [...new Set(problems.map((each) => each.kind))].map((kind) => {
    const found = problems.filter((each) => each.kind === kind);
    const subjects = found.slice(0, MAX_SUBJECTS).map((each) => each.subject).join(", ");
    const rest = found.length > MAX_SUBJECTS && ` and ${format.count(found.length - MAX_SUBJECTS)} more`;
    return html("li", {}, badge(tone, kind), " ", html("strong", {}, format.visible(subjects), rest),
      html("p", {}, found.length > 1 && `For ${format.visible(found[0].subject)}: `, advice(found[0].message)));
  });
}

/** @param {object} health */
function healthCard({ healthy, problems, notes = [] }) {
  const items = [...problemItems(problems, healthy ? "warn" : "bad"), ...problemItems(notes, "plain")];
  return html("section", { class: `card health ${healthy ? "good" : "bad"}` },
    html("h2", { role: "status" }, healthy ? "The mesh is healthy" : "The mesh needs attention"),
    items.length > 0 && html("ul", {}, items));
}

/** @param {object[]} losses @param {boolean} mayChange */
function lossTable(losses, mayChange) {
  return table("Losses", [
    { title: "Of", cell: (each) => format.visible(each.topic || each.subject) },
    { title: "Records", numeric: true, cell: (each) => (each.records > 0 ? format.count(each.records) : "unknown") },
    { title: "For", cell: (each) => format.visible(each.reader || "all readers") },
    { title: "Cause", cell: (each) => advice(each.message) },
    mayChange && { title: "Change", numeric: true, cell: ({ id }) =>
      id && actionButton("acknowledge", "Acknowledge", { class: "small", "data-id": id, "aria-label": `Acknowledge loss ${id}` }) },
  ].filter(Boolean), losses);
}

/** @param {string} id */
function acknowledgeLoss(id) {
  confirmDialog("Acknowledge this loss?", "The records stay lost, and health no longer reports them.", "Acknowledge",
    () => change("DELETE", ["losses", id], {}));
}

/** @param {Record<string, string>} labels */
function ownLabels(labels) {
  const given = Object.entries(labels).filter(([key]) => !key.startsWith("sedge."));
  return format.visible(given.map(([key, value]) => `${key}=${value}`).join(" "));
}

const NODE_COLUMNS = [
  { title: "Node", cell: (role) => html("strong", {}, role.node.node) },
  { title: "State", cell: (role) => badge(condition(role).tone, condition(role).text) },
  { title: "Leads", numeric: true, cell: (role) => format.count(role.leads) },
  { title: "Replicas", numeric: true, cell: (role) => format.count(role.replicas) },
  { title: "Size", numeric: true, optional: true, cell: (role) => format.atLeast(role.bytes, format.bytes) },
  { title: "Voter", optional: true, cell: (role) => (role.node.voter ? "yes" : "no") },
  { title: "Address", optional: true, cell: (role) => role.node.address },
  { title: "Version", optional: true, cell: (role) => role.node.version },
  { title: "Labels", optional: true, cell: (role) => ownLabels(role.node.labels) },
];

const MOVE_COLUMNS = [
  { title: "Partition", cell: (move) => [link("topics", move.topic), `/${move.partition}`] },
  { title: "From", optional: true, cell: (move) => move.from.join(", ") },
  { title: "To", cell: (move) => move.to.join(", ") },
  { title: "State", cell: (move) => [move.state, move.reason && `: ${format.visible(move.reason)}`] },
  { title: "Copied", numeric: true, cell: (move) => [
    bar("Copied", move.bytes_copied, move.bytes_total), `${format.bytes(move.bytes_copied)} of ${format.bytes(move.bytes_total)}`] },
];

/** @param {string} node @param {?Map<string, number>} metrics of that node, the only one whose disk the API shows */
function diskCard(node, metrics) {
  const [free, used, budget, isFull] = ["free_bytes", "used_bytes", "budget_bytes", "full"].map((name) => metrics?.get(`sedge_disk_${name}`));
  if (free == null) return html("p", { class: "card empty" }, `Free disk is unknown, because ${node} does not show it in its metrics.`);
  const left = budget > 0 ? Math.min(free, Math.max(0, budget - used)) : free;
  return html("div", { class: "card disk" },
    html("p", {}, html("strong", {}, format.bytes(left)), ` free on ${node} `, isFull > 0 && badge("bad", "full")),
    bar("Used by Sedge", used, used + left),
    html("p", { class: "hint" }, `Sedge uses ${format.bytes(used)}`,
      budget > 0 && ` of its budget of ${format.bytes(budget)}, and the file system has ${format.bytes(free)} free`,
      ". Each node's console shows its own disk."));
}

/** @param {import("./history.js").History} history @param {?{items: object[], more: boolean}} groups */
function laggingGroups(history, groups) {
  if (!groups) return html("p", { class: "card empty" }, "The node cannot list the groups at the moment.");
  const lagging = groups.items.filter((group) => group.lag !== 0).sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0));
  return [
    table("Lagging groups", [
      { title: "Group", cell: (group) => [link("groups", group.group), " ", group.members === 0 && badge("warn", "no members")] },
      { title: "Lag", numeric: true, cell: (group) => [sparkline(history.series(`lag:${group.group}`)), format.count(group.lag)] },
    ], lagging.slice(0, MAX_LAGGING_GROUPS), groups.items.length > 0 ? "Every group has read all its records." : "There are no groups."),
    lagging.length > MAX_LAGGING_GROUPS && html("p", { class: "hint" }, `These are the ${MAX_LAGGING_GROUPS} furthest behind of `,
      html("a", { href: address(["groups"]) }, `${format.count(lagging.length)} lagging groups`), "."),
    listLimit("groups", groups.more),
  ];
}

/** @param {object} session @param {import("./history.js").History} history @returns {import("./main.js").Page} */
export function meshPage(session, history) {
  const element = html("div");
  let disk = { ms: -Infinity, metrics: null };
  async function diskMetrics() {
    const ms = performance.now();
    if (ms - disk.ms >= DISK_REFRESH_MS) disk = { ms, metrics: await getMetrics().catch(() => null) };
    return disk.metrics;
  }
  async function refresh() {
    // A node without a majority may fail to list topics or moves, and then health matters most.
    const [cluster, health, topics, moves, groups, metrics] = await Promise.all([
      get(["cluster"]),
      get(["health"]),
      getTopics().catch(() => null),
      get(["moves"]).catch(() => ({ count: 0 })),
      getList("groups", "group").catch(() => null),
      diskMetrics(),
    ]);
    const listed = health.healthy ? null : await get(["losses"]).catch(() => null);
    history.addTopics(topics);
    for (const group of groups?.items ?? []) history.add(`lag:${group.group}`, group.lag);
    const roles = nodeRoles(cluster.nodes, topics?.items, health.problems);
    update(element,
      healthCard(health),
      listed?.losses.length > 0 && [html("h2", {}, "Losses"), lossTable(listed.losses, isAdmin(session))],
      unknownPartitions(topics?.items ?? []),
      html("div", { class: "overview" },
        html("figure", { class: "card picture" }, meshPicture(roles, replicationLinks(topics?.items ?? [])),
          html("figcaption", { class: "hint" }, topics
            ? "A circle counts the partitions that a node leads. A line is replication, and is dashed while a follower is out of sync."
            : "The node cannot describe the topics at the moment.")),
        plot("Records written", history.series("rate"), format.rate),
        plot("Size of all topics", history.series("bytes"), format.bytes)),
      html("div", { class: "plots" },
        html("section", {}, html("h2", {}, "Free disk"), diskCard(session.node, metrics)),
        html("section", {}, html("h2", {}, "Lagging groups"), laggingGroups(history, groups))),
      html("h2", {}, "Nodes"),
      table("Nodes", NODE_COLUMNS, roles),
      moves.count > 0 && [html("h2", {}, format.plural(moves.count, "move")), table("Moves", MOVE_COLUMNS, internalLast(moves.moves))],
      listLimit("topics", topics?.more));
  }
  onActions(element, { acknowledge: ({ id }) => acknowledgeLoss(id) });
  return { title: "Mesh", element, refresh };
}

// The front page: health, the nodes, and the moves under way.

import { get, getList } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { condition, nodeRoles, replicationLinks } from "./mesh_model.js";
import { meshPicture } from "./mesh_picture.js";
import { plot } from "./plot.js";
import { badge, bar, link, listLimit, table } from "./widgets.js";

const MAX_SUBJECTS = 6;

/** Sets the commands that advice quotes in backticks as code. @param {string} message */
function advice(message) {
  return format.visible(message).split("`").map((part, index) => (index % 2 === 1 ? html("code", {}, part) : part));
}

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
  { title: "Size", numeric: true, optional: true, cell: (role) => format.bytes(role.bytes) },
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

/** @param {import("./history.js").History} history @returns {import("./main.js").Page} */
export function meshPage(history) {
  const element = html("div");
  async function refresh() {
    // A node without a majority may fail to list topics or moves, and then health matters most.
    const [cluster, health, topics, moves] = await Promise.all([
      get(["cluster"]),
      get(["health"]),
      getList("topics", "topic").catch(() => null),
      get(["moves"]).catch(() => ({ count: 0 })),
    ]);
    if (topics) history.addTopics(topics.items);
    const roles = nodeRoles(cluster.nodes, topics?.items ?? [], health.problems);
    update(element,
      healthCard(health),
      html("div", { class: "overview" },
        html("figure", { class: "card picture" }, meshPicture(roles, replicationLinks(topics?.items ?? [])),
          html("figcaption", { class: "hint" }, topics
            ? "A circle counts the partitions that a node leads. A line is replication, and is dashed while a follower is out of sync."
            : "The node cannot describe the topics at the moment.")),
        plot("Records written", history.series("rate"), format.rate),
        plot("Size of all topics", history.series("bytes"), format.bytes)),
      html("h2", {}, "Nodes"),
      table("Nodes", NODE_COLUMNS, roles),
      moves.count > 0 && [html("h2", {}, format.plural(moves.count, "move")), table("Moves", MOVE_COLUMNS, moves.moves)],
      listLimit("topics", topics?.more));
  }
  return { title: "Mesh", element, refresh };
}

// What each node does, derived from the descriptions of the topics.

import { total } from "./history.js";

/**
 * @typedef {object} NodeRole
 * @property {object} node as the API describes it
 * @property {?number} leads partitions
 * @property {?number} replicas
 * @property {?{value: ?number, isPartial: boolean}} bytes
 * @property {boolean} hasProblem
 */
/** @typedef {{ends: string[], partitions: number, isBehind: boolean}} Link */

/** @param {object[]} nodes @param {?object[]} topics null if unknown @param {object[]} problems @returns {NodeRole[]} */
export function nodeRoles(nodes, topics, problems) {
  const partitions = topics?.flatMap((topic) => topic.partitions);
  return nodes.map((node) => {
    const kept = partitions?.filter((each) => each.replicas.includes(node.node));
    return {
      node,
      leads: node.state === "alive" ? kept?.filter((each) => each.leader === node.node).length : 0,
      replicas: kept?.length,
      bytes: kept && total(kept.map((each) => each.bytes)),
      hasProblem: problems.some((each) => each.subject === node.node || each.message.startsWith(`on node ${node.node}:`)),
    };
  });
}

/** One link for each pair of nodes of which one follows the other. @param {object[]} topics @returns {Link[]} */
export function replicationLinks(topics) {
  const links = new Map();
  for (const { leader, replicas, isr } of topics.flatMap((topic) => topic.partitions)) {
    for (const follower of leader ? replicas.filter((name) => name !== leader) : []) {
      const ends = [leader, follower].sort();
      const link = links.get(String(ends)) ?? { ends, partitions: 0, isBehind: false };
      link.partitions += 1;
      link.isBehind ||= !isr.includes(follower);
      links.set(String(ends), link);
    }
  }
  return [...links.values()];
}

/** @param {NodeRole} role @returns {{tone: "good" | "warn" | "bad", text: string}} */
export function condition({ node, hasProblem }) {
  if (node.state === "dead") return { tone: "bad", text: "dead" };
  if (node.state !== "alive") return { tone: "warn", text: node.state };
  if (hasProblem) return { tone: "warn", text: "has a problem" };
  return node.retiring ? { tone: "warn", text: node.retiring } : { tone: "good", text: "alive" };
}

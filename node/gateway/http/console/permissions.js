// What the user may change in a topic. This only decides which controls appear: the node checks each request.

import { get } from "./api.js";

/**
 * @typedef {object} Rights
 * @property {boolean} mayManage
 * @property {boolean} mayWriteSome
 * @property {(key: string) => boolean} mayWrite
 * @property {string[]} writableKeys key filters; empty unless the user is limited to them
 */

/** As in MQTT, a wildcard in the first level does not match a key that begins with "$". @param {string} filter @param {string} key */
function keyMatches(filter, key) {
  if (key.startsWith("$") && /^[+#]/.test(filter)) return false;
  const [wanted, levels] = [filter.split("/"), key.split("/")];
  const takesRest = wanted.at(-1) === "#";
  if (takesRest) wanted.pop();
  const fits = takesRest ? levels.length >= wanted.length : levels.length === wanted.length;
  return fits && wanted.every((level, index) => level === "+" || level === levels[index]);
}

/** @param {{operation: string, key?: string}[]} permissions on one topic @returns {Rights} */
function rightsOf(permissions) {
  const writing = permissions.filter((each) => each.operation !== "read");
  const coversAll = writing.some((each) => !each.key);
  const writableKeys = coversAll ? [] : writing.map((each) => each.key);
  return {
    mayManage: permissions.some((each) => each.operation === "manage"),
    mayWriteSome: writing.length > 0,
    mayWrite: (key) => coversAll || writableKeys.some((filter) => keyMatches(filter, key)),
    writableKeys,
  };
}

/** In an open mesh everybody is. @param {object} session */
export const isAdmin = ({ needs_user, user }) => !needs_user || user === "admin";

export const NO_RIGHTS = rightsOf([]);

/** The permissions on topics that the user has, also as one of all users. @param {object} session */
async function topicPermissions(session) {
  if (isAdmin(session)) return [{ operation: "manage", pattern: "*" }];
  // The user "*" exists only once it has a permission.
  const holders = await Promise.all([session.user, "*"].map((name) => get(["users", name]).catch(() => ({ permissions: [] }))));
  return holders.flatMap((holder) => holder.permissions).filter((each) => each.resource === "topic")
    .map((each) => ({ ...each, key: each.key?.split("{user}").join(session.user) }));
}

/** Under some name. @param {object} session */
export const mayCreateTopics = async (session) => rightsOf(await topicPermissions(session)).mayManage;

/** @param {object} session @param {string} topic @returns {Promise<Rights>} */
export async function rightsOn(session, topic) {
  if (topic.startsWith("__")) return NO_RIGHTS; // the mesh's own topics
  const names = ({ pattern }) => (pattern.endsWith("*") ? topic.startsWith(pattern.slice(0, -1)) : topic === pattern);
  return rightsOf((await topicPermissions(session)).filter(names));
}

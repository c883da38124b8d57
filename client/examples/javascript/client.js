// Produces one record, then prints its partition from the start. Written from schema/PROTOCOL.md.
//
//     npm ci && node client.js readings boiler 71.5
//
// SEDGE_NODES names a node. For a mesh with keys, also set SEDGE_MESH_KEY and SEDGE_IDENTITY.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { decode, encode } from "@msgpack/msgpack";
import { Dealer } from "zeromq";

const TIMEOUT_MS = 10_000;
// After these errors the node has stored nothing, so even a plain produce is safe to repeat.
const RETRIABLE = new Set(["busy", "disk_full", "not_enough_replicas", "not_leader", "shutting_down", "storage_failed"]);

/** Reads one Z85 key from a ZeroMQ certificate. */
function readKey(file, name) {
  const match = readFileSync(file, "utf8").match(new RegExp(`^\\s*${name}\\s*=\\s*["'](.{40})["']`, "m"));
  if (!match) throw new Error(`${file} has no ${name}`);
  return match[1];
}

/** A connection with one request in flight at a time. */
class Client {
  #socket = new Dealer({ linger: 0, sendTimeout: TIMEOUT_MS, receiveTimeout: TIMEOUT_MS });
  #lastId = 0;

  constructor(address, meshKey, identity) {
    if (!meshKey !== !identity) throw new Error("set both SEDGE_MESH_KEY and SEDGE_IDENTITY, or neither");
    if (meshKey) {
      this.#socket.curveServerKey = readKey(meshKey, "public-key");
      this.#socket.curvePublicKey = readKey(identity, "public-key");
      this.#socket.curveSecretKey = readKey(identity, "secret-key");
    }
    this.#socket.connect(address.includes("://") ? address : `tcp://${address}`);
  }

  /** Returns the response's fields. Retries until the timeout, and throws on any other error. */
  async request(api, fields) {
    const deadline = performance.now() + TIMEOUT_MS;
    for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 1000)) {
      const [error, response] = await this.#exchange(api, fields);
      if (error === "ok") return response;
      if (!RETRIABLE.has(error) || performance.now() > deadline) throw new Error(`${error}: ${response.message}`);
      await sleep(pauseMs);
    }
  }

  async #exchange(api, fields) {
    const id = ++this.#lastId;
    try {
      await this.#socket.send(encode([1, api, id, fields]));
      for (;;) {
        const [header] = await this.#socket.receive();
        const [, responseId, error, response] = decode(header);
        if (responseId === id) return [error, response]; // Any other id belongs to a request that timed out.
      }
    } catch (error) {
      if (error.code !== "EAGAIN") throw error;
      throw new Error(`no response to ${api}, which may still have succeeded; check the address and the keys`);
    }
  }

  close() {
    this.#socket.close();
  }
}

async function main(topic, key, value) {
  const { SEDGE_NODES, SEDGE_MESH_KEY, SEDGE_IDENTITY } = process.env;
  const client = new Client((SEDGE_NODES || "127.0.0.1:7701").split(",")[0], SEDGE_MESH_KEY, SEDGE_IDENTITY);
  try {
    const { partition, offset: stored } = await client.request("produce", { topic, key, value });
    console.log(`stored in partition ${partition} at offset ${stored}`);

    const text = (bytes) => (bytes === null ? "null" : Buffer.from(bytes).toString());
    let { offset } = await client.request("list_offsets", { topic, partition, at: "start" });
    while (offset <= stored) {
      const { records } = await client.request("fetch", { topic, partition, offset, plain: true, max_wait_ms: 1000 });
      for (const [recordOffset, , recordKey, recordValue] of records) {
        console.log(`${recordOffset} ${text(recordKey)} ${text(recordValue)}`);
        offset = recordOffset + 1;
      }
    }
  } finally {
    client.close();
  }
}

const args = process.argv.slice(2);
if (args.length !== 3) {
  console.error("usage: node client.js TOPIC KEY VALUE");
  process.exit(2);
}
try {
  await main(...args);
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}

// Prints each job that a plain REP socket gets: node plain_worker.js ADDRESS...

import { Reply } from "zeromq";

const socket = new Reply();
for (const address of process.argv.slice(2)) socket.connect(address);
for await (const frames of socket) {
  console.log(String(frames.at(-1)));
  await socket.send("done");
}

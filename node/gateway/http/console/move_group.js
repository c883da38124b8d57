// The form that moves a group's offsets in one topic, and says beforehand what that does.

import { change } from "./api.js";
import { html, update } from "./dom.js";
import { parseTime } from "./filter_fields.js";
import * as format from "./format.js";
import { sum } from "./history.js";
import { Reading } from "./record_reader.js";
import { field, openDialog, select, textInput } from "./widgets.js";

const TARGETS = { earliest: "The beginning", latest: "The end", time: "A time", offset: "An offset" };
const EXAMPLES = { time: "-1h, or 2030-01-31 08:00", offset: "1200" };

/** @param {object[]} before the group's partitions @param {object[]} after those of a dry run */
function effect(before, after) {
  const committed = new Map(before.map((each) => [`${each.topic}/${each.partition}`, each.committed]));
  const former = after.map((each) => committed.get(`${each.topic}/${each.partition}`));
  const steps = after.map((each, index) => each.committed - (former[index] ?? each.committed));
  const [back, forward] = [-1, 1].map((sign) => sum(steps.map((step) => Math.max(0, sign * step))));
  const added = former.filter((each) => each == null).length;
  const parts = [
    back > 0 && `read ${format.plural(back, "record")} again`,
    forward > 0 && `skip ${format.plural(forward, "record")}`,
    added > 0 && `begin there in ${format.plural(added, "partition")} without an offset`,
  ].filter(Boolean);
  return parts.length > 0 ? `The group will ${parts.join(", and ")}.` : "The group is there already.";
}

/** @param {string} group @param {() => object[]} partitions the group's, as last described */
export function moveGroup(group, partitions) {
  const topic = select(new Map(partitions().map((each) => [each.topic, each.topic])), "topic");
  const target = select(TARGETS, "to");
  const place = textInput({ name: "place", required: true });
  const placeField = field("Time or offset", place);
  const partition = html("input", { name: "partition", type: "number", min: 0, placeholder: "all" });
  const forecast = html("p", { role: "status", class: "forecast" });
  const trying = new Reading();

  function seek(isDryRun, signal) {
    const text = place.value.trim();
    const to = target.value === "time" ? `@${parseTime(text)}ms` : target.value === "offset" ? text : target.value;
    const query = { topic: topic.value, to, partition: partition.value, dry_run: String(isDryRun) };
    return change("POST", ["groups", group, "seek"], { query, signal });
  }
  function onInput() {
    place.disabled = placeField.hidden = !(target.value in EXAMPLES);
    place.placeholder = EXAMPLES[target.value] ?? "";
    update(forecast);
    trying.start(async (signal) => {
      if (!place.disabled && place.value.trim() === "") return;
      const tried = await seek(true, signal);
      if (!signal.aborted) update(forecast, effect(partitions(), tried.partitions));
    }, (message) => update(forecast, message));
  }

  for (const input of [topic, target, place, partition]) input.addEventListener(input.options ? "change" : "input", onInput);
  openDialog(`Move ${format.visible(group)}`,
    [field("Topic", topic), field("To", target), placeField, field("Partition", partition), forecast], "Move", () => seek(false));
  onInput();
}

// The dialog that resets a group's offsets. It previews the result while the user fills it in.

import { path, post } from "./api.js";
import { confirm } from "./dialog.js";
import { element, field, notice, select, setHidden, setText } from "./dom.js";
import { count, cut, plural } from "./format.js";

const rowsMax = 200;
const membersMax = 3;
/** How often a preview is renewed, in milliseconds, so that it notices when the members have left. */
export const previewEvery = 2000;

/**
 * @typedef {{topic?: string, partition?: number, to: string, time?: number, offset?: number, by?: number}} Reset
 * @typedef {{topic: string, partition: number, before?: number, after: number}} Change
 * @typedef {{changes: Change[], members: string[], isShareGroup: boolean}} Preview
 */

/** @type {(group: string, reset: Reset) => Promise<Preview>} */
export const previewReset = (group, reset) => post(path("groups", group, "offsets", "preview"), reset);

/** @type {(group: string, reset: Reset) => Promise<{partitions: number}>} */
export const storeReset = (group, reset) => post(path("groups", group, "offsets"), reset);

/** @type {(error: unknown) => string} */
export const reasonOf = (error) => cut(error instanceof Error ? error.message : String(error), 400);

/**
 * Why the offsets cannot be changed now. Empty if they can.
 * @param {Preview} preview
 */
export function obstacle({ members }) {
  if (members.length === 0) return "";
  const names = members.slice(0, membersMax).map((member) => cut(member, 60));
  if (members.length > membersMax) names.push("…");
  return `Stop its consumers first: the group has ${plural(members.length, "member")} (${names.join(", ")}).`;
}

/**
 * Resolves to whether the offsets were reset.
 * @param {string} group
 * @param {{topic: string, partition: number}} [place] the partition to begin with
 */
export async function resetOffsets(group, place) {
  const form = makeForm(place);
  const preview = makePreview();
  const answer = confirm({
    title: `Reset the offsets of ${cut(group, 100)}?`,
    text: "Moving forward skips events, and moving back processes them again.",
    button: "Reset", danger: true, fields: /** @type {never[]} */ ([form.node, preview.node]),
  });
  const button = /** @type {HTMLButtonElement} */ (document.querySelector("#dialog button[value=yes]"));
  let latest = 0;
  let timer = 0;

  async function renew() {
    const mine = ++latest;
    const reset = form.read();
    const result = reset && await previewReset(group, reset).catch(reasonOf);
    if (mine !== latest) return;
    preview.show(result ?? "Complete the fields to see the new offsets.");
    button.disabled = typeof result !== "object" || result.members.length > 0;
    timer = setTimeout(renew, previewEvery);
  }

  /** @param {number} delay */
  function outdate(delay) {
    latest += 1;
    button.disabled = true;
    clearTimeout(timer);
    timer = setTimeout(renew, delay);
  }

  form.node.addEventListener("input", () => outdate(200));
  outdate(0);
  const isConfirmed = await answer;
  latest += 1;
  clearTimeout(timer);
  const reset = form.read();
  if (!isConfirmed || !reset) return false;
  try {
    const { partitions } = await storeReset(group, reset);
    notice(`The offsets of ${plural(partitions, "partition")} were reset.`);
    return true;
  } catch (error) {
    notice(`Not reset: ${reasonOf(error)}`);
    return false;
  }
}

/** @param {{topic: string, partition: number}} [place] */
function makeForm(place) {
  const topic = field("Topic (empty: all)", { type: "text", maxlength: "249", value: place?.topic });
  const partition = field("Partition (empty: all)", { type: "number", min: "0", value: place?.partition });
  const to = select("To", [
    ["earliest", "the first event"], ["latest", "the end"], ["time", "a time"], ["offset", "an offset"],
    ["shift", "the committed offset, shifted"],
  ]);
  const values = {
    time: field("Time", { type: "datetime-local", step: "1" }),
    offset: field("Offset", { type: "number", min: "0" }),
    shift: field("By (negative: back)", { type: "number", value: "1" }),
  };
  const adapt = () => {
    for (const [name, { label, input }] of Object.entries(values)) {
      input.disabled = name !== to.input.value;
      setHidden(label, input.disabled);
    }
  };
  to.input.addEventListener("input", adapt);
  adapt();

  /** @returns {Reset | undefined} undefined while the fields are incomplete */
  function read() {
    /** @type {Reset} */
    const reset = { to: to.input.value };
    if (topic.input.value !== "") reset.topic = topic.input.value;
    if (partition.input.value !== "" || partition.input.validity.badInput) reset.partition = partition.input.valueAsNumber;
    if (reset.to === "time") reset.time = new Date(values.time.input.value).getTime();
    if (reset.to === "offset") reset.offset = values.offset.input.valueAsNumber;
    if (reset.to === "shift") reset.by = values.shift.input.valueAsNumber;
    const numbers = [reset.partition, reset.time, reset.offset, reset.by];
    const isComplete = numbers.every((number) => number === undefined || Number.isSafeInteger(number));
    return isComplete && (reset.topic !== undefined || reset.partition === undefined) ? reset : undefined;
  }

  const labels = [topic, partition, to, ...Object.values(values)].map(({ label }) => label);
  return { node: element("div", { class: "reset-fields" }, ...labels), read };
}

function makePreview() {
  /** @type {(tag: string, texts: string[]) => HTMLElement} */
  const line = (tag, texts) => element("tr", {}, ...texts.map((text, index) =>
    element(tag, { text, scope: tag === "th" && "col", class: index === 0 ? "name" : "number" })));
  const rows = element("tbody");
  const table = element("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": "Preview", hidden: true },
    element("table", {}, element("thead", {}, line("th", ["Partition", "Before", "After", "Effect"])), rows));
  const note = element("p", { role: "status", text: "Loading the preview…" });

  /** @param {Preview | string} preview or why there is none */
  function show(preview) {
    setHidden(table, typeof preview === "string");
    if (typeof preview === "string") return setText(note, preview);
    const { changes, isShareGroup } = preview;
    rows.replaceChildren(...changes.slice(0, rowsMax).map((change) =>
      line("td", [`${cut(change.topic, 120)}-${change.partition}`, count(change.before), count(change.after), effect(change)])));
    const notes = [obstacle(preview)];
    if (changes.length > rowsMax) notes.push(`${plural(changes.length - rowsMax, "more partition")} not shown.`);
    if (isShareGroup) notes.push("A share group receives all events from there on, even those that it had acknowledged.");
    setText(note, notes.join(" ").trim());
  }

  return { node: element("div", { class: "reset-preview" }, table, note), show };
}

/** @param {Change} change */
function effect({ before, after }) {
  if (before === undefined) return "first offset";
  if (before === after) return "none";
  return after > before ? `skips ${count(after - before)}` : `repeats ${count(before - after)}`;
}

// Shows a topic's messages and produces new ones. Keys, values and headers can be hostile, so they are only shown as text.

import { path, post } from "./api.js";
import { confirm } from "./dialog.js";
import { element, field, notice, select, setHidden, setText } from "./dom.js";
import { count, cut, dateAndClock } from "./format.js";
import { Search } from "./message-search.js";

const previewMax = 160;
const indentMax = 50; // levels
const shownMax = 100_000; // characters of one value
const rowsMax = 2000; // rows of one search with all its pages
const formatNames = { avro: "Avro", protobuf: "Protobuf", json: "JSON Schema" };

/** Returns `node` (the element), `read()` (loads messages) and `partitions(n)` (sets the number of partitions). */
export function makeMessages(topic, place) {
  const from = select("From", [["newest", "newest"], ["offset", "an offset"], ["time", "a time"]]);
  const partition = select("Partition", [["", "all"]]);
  const offset = field("Offset", { type: "number", min: "0", value: "0" });
  const time = field("Time", { type: "datetime-local", step: "1" });
  const key = field("Key contains", { type: "search", maxlength: "200" });
  const value = field("Value contains", { type: "search", maxlength: "200" });
  const header = field("Header", { type: "search", maxlength: "200", placeholder: "name=value" });
  const jsonField = field("JSON field", { type: "search", maxlength: "200", placeholder: "customer.id=42" });
  const limit = select("At most", [["20", "20"], ["50", "50"], ["100", "100"], ["500", "500"]]);
  const probes = element("input", { type: "checkbox", onchange: () => read() });
  const linked = /^\d+$/.test(place.get("partition")) ? place.get("partition") : undefined;
  if (linked) {
    partition.input.append(element("option", { value: linked, text: linked }));
    partition.input.value = linked;
    from.input.value = "offset";
    offset.input.value = place.get("offset");
  }
  const note = element("p", { class: "empty", "aria-live": "polite" });
  const rows = element("tbody");
  const more = element("button", { type: "button", class: "small", hidden: true, onclick: () => run() });
  const progress = element("progress", { "aria-label": "Progress of the search", hidden: true });
  const cancel = element("button", { type: "button", class: "small", text: "Cancel", hidden: true, onclick: () => asked.abort() });
  const list = element("div", { class: "scroll limited", tabindex: "0", role: "region", "aria-label": "Messages" });
  const form = element("form", { class: "message-form" }, from.label, partition.label, offset.label, time.label, key.label, value.label,
    header.label, jsonField.label, limit.label, element("button", { class: "primary", text: "Read" }),
    element("label", { class: "check", title: "Records that gateways write to check the platform" }, probes, "show probe records"));
  const adapt = () => {
    setHidden(offset.label, from.input.value !== "offset");
    setHidden(time.label, from.input.value !== "time");
  };
  from.input.addEventListener("change", adapt);
  adapt();

  let asked;
  let search;
  function read() {
    search = new Search(topic, query());
    rows.replaceChildren();
    setHidden(more, true);
    run();
  }

  /** Continues the search until it has as many further messages as the form asked for, or reaches the end. */
  async function run() {
    asked?.abort();
    const request = new AbortController();
    asked = request;
    const goal = Math.min(search.found + search.limit, rowsMax);
    let prefix = "";
    try {
      do {
        showProgress();
        const messages = await search.step(goal - search.found, request.signal);
        rows.append(...messages.slice(0, 500).flatMap(messageRows));
      } while (search.hasMore && search.found < goal && node.isConnected);
    } catch (error) {
      if (asked !== request) return;
      prefix = request.signal.aborted ? "Cancelled. " : `Cannot load messages: ${error.message}. `;
    }
    showResult(prefix);
  }

  function showProgress() {
    setText(note, search.progress);
    if (search.places === undefined) progress.removeAttribute("value");
    else progress.value = search.scanned / Math.max(1, search.scanned + search.remaining);
    setHidden(progress, !search.hasFilter);
    setHidden(cancel, !search.hasFilter);
  }

  function showResult(prefix) {
    const hasBegun = search.places !== undefined;
    const mayGoOn = hasBegun && search.hasMore && search.found < rowsMax;
    setText(note, `${prefix}${hasBegun ? search.summary : ""}`.trim());
    // Keep the keyboard focus when a button disappears.
    if (document.activeElement === cancel || (!mayGoOn && document.activeElement === more)) list.focus();
    setHidden(progress, true);
    setHidden(cancel, true);
    setText(more, `Search ${search.direction} messages`);
    setHidden(more, !mayGoOn);
  }

  function query() {
    const words = new URLSearchParams({ from: from.input.value, limit: limit.input.value });
    if (partition.input.value !== "") words.set("partition", partition.input.value);
    if (from.input.value === "offset") words.set("offset", offset.input.value || "0");
    const at = new Date(time.input.value).getTime();
    if (from.input.value === "time") words.set("time", String(Number.isFinite(at) ? at : Date.now() - 60_000));
    for (const [name, { input }] of Object.entries({ key, value, header, field: jsonField })) {
      if (input.value !== "") words.set(name, input.value);
    }
    if (!probes.checked) words.set("probes", "hide");
    return words;
  }

  form.addEventListener("submit", (event) => {
    event.preventDefault();
    read();
  });
  const head = element("tr", {}, ...["", "Partition", "Offset", "Time", "Key", "Value"].map((name, index) =>
    element("th", { scope: "col", class: index === 1 || index === 2 ? "number" : undefined, text: name })));
  head.children[0].append(element("span", { class: "unseen", text: "Open" }));
  list.append(element("table", { class: "messages" }, element("thead", {}, head), rows));
  const node = element("div", {}, form, element("div", { class: "search-state" }, cancel, progress, note), list, more);
  return {
    node, read,
    partitions(number) {
      const chosen = partition.input.value;
      partition.input.length = 1;
      for (let id = 0; id < Math.min(number, 2000); id += 1) partition.input.append(element("option", { value: String(id), text: String(id) }));
      partition.input.value = chosen;
    },
  };
}

/** The format of a decoded value, or a warning. Nothing for other values. */
function mark(message) {
  if (message.valueError) return [element("span", { class: "pill", "data-tone": "warn", text: "not decoded" })];
  return message.valueSchema ? [element("span", { class: "pill", text: formatNames[message.valueSchema.format] })] : [];
}

/** How a key or value was decoded, or why not. */
function decodingNotes(name, schema, error) {
  if (error) return [`The ${name} is shown as base64, because it cannot be decoded: ${cut(error, 500)}`];
  if (!schema) return [];
  const decoded = `The ${name} was decoded as ${formatNames[schema.format]} with schema ${schema.id ?? schema.guid}`;
  return [schema.warning ? `${decoded}; ${schema.warning}` : decoded];
}

function messageRows(message) {
  const value = message.value ?? null;
  const key = message.key ?? null;
  const button = element("button", { type: "button", class: "disclosure", "aria-expanded": "false", "aria-label": `Open message at offset ${message.offset}` },
    element("i", { class: "chevron", "aria-hidden": "true" }));
  const row = element("tr", {},
    element("td", {}, button),
    element("td", { class: "number", text: String(message.partition) }),
    element("td", { class: "number", text: String(message.offset) }),
    element("td", { class: "nowrap", text: dateAndClock(message.timestamp) }),
    element("td", { class: "mono name", text: key === null ? "none" : cut(key, 80) }),
    element("td", { class: "mono value" }, ...mark(message), value === null ? "none (tombstone)" : cut(value, previewMax)));
  const detail = element("tr", { class: "detail", hidden: true });
  button.addEventListener("click", () => {
    const opening = detail.hidden;
    if (opening && !detail.firstChild) detail.append(element("td", { colspan: "6" }, ...messageDetail(message)));
    detail.hidden = !opening;
    button.setAttribute("aria-expanded", String(opening));
  });
  return [row, detail];
}

function messageDetail(message) {
  const parts = [];
  if (message.headers?.length) {
    parts.push(element("dl", { class: "headers" }, ...message.headers.slice(0, 100).flatMap((header) => [
      element("dt", { text: cut(header.key, 200) }), element("dd", { class: "mono", text: cut(header.value ?? "none", 1000) }),
    ])));
  }
  if (message.keySchema) parts.push(element("p", { class: "mono", text: `Key: ${cut(message.key, 2000)}` }));
  const text = pretty(message.value ?? "");
  parts.push(element("pre", { text: cut(text, shownMax) }));
  const notes = [];
  if (message.valueEncoding === "base64" && !message.valueError) {
    notes.push("not UTF-8: shown as base64; with --schema-registry, the dashboard decodes Avro and Protobuf");
  }
  if (message.truncated) notes.push("truncated by the server");
  if (text.length > shownMax) notes.push(`truncated after ${count(shownMax)} characters`);
  if (notes.length) parts.push(element("p", { class: "empty", text: `${notes.join("; ")}.` }));
  const decodings = [
    ...decodingNotes("value", message.valueSchema, message.valueError), ...decodingNotes("key", message.keySchema, message.keyError),
  ];
  return [...parts, ...decodings.map((text) => element("p", { class: "empty", text: `${text}.` }))];
}

/** Formats JSON on several lines, and returns other text unchanged. It changes only the space between tokens, so long
    numbers, duplicate keys and "1.0" stay as they are. */
export function pretty(text) {
  if (!/^\s*[[{]/.test(text) || text.length > shownMax) return text;
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  const tokens = text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]|[^\s"[\]{}:,]+/g);
  let out = "";
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, indentMax))}`;
  for (const [index, token] of tokens.entries()) {
    // The rest would be cut anyway, and deep nesting makes the text much longer.
    if (out.length > shownMax) break;
    const isClosing = token === "}" || token === "]";
    const wasOpening = tokens[index - 1] === "{" || tokens[index - 1] === "[";
    if (isClosing) depth -= 1;
    if (isClosing !== wasOpening) out += newLine();
    out += token;
    if (token === "{" || token === "[") depth += 1;
    else if (token === ",") out += newLine();
    else if (token === ":") out += " ";
  }
  return out;
}

/** The form that produces one event. It is shown only if actions are allowed. */
export function makeProduce(topic) {
  const key = field("Key (empty: null)", { type: "text", maxlength: "1000" });
  const value = element("textarea", { rows: "6", maxlength: "65536", id: "produce-value" });
  const partition = field("Partition (empty: by key)", { type: "number", min: "0" });
  const note = element("p", { class: "empty", "aria-live": "polite" });
  const form = element("form", { class: "produce-form" }, key.label, element("label", { for: "produce-value", text: "Value" }), value, partition.label,
    element("div", {}, element("button", { class: "primary", text: "Produce" })), note);
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const text = `This writes one event to the topic “${cut(topic, 100)}” with acks=all. You cannot undo it.`;
    if (!(await confirm({ title: "Produce an event?", text, button: "Produce" }))) return;
    const body = { value: value.value };
    if (key.input.value !== "") body.key = key.input.value;
    if (partition.input.value !== "") body.partition = Number(partition.input.value);
    try {
      const written = await post(path("topics", topic, "messages"), body);
      setText(note, `Written to partition ${written.partition} at offset ${written.offset}.`);
    } catch (error) {
      setText(note, "");
      notice(`Not written: ${error.message}`);
    }
  });
  return { node: form };
}

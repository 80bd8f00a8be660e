// The list of topics. Below it, the messages, partitions and settings of one topic.

import { get, path, post } from "./api.js";
import { confirm } from "./dialog.js";
import { byId, element, field, keep, notice, setAttribute, setHidden, setText, tableHead, tableRow } from "./dom.js";
import { bytes, count, cut, isKnown, plural, rate, unknown } from "./format.js";
import { makeMessages, makeProduce } from "./messages.js";
import { reveal } from "./sections.js";
import { makeSkip } from "./skip.js";

const shownMax = 500;
const partitionsMax = 2000;

const columns = [
  { name: "name", label: "Topic", class: "name" },
  { name: "partitions", label: "Partitions", class: "number" },
  { name: "replicas", label: "Replicas", class: "number", title: "Replication factor" },
  { name: "minISR", label: "Min ISR", class: "number", title: "min.insync.replicas" },
  { name: "health", label: "State", class: "nowrap", width: 19 },
  { name: "events", label: "Events", class: "number", width: 13, title: "Offsets between the start and the end of the log" },
  { name: "size", label: "Size, all replicas", class: "number", width: 9, title: "Disk space on all brokers together; the command line shows one replica" },
  { name: "rate", label: "Events/s", class: "number", width: 7 },
];

let topics = [];
let isLost = false; // no broker answered in the latest round
let about = {};
let open; // name of the open topic
let panel;
let wanted; // topic in the page's address that has not appeared in a model yet

export function startTopics() {
  byId("topics-new").addEventListener("click", makeTopic);
  window.addEventListener("popstate", follow);
  follow();
  tableHead(byId("topics-head"), columns);
  byId("topics-search").addEventListener("input", show);
  byId("topics-internal").addEventListener("change", show);
}

export function showTopics(model, newAbout) {
  topics = model.topics;
  isLost = model.verdict.word === "unknown";
  about = newAbout;
  setHidden(byId("topics-new"), !about.allowActions);
  if (wanted !== undefined && topics.some((topic) => topic.name === wanted)) {
    const name = wanted;
    wanted = undefined;
    if (open !== name) toggle(name);
  }
  show();
}

// The page's address names the open topic, so that users can share it and reload the page. With
// `?partition=1&offset=5` it links to a record.
const addressBegin = "#topic/";

function follow() {
  const { hash } = window.location;
  let name;
  try {
    name = hash.startsWith(addressBegin) ? decodeURIComponent(hash.slice(addressBegin.length).split("?")[0]) : undefined;
  } catch {
    name = undefined;
  }
  // A link to a record opens its topic anew.
  if (name === open && !hash.includes("?")) return;
  if (open !== undefined && (name === undefined || name === open)) toggle(open);
  if (name === undefined) return;
  wanted = name;
  if (topics.length) showTopics({ topics, verdict: { word: isLost ? "unknown" : "" } }, about);
}

function remember(name) {
  const address = name === undefined ? "#topics" : addressBegin + encodeURIComponent(name);
  if (window.location.hash !== address) window.history.pushState(undefined, "", address);
}

/** To Kafka the monitor's canary topic is an ordinary one, but it is no user's. */
const isInternal = (topic) => topic.isInternal || topic.name === "streamsocial-canary";

function show() {
  const wanted = byId("topics-search").value.toLowerCase();
  const internal = byId("topics-internal").checked;
  const matching = topics.filter((topic) => (internal || !isInternal(topic)) && topic.name.toLowerCase().includes(wanted));
  const shown = matching.slice(0, shownMax);
  const rest = matching.length - shown.length;
  const hidden = internal ? 0 : topics.filter(isInternal).length;
  const counted = plural(topics.length - hidden, "topic") + (hidden > 0 ? `, and ${hidden} internal` : "");
  const total = isLost && topics.length === 0 ? "" : counted;
  setText(byId("topics-summary"), `${total}${isLost && total ? ", as last known" : ""}${rest > 0 ? `; ${rest} more match, narrow the filter` : ""}`);
  setHidden(byId("topics-table"), shown.length === 0);
  setHidden(byId("topics-empty"), shown.length > 0);
  setText(byId("topics-empty"), topics.length === 0 ? (isLost ? "Unknown: no broker answers." : "No topics.") : `None of ${plural(topics.length, "topic")} matches. Internal topics may be hidden.`);
  keep(byId("topics-rows"), shown, (topic) => topic.name, makeRow, showRow);
  if (open !== undefined && panel) setHidden(panel.tabs.produce.tab, !about.allowActions);
}

function makeRow(topic) {
  const row = tableRow(columns, "name");
  row.button = element("button", { type: "button", class: "disclosure", "aria-expanded": "false", "aria-controls": "topic", onclick: () => choose(topic.name) },
    element("i", { class: "chevron", "aria-hidden": "true" }), element("span", { text: cut(topic.name, 249) }));
  row.named.name.append(row.button);
  return row;
}

function showRow(row, topic) {
  const { named } = row;
  setAttribute(row.button, "aria-expanded", topic.name === open);
  setText(named.partitions, count(topic.partitions));
  setText(named.replicas, count(topic.replicationFactor));
  setText(named.minISR, count(topic.minISR));
  const state = isLost ? [undefined, unknown] : topic.offline > 0 ? ["bad", `${count(topic.offline)} offline`]
    : topic.underReplicated > 0 ? ["warn", `${count(topic.underReplicated)} under-replicated`] : [undefined, "in sync"];
  setText(named.health, state[1]);
  setAttribute(named.health, "data-tone", state[0]);
  setText(named.events, count(topic.events));
  setText(named.size, bytes(topic.diskBytes));
  setText(named.rate, rate(topic.eventsInPerSecond));
}

// One topic

function choose(name) {
  toggle(name);
  remember(open);
}

function toggle(name) {
  open = open === name ? undefined : name;
  const box = byId("topic");
  panel = undefined;
  box.replaceChildren();
  setHidden(box, open === undefined);
  show();
  if (open === undefined) return;
  panel = makePanel(name);
  box.append(...panel.parts);
  load(name, panel);
  reveal(box);
  box.scrollIntoView({ block: panel.isLinked ? "start" : "nearest" });
}

/** Closes the topic and returns the focus to its row. */
function close(name) {
  choose(name);
  byId("topics-rows").kept.get(name)?.button.focus();
}

function makePanel(name) {
  const tabs = {};
  const list = element("div", { class: "segments", role: "tablist", "aria-label": `Topic ${cut(name, 100)}` });
  const [address, place] = window.location.hash.split("?");
  const query = new URLSearchParams(address === addressBegin + encodeURIComponent(name) ? place : "");
  const messages = makeMessages(name, query);
  const produce = makeProduce(name);
  const contents = { messages: ["Messages", messages.node], partitions: ["Partitions", element("div")], settings: ["Settings", element("div")], produce: ["Produce", produce.node] };
  for (const [key, [label, content]] of Object.entries(contents)) {
    const tab = element("button", { type: "button", role: "tab", id: `tab-${key}`, "aria-controls": `panel-${key}`, text: label, onclick: () => select(tabs, key) });
    const body = element("div", { role: "tabpanel", id: `panel-${key}`, "aria-labelledby": `tab-${key}`, class: "topic-panel" }, content);
    tabs[key] = { tab, body, content };
    list.append(tab);
  }
  list.addEventListener("keydown", (event) => {
    const shown = Object.keys(tabs).filter((key) => !tabs[key].tab.hidden);
    const now = shown.findIndex((key) => tabs[key].tab === document.activeElement);
    const next = { ArrowRight: now + 1, ArrowLeft: now - 1, Home: 0, End: shown.length - 1 }[event.key];
    if (next === undefined || now < 0) return;
    event.preventDefault();
    const key = shown[(next + shown.length) % shown.length];
    select(tabs, key);
    tabs[key].tab.focus();
  });
  tabs.produce.tab.hidden = !about.allowActions;
  select(tabs, "messages");
  messages.read();
  const head = element("div", { class: "topic-head" }, element("h3", { text: cut(name, 249) }),
    element("button", { type: "button", class: "small quiet", "aria-label": `Close topic ${cut(name, 100)}`, text: "Close", onclick: () => close(name) }), list);
  const skip = makeSkip(name, query, () => about.allowActions);
  return { tabs, messages, produce, isLinked: query.has("offset"), parts: [head, ...skip, ...Object.values(tabs).map((tab) => tab.body)] };
}

function select(tabs, key) {
  for (const [name, { tab, body }] of Object.entries(tabs)) {
    setAttribute(tab, "aria-selected", name === key);
    setAttribute(tab, "tabindex", name === key ? 0 : -1);
    setHidden(body, name !== key);
  }
}

async function load(name, into) {
  try {
    const topic = await get(path("topics", name));
    if (into !== panel) return;
    into.messages.partitions(topic.partitions.length);
    into.tabs.settings.content.replaceChildren(...(about.allowActions ? [changeForm(name, topic)] : []), settingsTable(topic.settings));
    into.tabs.partitions.content.replaceChildren(partitionsTable(topic.partitions));
  } catch (error) {
    for (const key of ["settings", "partitions"]) {
      into.tabs[key].content.replaceChildren(element("p", { class: "empty", text: `Cannot load the topic: ${error.message}` }));
    }
  }
}

/** Changes one setting, or adds partitions. Shown only with --allow-actions. */
function changeForm(name, topic) {
  const setting = field("Setting", { type: "text", maxlength: "200", placeholder: "retention.ms" });
  const value = field("Value (empty: the default)", { type: "text", maxlength: "1000", placeholder: "3d" });
  const partitions = field("Partitions", { type: "number", min: String(topic.partitions.length), value: String(topic.partitions.length) });
  const form = element("form", { class: "message-form" }, setting.label, value.label, partitions.label, element("button", { class: "primary", text: "Change" }));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const body = {};
    const words = [];
    if (setting.input.value !== "") {
      body.settings = { [setting.input.value]: value.input.value === "" ? null : value.input.value };
      words.push(`${cut(setting.input.value, 100)} becomes ${value.input.value === "" ? "the default" : cut(value.input.value, 100)}`);
    }
    if (Number(partitions.input.value) > topic.partitions.length) {
      body.partitions = Number(partitions.input.value);
      words.push(`it gets ${body.partitions} partitions, which cannot be undone`);
    }
    if (words.length === 0) return notice("Enter a setting, or a larger number of partitions.");
    const preview = await post(path("topics", name, "preview"), body).catch((error) => notice(`Not changed: ${error.message}`));
    if (!preview) return;
    const danger = preview.warnings.length > 0;
    const text = [`${words.join("; ")}.`, ...preview.warnings.map((warning) => `Warning: ${cut(warning, 600)}.`)].join("\n\n");
    if (!(await confirm({ title: `Change topic ${cut(name, 100)}?`, text, button: "Change", danger }))) return;
    await change(path("topics", name), { ...body, confirmed: danger }, "changed");
    if (panel) load(name, panel);
  });
  return form;
}

async function makeTopic() {
  const name = field("Name", { type: "text", maxlength: "249", required: true, pattern: "[a-zA-Z0-9._\\-]+" });
  const partitions = field("Partitions (empty: the cluster's default)", { type: "number", min: "1" });
  const replicas = field("Replicas (empty: the cluster's default)", { type: "number", min: "1" });
  const text = "A name can have letters, digits, dots, underscores and hyphens.";
  if (!(await confirm({ title: "New topic", text, button: "Create", fields: [name.label, partitions.label, replicas.label] }))) return;
  const body = { name: name.input.value };
  if (partitions.input.value !== "") body.partitions = Number(partitions.input.value);
  if (replicas.input.value !== "") body.replicationFactor = Number(replicas.input.value);
  if (!(await change("topics", body, "created"))) return;
  wanted = body.name;
  remember(wanted);
}

async function change(address, body, done) {
  try {
    await post(address, body);
    notice(`The topic was ${done}.`);
    return true;
  } catch (error) {
    notice(`Not ${done}: ${error.message}`);
    return false;
  }
}

function table(heads, rows) {
  const line = (tag, cells, scope) => element("tr", {}, ...cells.map(([text, kind]) => element(tag, { class: kind, scope, text })));
  return element("div", { class: "scroll limited", tabindex: "0", role: "region", "aria-label": "Table" },
    element("table", {}, element("thead", {}, line("th", heads, "col")), element("tbody", {}, ...rows.map((cells) => line("td", cells)))));
}

function settingsTable(settings) {
  return table([["Setting"], ["Value"], ["From"]],
    settings.slice(0, 500).map((setting) => [[cut(setting.name, 200), "mono"], [cut(setting.value ?? unknown, 500), "mono name"], [cut(setting.source ?? unknown, 60)]]));
}

function partitionsTable(partitions) {
  return table(
    [["Partition", "number"], ["Leader", "number"], ["Epoch", "number"], ["Replicas"], ["ISR"], ["Start offset", "number"], ["End offset", "number"], ["Events", "number"]],
    partitions.slice(0, partitionsMax).map((partition) => [
      [String(partition.id), "number"], [partition.leader < 0 ? "none" : String(partition.leader), "number"], [count(partition.leaderEpoch), "number"],
      [partition.replicas.join(", ")], [partition.isr.join(", ") || "none"], [count(partition.start), "number"], [count(partition.end), "number"],
      [isKnown(partition.start) && isKnown(partition.end) ? count(partition.end - partition.start) : unknown, "number"],
    ]));
}

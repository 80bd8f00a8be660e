// Eight tiles: first the brokers, then the effect on data and users. An icon always says the same as a tile's colour,
// and "unknown" looks different from all others.

import { byId, element, icon, setAttribute, setText } from "./dom.js";
import { count, cut, isKnown, latency, plural, rate, unknown } from "./format.js";

const icons = { good: "healthy", warn: "degraded", bad: "unavailable", unknown: "unknown" };

/** Name, label, explanation, and a function that returns value, note and tone for a model. */
const tiles = [
  ["brokers", "Brokers", "Active brokers, out of all expected brokers", (model) => {
    const all = model.brokers.length;
    if (all === 0) return absent("none seen yet");
    const doubtful = model.brokers.filter((broker) => broker.state === "UNKNOWN").length;
    // If no broker answers, the fault may be in the monitor. So the number is unknown, not zero.
    if (doubtful === all || model.verdict.word === "unknown") return { value: unknown, of: `/${all}`, note: "no broker answers", tone: "unknown" };
    const serving = model.brokers.filter(takesPart).length;
    const gone = model.brokers.filter((broker) => !alives.has(broker.state));
    const isWhole = model.brokers.every((broker) => broker.state === "RUNNING");
    return {
      value: count(serving), of: `/${all}`, note: isWhole ? "all running" : unwell(model.brokers, gone),
      tone: isWhole ? "good" : serving === 0 || (gone.length > 0 && serving * 2 <= all) ? "bad" : "warn",
    };
  }],
  ["controller", "Controller", "The active controller of the KRaft quorum", (model) => {
    if (isKnown(model.controller.id)) {
      return { value: `node ${model.controller.id}`, note: isKnown(model.controller.leaderEpoch) ? `epoch ${count(model.controller.leaderEpoch)}` : "epoch unknown", tone: "good" };
    }
    const none = model.verdict.word === "unavailable" && model.verdict.reasons.some((reason) => reason.code === "no-controller" || reason.code === "unreachable");
    return none ? { value: "none", note: "no leader of the quorum", tone: "bad" } : absent("no answer");
  }],
  ["tolerance", "Failures tolerated", "How many more brokers can fail before writes are refused", (model) => {
    const { failures, writesBlocked } = model.tolerance;
    const reason = cut(model.tolerance.reason, 400);
    if (writesBlocked === true) return { value: "blocked", note: "writes are refused", title: reason, tone: "bad" };
    if (!isKnown(failures)) return absent(cut(model.tolerance.reason.split("; ")[0], 200));
    // Topics that never had a spare replica make the number 0. The note mentions them.
    const bare = model.topics.filter((topic) => topic.replicationFactor <= topic.minISR).length;
    const { racks } = model.tolerance;
    const ofRacks = !isKnown(racks) ? "" : racks === 0 ? ", but no whole rack" : `, or ${racks === 1 ? "one rack" : `${racks} racks`}`;
    const most = failures === 0 ? "one more stops writes" : (failures === 1 ? "any one broker" : `any ${failures} brokers`) + ofRacks;
    return { value: count(failures), note: bare ? `${most}; ${plural(bare, "topic")} without spare` : most, title: reason, tone: failures === 0 ? "warn" : "good" };
  }],
  ["offline", "Offline", "Partitions without a leader", (model) => {
    // While a leader changes, this is not yet an outage, but the tile must not be green.
    const waiting = model.partitions.offline === 0 && model.verdict.reasons.find((reason) => reason.code === "offline-partitions");
    return waiting ? { value: "0", note: cut(waiting.text, 100), tone: "warn" } : ofTotal(model, model.partitions.offline, "bad");
  }],
  ["undermin", "Under min ISR", "Partitions that refuse acks=all writes", (model) => ofTotal(model, model.partitions.underMinISR, "bad")],
  ["underreplicated", "Under-replicated", "Partitions with replicas that are not in sync", (model) => ofTotal(model, model.partitions.underReplicated, "warn")],
  ["events", "Events/s", "Events written per second", (model) => {
    const { eventsInPerSecond: value, targetPerSecond: target } = model.traffic;
    if (!isKnown(value)) return absent(model.brokers.some((broker) => alives.has(broker.state)) ? "not measured yet" : "no broker answers");
    if (!isKnown(target)) return { value: rate(value), note: isKnown(model.traffic.eventsOutPerSecond) ? `out ${rate(model.traffic.eventsOutPerSecond)}/s` : "out unknown", tone: undefined };
    const share = target > 0 ? value / target : 1;
    return { value: rate(value), note: `target ${rate(target)}`, tone: share >= 0.95 ? "good" : share >= 0.5 ? "warn" : "bad" };
  }],
  ["latency", "Produce latency", "Time until an acks=all write is acknowledged: p50 and maximum of the canary records of the last ten seconds", (model) => {
    const value = model.canary.producePercentile50;
    // The median covers ten seconds. At the start of an outage it would still look good, and later there is none.
    const tried = model.canary.brokers.filter((broker) => broker.ok !== undefined);
    if (tried.length > 0 && !tried.some((broker) => broker.ok)) return { value: unknown, note: "all canary records fail", tone: "bad" };
    if (!isKnown(value)) return absent("no canary results");
    if (tried.length === 0) return absent("no answer now");
    const slow = model.verdict.reasons.find((reason) => reason.code === "canary-slow" || reason.code === "canary-failing");
    const p99 = model.canary.producePercentile99;
    const title = `p99 of five minutes: ${isKnown(p99) ? latency(p99) : "not known yet"}`;
    return { value: latency(value), note: `p50; max ${latency(model.canary.produceMax)}`, title, tone: slow ? (slow.severity === "critical" ? "bad" : "warn") : "good" };
  }],
];

// A starting broker serves nobody yet.
const alives = new Set(["RECOVERING", "RUNNING", "LEADER_ELECTION"]);
/** Whether a broker serves clients. A recovering broker does so only if it leads a partition or has a replica in sync. */
export const takesPart = (broker) =>
  alives.has(broker.state) && (broker.state !== "RECOVERING" || broker.leaders > 0 || broker.inSyncReplicas > 0);

/** For example "down: 2; recovering: 1, 3". */
function unwell(brokers, gone) {
  const inState = (state) => brokers.filter((broker) => broker.state === state);
  return [["down", gone], ["recovering", inState("RECOVERING")], ["electing", inState("LEADER_ELECTION")]]
    .filter(([, those]) => those.length > 0)
    .map(([word, those]) => `${word}: ${those.slice(0, 8).map((broker) => broker.id).join(", ")}${those.length > 8 ? ", …" : ""}`).join("; ");
}

const absent = (note) => ({ value: unknown, note, tone: "unknown" });

function ofTotal(model, value, tone) {
  if (!isKnown(value)) return absent("unknown");
  const total = model.partitions.total;
  return { value: count(value), note: isKnown(total) ? `of ${plural(total, "partition")}` : "of an unknown total", tone: value > 0 ? tone : "good" };
}

const made = new Map();

export function showTiles(model) {
  if (made.size === 0) make();
  for (const [name, , , read] of tiles) {
    const { value, of, note, title, tone } = model ? read(model) : absent("no data yet");
    const parts = made.get(name);
    setText(parts.value, value);
    setText(parts.of, of ?? "");
    setText(parts.note, note ?? "");
    setAttribute(parts.note, "title", title ?? note);
    setAttribute(parts.tile, "data-tone", tone);
    if (parts.tone !== tone) {
      parts.tone = tone;
      parts.icon.replaceChildren(...(tone ? [icon(icons[tone], { good: "good", warn: "warning", bad: "critical", unknown: "unknown" }[tone])] : []));
    }
  }
}

function make() {
  for (const [name, label, meaning] of tiles) {
    const parts = { value: element("span"), of: element("small"), note: element("dd", { class: "note" }), icon: element("i") };
    parts.tile = element("div", { class: "tile", id: `tile-${name}`, title: meaning },
      element("dt", {}, element("span", { text: label }), parts.icon),
      element("dd", { class: "figure" }, parts.value, parts.of), parts.note);
    made.set(name, parts);
    byId("tiles").append(parts.tile);
  }
}
